---
minor_changes:
  - A request whose outcome is unknown (its connection broke, it timed out, the server failed over it) is looked for before it is
    repeated, so that nothing is made twice, nobody else's object is taken for our own, and our own for nobody else's.
  - A failure of the API server that it does not explain (500) gets two more tries; an answer that is cut off counts as none.
  - Ctrl-C and SIGTERM end a step in an orderly way. What is under way ends, the add-on's record says that the run was interrupted,
    its lock is given back, and the run directory goes. The same happens when ansible-playbook alone is killed. Between two steps
    nobody cleans up, and the next run takes over.
  - The lock of a killed run on the same machine (Linux) is taken over at once by the next run.
bugfixes:
  - Ctrl-C and SIGTERM waited for up to 65 seconds for a server that does not answer.
  - A write that failed was repeated for up to half a minute after the lock was lost.
  - A lock that could not be renewed counted as held for up to 40 seconds after others were allowed to take it. Now the run stops before.
  - A lock was not given back when its last renewal came late.
  - An API server that could not be reached was told as a lock that another run holds.
  - An answer that was cut off by something in between could be taken for another one, a missing object for a kind that is not served.
  - A run whose machine had slept went on writing for up to 20 seconds before it noticed that another run had taken over its lock.
  - The lock was not renewed while an add-on was rendered and planned under it, so that another run could take it over after a minute.
  - Tries while the API server was away counted against the few that an unexplained error or an unreachable webhook gets, so that
    the first such answer after a restart ended the add-on.
