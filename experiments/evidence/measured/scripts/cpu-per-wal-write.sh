#!/usr/bin/env bash
# Measures the kernel's CPU time for writing and syncing WAL as PostgreSQL does, and prints
# wal-write-cpu.csv. It needs Linux and a C compiler.
#
#   cpu-per-wal-write.sh DIR
#
# DIR is a new directory on the disk.
set -euo pipefail
if [ $# != 1 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
mkdir "$1" && cd "$1"
trap 'rm -f measure measure.c segment' EXIT

cat >measure.c <<'END'
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { PAGE = 8192, SEGMENT = 16 << 20, ROUNDS = 5 };
static char wal_buffers[SEGMENT], zeros[PAGE];

static double cpu_micros(void) {
	struct timespec t;
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * 1e6 + t.tv_nsec / 1e3;
}

// fill writes a whole segment, with a sync after every so many bytes, and prints the means per sync.
static void fill(int round, const char *state, int fd, int bytes) {
	int is_new = strcmp(state, "new") == 0, per_call = is_new ? PAGE : bytes, syncs = SEGMENT / bytes;
	double write_cpu = 0, sync_cpu = 0;

	for (int at = 0; at < SEGMENT;) {
		double start = cpu_micros();
		for (int end = at + bytes; at < end; at += per_call)
			if (pwrite(fd, is_new ? zeros : wal_buffers + at, per_call, at) != per_call) abort();
		double written = cpu_micros();

		if (fdatasync(fd)) abort();
		sync_cpu += cpu_micros() - written;
		write_cpu += written - start;
	}
	printf("%d,%s,%d,%.1f,%.1f\n", round, state, bytes, write_cpu / syncs, sync_cpu / syncs);
}

int main(void) {
	for (int i = 0; i < SEGMENT; i++) wal_buffers[i] = rand();

	puts("round,segment,bytes,write_cpu_us,sync_cpu_us");
	for (int round = 1; round <= ROUNDS; round++) {
		unlink("segment");
		int fd = open("segment", O_CREAT | O_WRONLY, 0600);
		fill(round, "new", fd, SEGMENT);

		for (int bytes = PAGE; bytes <= 64 * PAGE; bytes *= 2) fill(round, "cached", fd, bytes);
		for (int bytes = PAGE; bytes <= 64 * PAGE; bytes *= 8) {
			posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
			fill(round, "evicted", fd, bytes);
		}
		close(fd);
	}
}
END
cc -O2 -o measure measure.c
./measure
