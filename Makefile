# Each target installs its own dependencies. Run `make help` to list the targets.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# The virtual environment uses the first candidate that works. To choose one, run `make setup PYTHON=/path/to/python3`.
PYTHON ?=
CANDIDATES := $(or $(PYTHON),python3.13 python3.12 python3.11 python3)
# Test each candidate, because a version manager's shim can be broken and a system Python can lack venv.
USABLE := import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 11))

VENV := .venv
PY := $(VENV)/bin/python
LINK := collections/ansible_collections/rendimiento/addons

# ansible-lint and the playbooks find the Ansible binaries in PATH. Ignore the user's own Ansible configuration.
export PATH := $(CURDIR)/$(VENV)/bin:$(PATH)
export ANSIBLE_CONFIG := $(CURDIR)/ansible-dev.cfg
# Ansible requires a UTF-8 locale, and the tests expect English messages.
export LC_ALL := $(if $(filter Darwin,$(shell uname)),en_US.UTF-8,C.UTF-8)
unexport ANSIBLE_COLLECTIONS_PATH PYTHONPATH PYTHONHOME
# Container images often set this variable, which makes every ansible-playbook run recompile its Python modules.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help setup binaries demo demo-down test test-unit test-long test-versions coverage mutations check-catalog lint format docs build clean

help:
	@echo "demo           run the main workflow on a local Kubernetes control plane in .local/demo"
	@echo "demo-down      stop the demo's cluster"
	@echo "test           run all tests except the slow tier"
	@echo "test-unit      run only the unit tests"
	@echo "test-long      run the slow tier: kill points, request faults, parity with helm, scale, molecule"
	@echo "test-versions  run the smoke tests with older Kubernetes and Helm, and the newest Python and ansible-core"
	@echo "coverage       measure the branch coverage of test and test-long together"
	@echo "mutations      check that the tests detect deliberate bugs in prune filters, gates and redaction"
	@echo "check-catalog  download the chart of each catalog entry, and check the entry against it"
	@echo "lint           run ruff, mypy, import-linter, yamllint, ansible-lint and the changelog check"
	@echo "format         format the Python files"
	@echo "docs           update the generated tables in docs/reference"
	@echo "build          build the collection's tarball in .local/build"
	@echo "setup          install all development tools; the other targets install only what they need"
	@echo "clean          remove everything the other targets created, except the downloaded binaries"

setup: $(VENV)/.dev binaries
	@:

# Recreate the virtual environment if its interpreter no longer runs, for example after a Python upgrade.
$(shell $(PY) -c '' 2>/dev/null || rm -f $(VENV)/.created)

$(VENV)/.created:
	@for candidate in $(CANDIDATES); do \
	  if "$$candidate" -c '$(USABLE)' >/dev/null 2>&1; then python="$$candidate"; break; fi; \
	done; \
	if [ -z "$${python:-}" ]; then \
	  echo "Python 3.11 or newer with its venv module is required; tried: $(CANDIDATES)." >&2; \
	  echo "Install one (on Debian and Ubuntu: python3 and python3-venv), or set its path: make $(MAKECMDGOALS) PYTHON=/path/to/python3" >&2; \
	  exit 1; \
	fi; \
	echo "Creating $(VENV) with $$("$$python" --version)"; \
	"$$python" -m venv --clear $(VENV)
	@touch $@

