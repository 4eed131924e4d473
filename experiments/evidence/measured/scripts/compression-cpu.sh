#!/usr/bin/env bash
# Measures the CPU time that PostgreSQL's three WAL compression methods take for one full-page
# image, and prints postgres-compression-cpu.csv. It needs a C compiler.
#
#   compression-cpu.sh BINDIR     (not as root)
#
# BINDIR has postgres and initdb (15 or later, built with lz4 and zstd).
set -euo pipefail
if [ $# != 1 ]; then sed -n '2,7s/^# \?//p' "$0" >&2 && exit 64; fi
PATH=$(realpath "$1"):$PATH
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

# The library is preloaded into the postgres executable, so it times the code that the server runs.
cat >measure.c <<'END'
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

extern const void *const PGLZ_strategy_default;
int pglz_compress(const char *, int, char *, const void *), pglz_decompress(const char *, int, char *, int, bool);
int LZ4_compress_default(const char *, char *, int, int), LZ4_decompress_safe(const char *, char *, int, int);
size_t ZSTD_compress(void *, size_t, const void *, size_t, int), ZSTD_decompress(void *, size_t, const void *, size_t);

enum { PAGE = 8192, PAGES = 200, ROUNDS = 15 };
static char plain[PAGES][PAGE], packed[PAGES][2 * PAGE], restored[PAGE];
static int plain_len[PAGES], packed_len[PAGES];

static double cpu_ns(void) {
	struct timespec t;
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * 1e9 + t.tv_nsec;
}

static void compress(int method, int i) {
	if (method == 0) packed_len[i] = pglz_compress(plain[i], plain_len[i], packed[i], PGLZ_strategy_default);
	if (method == 1) packed_len[i] = LZ4_compress_default(plain[i], packed[i], plain_len[i], 2 * PAGE);
	if (method == 2) packed_len[i] = ZSTD_compress(packed[i], 2 * PAGE, plain[i], plain_len[i], 3);
}

static void decompress(int method, int i) {
	if (packed_len[i] < 0) return; // pglz saved too little, so the image is stored as it is
	if (method == 0) pglz_decompress(packed[i], packed_len[i], restored, plain_len[i], true);
	if (method == 1) LZ4_decompress_safe(packed[i], restored, packed_len[i], plain_len[i]);
	if (method == 2) ZSTD_decompress(restored, plain_len[i], packed[i], packed_len[i]);
}

static double fastest_round(void (*step)(int, int), int method) {
	double best = 1e18;
	for (int round = 0; round < ROUNDS; round++) {
		double start = cpu_ns();
		for (int i = 0; i < PAGES; i++) step(method, i);
		double took = cpu_ns() - start;
		if (took < best) best = took;
	}
	return best / PAGES;
}

__attribute__((constructor)) static void measure(void) {
	FILE *relation = fopen(getenv("RELATION_FILE"), "r");
	if (!relation || fseek(relation, PAGE, SEEK_SET) || fread(plain, PAGE, PAGES, relation) != PAGES) abort();
	double plain_bytes = 0;
	for (int i = 0; i < PAGES; i++) { // leave out the hole between pd_lower and pd_upper
		uint16_t hole[2];
		memcpy(hole, plain[i] + 12, sizeof hole);
		memmove(plain[i] + hole[0], plain[i] + hole[1], PAGE - hole[1]);
		plain_bytes += plain_len[i] = PAGE - (hole[1] - hole[0]);
	}
	const char *names[] = {"pglz", "lz4", "zstd"};
	for (int method = 0; method < 3; method++) {
		double compress_ns = fastest_round(compress, method), stored_bytes = 0;
		for (int i = 0; i < PAGES; i++) stored_bytes += packed_len[i] < 0 ? plain_len[i] : packed_len[i];
		printf("%s,%s,%.0f,%.0f,%.0f,%.0f\n", getenv("RELATION"), names[method], plain_bytes / PAGES, stored_bytes / PAGES,
			compress_ns, fastest_round(decompress, method));
	}
	exit(0);
}
END
cc -O2 -shared -fPIC -o measure.so measure.c

initdb -A trust -E UTF8 --locale=C -N data >/dev/null
sql() { postgres --single -F -D data -c log_checkpoints=off postgres; }
sql >/dev/null <<'END'
create table pgbench_accounts as select n aid, 1 bid, 0 abalance, ''::char(84) filler from generate_series(1, 100000) n
create unique index pgbench_accounts_pkey on pgbench_accounts (aid)
create function digits(groups int) returns text language sql as $$ select string_agg(to_char(random() * 99999999999, 'FM00000000000'), '-') from generate_series(1, groups) $$
create table sbtest as select n id, (random() * 20000)::int k, digits(10)::char(120) c, digits(5)::char(60) pad from generate_series(1, 20000) n
END

echo relation,method,image_bytes,stored_bytes,compress_ns,decompress_ns
for relation in pgbench_accounts pgbench_accounts_pkey sbtest; do
	file=$(sql <<<"select pg_relation_filepath('$relation')" | grep -o 'base/[0-9/]*')
	RELATION=$relation RELATION_FILE=data/$file LD_PRELOAD=$dir/measure.so postgres --version
done
