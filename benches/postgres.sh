#!/usr/bin/env bash
# The processor time of one run of PostgreSQL with a standby, with all its processes and its three clients.
# A sweep prepares the disks once, so the figure is the difference between a short sweep and a longer one.
# It needs PostgreSQL 15, psycopg2, and an installed `synod` in PATH.
set -euo pipefail
runs="${1:-20}"
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cp "$(dirname "$0")"/../scenarios/examples/postgres/{standby.toml,client.py} "$folder"
cd "$folder"

seconds() {
  local TIMEFORMAT='%U + %S' sum
  sum="$({ time synod sweep standby.toml --seeds "0..$1" -j1 --verify=0% --no-figures -q >/dev/null 2>errors; } 2>&1)" ||
    { cat errors >&2; exit 1; }
  awk "BEGIN { print $sum }"
}

short="$(seconds 1)"
long="$(seconds $((runs + 1)))"
awk "BEGIN { run = ($long - $short) / $runs; printf \"a run takes %.2f s, and preparing the disks %.1f s\n\", run, $short - run }"
