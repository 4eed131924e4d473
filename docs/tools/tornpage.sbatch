#!/bin/sh
# Runs a hunt, study or claims command as a Slurm job array, one shard per task:
#
#   sbatch --array=1-4 tornpage.sbatch hunt quorum/bank --seeds 100000
#   tornpage merge shards/*.shard
#
# Submit from a directory that all nodes share. To repeat only some tasks, state the
# total: SHARDS=4 sbatch --array=2 tornpage.sbatch ...
#SBATCH --job-name=tornpage
#SBATCH --array=1-4
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=4G
#SBATCH --requeue
#SBATCH --open-mode=append
set -eu

mkdir -p shards
export GOMAXPROCS="$SLURM_CPUS_PER_TASK"
# Exit code 1 is a finished hunt that found failures; merge reports them.
"${TORNPAGE:-tornpage}" "$@" \
	--shard "$SLURM_ARRAY_TASK_ID/${SHARDS:-$SLURM_ARRAY_TASK_COUNT}" \
	--resume "shards/$SLURM_ARRAY_TASK_ID.shard" || [ $? -eq 1 ]
