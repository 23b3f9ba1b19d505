#!/usr/bin/env bash
# Runs every example with --verify. Lists the examples that failed, and those that cannot run on this machine.
cd "$(dirname "$0")" || exit 1
failed=()
skipped=()
for demo in */run.sh; do
  echo "${demo%/run.sh}:"
  "./$demo" --verify
  case $? in
  0) ;;
  77) skipped+=("${demo%/run.sh}") ;;
  *) failed+=("${demo%/run.sh}") ;;
  esac
done
[ ${#skipped[@]} -eq 0 ] || echo "SKIPPED: ${skipped[*]}"
[ ${#failed[@]} -eq 0 ] || { echo "FAILED: ${failed[*]}"; exit 1; }
