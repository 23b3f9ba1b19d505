#!/usr/bin/env bash
# The OCI runtime of the private Docker Engine: crun, without the settings that need this machine's cgroups.
# Resource limits, `docker pause` and `docker stats` therefore do not work.
set -euo pipefail
arguments=("$@")
while [[ $# -gt 0 && $1 != --bundle ]]; do shift; done
if [[ $# -gt 0 ]]; then
  config=$(jq 'del(.linux["resources", "cgroupsPath"], .process.oomScoreAdj, (.mounts[] | select(.type == "cgroup")))' \
    "$2/config.json")
  echo "$config" >"$2/config.json"
fi
exec crun --cgroup-manager=disabled "${arguments[@]}"
