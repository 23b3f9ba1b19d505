#!/usr/bin/env bash
# Runs every demo with --verify; names those that fail, and those that cannot run on this machine.
cd "$(dirname "$0")" || exit 1
failed=()
left_out=()
for demo in */run.sh; do
  echo "${demo%/run.sh}:"
  "./$demo" --verify
  case $? in
  0) ;;
  77) left_out+=("${demo%/run.sh}") ;;
  *) failed+=("${demo%/run.sh}") ;;
  esac
done
[ ${#left_out[@]} -eq 0 ] || echo "LEFT OUT: ${left_out[*]}"
[ ${#failed[@]} -eq 0 ] || { echo "FAILED: ${failed[*]}"; exit 1; }
