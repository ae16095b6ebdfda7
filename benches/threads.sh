#!/usr/bin/env bash
# What a second thread gains for real programs: the example of `synod init`, on one thread and on two in turns.
# It needs an idle machine, /usr/bin/python3, and an installed `synod` in PATH.
set -euo pipefail
runs="${1:-100}"
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
synod init >/dev/null

milliseconds() {
  local start
  rm -rf results
  start="$(date +%s%3N)"
  synod "$@" cluster.toml --seeds "0..$runs" -q >/dev/null 2>errors || { cat errors >&2; exit 1; }
  echo $(($(date +%s%3N) - start))
}

for command in test sweep test sweep; do
  one="$(milliseconds "$command" -j1)"
  two="$(milliseconds "$command" -j2)"
  awk "BEGIN { printf \"$command: $runs runs in $one ms on one thread and $two ms on two, %.2f times as many\n\", $one / $two }"
done
