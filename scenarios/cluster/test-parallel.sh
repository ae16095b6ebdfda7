#!/bin/bash
# Two sweeps with parallel.sh in one folder: each gives the table of a sweep in one piece.
set -euo pipefail
template="$(realpath "$(dirname "$0")")/parallel.sh" folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
for protocol in raft gossip; do
  printf 'protocol = "%s"\nseeds = "0..4"\n' "$protocol" >"$protocol.toml"
  "$template" "$protocol.toml" 2 >/dev/null
  synod sweep "$protocol.toml" -o whole --no-figures -q >/dev/null
  cmp results/latest/runs.csv whole/latest/runs.csv
done