# .demo, .test and .dev are stamp files for the requirements file of the same name. --no-compile saves time, because
# most modules of the kubernetes package are never imported.
$(VENV)/.demo $(VENV)/.test $(VENV)/.dev: $(VENV)/.%: requirements.txt $(wildcard requirements/*.txt) $(VENV)/.created | $(LINK)
	@echo "Installing requirements/$*.txt into $(VENV)"
	@$(PY) -m pip install --quiet --disable-pip-version-check --no-compile --requirement requirements/$*.txt || { \
	  echo "error: cannot install the Python packages. Check your network and free disk space, then try again." >&2; \
	  exit 1; }
	@touch $(VENV)/.demo $(if $(filter dev,$*),$(VENV)/.test) $@

# Ansible finds a collection only at ansible_collections/<namespace>/<name>, so link that path to the checkout.
$(LINK):
	@mkdir -p $(@D)
	@ln -sfn ../../.. $@

binaries: $(VENV)/.demo
	@$(PY) -m local_cluster binaries >/dev/null

demo: binaries
	@$(PY) examples/demo.py

demo-down: $(VENV)/.demo
	@$(PY) examples/demo.py --down

# Each worker has its own cluster. Tests often wait for controllers, so three workers are faster even on two cores.
WORKERS ?= 3
PYTEST_OPTIONS = -q --numprocesses $(WORKERS) --dist loadfile --no-loadscope-reorder
PYTEST = $(PY) -m pytest $(PYTEST_OPTIONS)

test: $(VENV)/.test binaries
	@$(PYTEST) -m "not long"

test-unit: $(VENV)/.test
	@$(PYTEST) -m "not long" tests/unit

test-long: $(VENV)/.dev binaries
	@$(PYTEST) -m long

# The second set of versions. requirements/newest.txt pins ansible-core.
NEWEST_PYTHON := 3.15.1
NEWEST := .local/python-$(NEWEST_PYTHON)
SECOND_SET := LOCAL_CLUSTER_KUBERNETES=1.29.4 LOCAL_CLUSTER_HELM=3.19.0 PATH="$(CURDIR)/$(NEWEST)/venv/bin:$$PATH"

$(NEWEST)/.installed: requirements/newest.txt requirements/constraints.txt | $(VENV)/.demo
	@echo "Installing Python $(NEWEST_PYTHON) and requirements/newest.txt into $(NEWEST)"
	@rm -rf $(NEWEST)
	@$(PY) -m tests.support.install_python $(NEWEST_PYTHON) $(NEWEST)/base
	@$(NEWEST)/base/bin/python -m venv $(NEWEST)/venv
	@$(NEWEST)/venv/bin/python -m pip install --quiet --disable-pip-version-check --no-compile --requirement $<
	@touch $@

test-versions: $(NEWEST)/.installed
	@$(SECOND_SET) python -m local_cluster binaries >/dev/null
	@$(SECOND_SET) $(subst $(PY),python,$(PYTEST)) -m smoke

coverage: $(VENV)/.dev binaries
	@rm -rf .local/coverage
	@$(PY) -m coverage run -m pytest $(PYTEST_OPTIONS)
	@$(PY) -m coverage combine --quiet
	@$(PY) -m coverage report

mutations: $(VENV)/.test binaries
	@$(PY) -m tests.mutations $(ONLY)

check-catalog: binaries
	@helm=$$($(PY) -m local_cluster binaries | sed -n 's/^helm=//p'); \
	PATH="$${helm%/*}:$$PATH" PYTHONPATH=collections $(PY) scripts/check_catalog.py $(ARGS)

lint: $(VENV)/.dev
	@$(PY) -m ruff check --quiet --output-format concise .
	@$(PY) -m ruff format --quiet --check --output-format concise .
	@$(PY) -m mypy --no-error-summary $(LINK)/plugins tests local_cluster examples scripts
	@report=$$(PYTHONPATH=plugins lint-imports --no-cache) || { echo "$$report"; exit 1; }
	@$(PY) -m yamllint --strict catalog examples changelogs galaxy.yml
	@ansible-lint --profile production --offline -q
	@antsibull-changelog lint
	@echo "lint: clean"

format: $(VENV)/.dev
	@$(PY) -m ruff check --quiet --fix-only .
	@$(PY) -m ruff format --quiet .

docs: $(VENV)/.demo
	@$(PY) scripts/generate_reference.py

build: $(VENV)/.demo
	@mkdir -p .local/build
	@ansible-galaxy collection build --force --output-path .local/build

clean:
	@if [ -d .local/demo ]; then $(MAKE) demo-down; fi
	@rm -rf $(VENV) .local .ansible collections tests/output .mypy_cache .pytest_cache .ruff_cache
	@find . -name __pycache__ -type d -prune -exec rm -rf {} +
