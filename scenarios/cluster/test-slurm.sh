#!/bin/bash
# Tries slurm.sbatch on a Slurm of one node on this machine, and compares its runs with those of one process.
#
# Needs root and Debian's packages slurm-wlm and munge, and `synod` on the path. All stays on the loopback
# address.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
stop() {
  kill $(jobs -p) 2>/dev/null || true
  pkill -F "$work/slurmd.pid" 2>/dev/null || true
  # The controller writes its state before it ends.
  for _ in $(seq 50); do rm -rf "$work" 2>/dev/null && return; sleep 0.1; done
  echo "$work could not be removed" >&2
}
trap stop EXIT
cd "$work"
host=$(hostname -s)
mkdir -p state spool /run/munge
export SLURM_CONF="$work/slurm.conf"
cat > slurm.conf <<CONF
ClusterName=test
SlurmctldHost=$host(127.0.0.1)
SlurmUser=root
AuthType=auth/munge
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
StateSaveLocation=$work/state
SlurmdSpoolDir=$work/spool
SlurmctldPidFile=$work/slurmctld.pid
SlurmdPidFile=$work/slurmd.pid
SlurmctldLogFile=$work/slurmctld.log
SlurmdLogFile=$work/slurmd.log
ReturnToService=2
NodeName=$host NodeAddr=127.0.0.1 CPUs=$(nproc)
PartitionName=all Nodes=ALL Default=YES State=UP
CONF
[ -f /etc/munge/munge.key ] || mungekey --create
chown -R munge: /etc/munge /run/munge
pgrep -x munged >/dev/null || runuser -u munge -- /usr/sbin/munged
slurmctld -D >/dev/null 2>&1 &
slurmd -D >/dev/null 2>&1 &
for _ in $(seq 60); do sinfo -h -o %t 2>/dev/null | grep -q idle && break; sleep 0.5; done
sinfo

cat > log.toml <<SCENARIO
horizon = "6s"
protocol = { kind = "raft", nodes = 3 }
workload = { rate = "20/s", until = "2s" }
sweep.seeds = "0..100"
SCENARIO
SCENARIO=log.toml sbatch --export=ALL --array=0-3 --cpus-per-task=1 "$here/slurm.sbatch"
for _ in $(seq 240); do [ -z "$(squeue -h)" ] && break; sleep 0.5; done
synod sweep log.toml -o whole --no-figures -q >/dev/null
cmp results/latest/runs.csv whole/latest/runs.csv
rm -r results results-shards/log/2
SCENARIO=log.toml sbatch --export=ALL --array=2 --cpus-per-task=1 "$here/slurm.sbatch"
for _ in $(seq 240); do [ -z "$(squeue -h)" ] && break; sleep 0.5; done
cmp results/latest/runs.csv whole/latest/runs.csv
echo "Slurm made the same bytes"
