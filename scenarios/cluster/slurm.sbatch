#!/bin/bash
# A sweep as a Slurm job array: each task makes one shard, and the last job merges them.
#
#   sbatch --export=ALL,SCENARIO=loss.toml scenarios/cluster/slurm.sbatch
#
# Add --array=2 to do task 2 again. For another number of shards, export another OUT.
# Clusters limit the tasks of an array (MaxArraySize, often 1001). %20 lets 20 run at a time.
#SBATCH --job-name=synod
#SBATCH --array=0-99%20
#SBATCH --cpus-per-task=4
#SBATCH --time=01:00:00
set -euo pipefail
: "${SCENARIO:?name the scenario with --export=ALL,SCENARIO=FILE}" "${OUT:=results-shards}"

# The array of a task that is done again is smaller, so the number of shards is kept from the first one.
out="$OUT/$(basename "$SCENARIO" .toml)"
mkdir -p "$out"
if [ ! -e "$out/.shards" ]; then
  echo "$SLURM_ARRAY_TASK_COUNT" > "$out/.shards-$SLURM_ARRAY_TASK_ID"
  mv "$out/.shards-$SLURM_ARRAY_TASK_ID" "$out/.shards"
fi

# The first task asks for the merge, once all have ended.
if [ "$SLURM_ARRAY_TASK_ID" = "$SLURM_ARRAY_TASK_MIN" ]; then
  SHARDS_AT="$out" sbatch --export=ALL --dependency="afterany:$SLURM_ARRAY_JOB_ID" --job-name=synod-merge \
    --wrap='synod merge "$SHARDS_AT"/*/latest -o results'
fi

synod sweep "$SCENARIO" --shard "$SLURM_ARRAY_TASK_ID/$(cat "$out/.shards")" \
  -j "${SLURM_CPUS_PER_TASK:-1}" -o "$out/$SLURM_ARRAY_TASK_ID" --no-figures -q
