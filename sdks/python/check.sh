#!/usr/bin/env bash
# Lints, type-checks and tests the Python package. Run `npm ci` first. Arguments go to pytest.
# PYTHON selects the interpreter for a new .venv (default: python3).
set -euo pipefail
cd "$(dirname "$0")"
if ! cmp -s <(cat requirements-dev.txt pyproject.toml; pwd) .venv/installed; then
  "${PYTHON:-python3}" -m venv --clear .venv
  install=(.venv/bin/pip install --quiet --disable-pip-version-check)
  "${install[@]}" --no-compile --only-binary=:all: --requirement requirements-dev.txt
  "${install[@]}" --no-build-isolation --editable .
  (cat requirements-dev.txt pyproject.toml; pwd) >.venv/installed
fi
.venv/bin/ruff format --check .
.venv/bin/ruff check .
# `samsa run` loads the probe into any Python that a project uses, so the probe keeps to old syntax.
probes=(--isolated --no-cache --line-length 100 --target-version py37 ../../src/testing/runners/probes)
.venv/bin/ruff format --check "${probes[@]}"
.venv/bin/ruff check --select B,E,F,I,W "${probes[@]}"
.venv/bin/mypy
.venv/bin/pytest -q "$@"
