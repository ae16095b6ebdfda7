#!/usr/bin/env bash
# The processor time of a sweep of a job in Python, whose five agents vote through Anthropic's SDK.
# It needs an installed `synod` in PATH, and the folder of a virtual environment with that SDK.
#
#   benches/jobs.sh VENV [RUNS] [job.snapshot=false]
set -euo pipefail
venv="$(realpath "${1:?usage: benches/jobs.sh VENV [RUNS] [SETTING...]}")"
runs="${2:-100}"
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cp "$(dirname "$0")"/../scenarios/examples/jobs/council.{toml,py} "$folder"
cd "$folder"
ln -s "$venv" venv

TIMEFORMAT='%U + %S'
sum="$({ time synod council.toml "${@:3}" --seeds "0..$runs" -j1 --no-figures -q >errors 2>&1; } 2>&1)" || { cat errors >&2; exit 1; }
awk "BEGIN { printf \"$runs runs take %.0f processor seconds\n\", $sum }"
