#!/bin/bash
# A sweep with GNU parallel: on this machine, or on others with --sshlogin.
#
#   scenarios/cluster/parallel.sh loss.toml 64
#
# Run it again to go on where it stopped: each shard knows what it has.
set -euo pipefail
scenario=${1:?name a scenario} shards=${2:-64} out=${3:-results-shards}
seq 0 $((shards - 1)) | parallel --quote --retries 3 \
  synod sweep "$scenario" --shard "{}/$shards" -j 1 -o "$out/{}" --no-figures -q
# Only the shards of this sweep: the folder may have those of others.
parts=()
for ((shard = 0; shard < shards; shard++)); do parts+=("$out/$shard/latest"); done
synod merge "${parts[@]}" -o results
