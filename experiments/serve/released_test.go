//go:build unix

package serve

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

func TestReleasedDataDirectoriesOpen(t *testing.T) {
	names := []string{"local-killed", "local-clean", "quorum-killed", "quorum-clean", "lake-killed", "lake-clean", "ndb-killed", "ndb-clean"}
	for _, name := range testtier.Pick(names[:1], names) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			design, _, _ := strings.Cut(name, "-")
			data := t.TempDir()
			unpack(t, filepath.Join("testdata", "released", name+".tar.gz"), data)
			conn, ctx := connect(t, startServer(t, Options{Design: design, Data: data}).url), testContext(t)
			for query, want := range map[string]string{
				"count(*), ' ', max(name), ' ', max(born), ' ', bool_and(living)) FROM authors":                     "4 author 4 1900-01-05 t",
				"count(*), ' ', sum(price), ' ', sum(ratio), ' ', sum(weight), ' ', sum(length(title))) FROM books": "80 1015.00 2010.00 502.5 321",
				"shelf, added, ' ', cover, ' ', title) FROM books WHERE id = 11":                                    `s4 2020-02-12 00:00:00+00 \x00ff üü`,
				"count(*)) FROM books WHERE author = 1 AND price > 20":                                              "5",
				"count(*), min(operation)) FROM changes":                                                            "10UPDATE",
			} {
				var got string
				require.NoError(t, conn.QueryRow(ctx, "SELECT concat("+query).Scan(&got), query)
				require.Equal(t, want, got, query)
			}
			for statement, state := range map[string]string{
				"INSERT INTO authors (name) VALUES ('author 1')":           "23505",
				"INSERT INTO books (id, author) VALUES (200, 5)":           "23503",
				"INSERT INTO books (id, author, price) VALUES (200, 1, 0)": "23514",
				"SET ROLE visitor; SELECT * FROM books":                    "42501",
			} {
				_, err := conn.Exec(ctx, statement)
				requireState(t, state, err)
			}
			require.Greater(t, queryInt(t, conn, "INSERT INTO authors (name) VALUES ('new') RETURNING id"), int64(5))
			mustExec(t, conn, "UPDATE books SET title = '' WHERE id = 1; DELETE FROM authors WHERE id = 1")
			require.EqualValues(t, 11, queryInt(t, conn, "SELECT count(*) FROM changes"))
			mustExec(t, conn, "SET ROLE visitor")
			require.EqualValues(t, 60, queryInt(t, conn, "SELECT sum(books) FROM stock"))
		})
	}
}

// The buffer file of these directories has one batch and no header. The second start finds a ring.
func TestReleasedDoubleWriteDirectoriesOpen(t *testing.T) {
	names := []string{"doublewrite-clean", "doublewrite-killed"}
	for _, name := range testtier.Pick(names[:1], names) {
		data := t.TempDir()
		unpack(t, filepath.Join("testdata", "released", "bills", name+".tar.gz"), data)
		for start, paid := range []int64{653, 1959} {
			t.Run(fmt.Sprint(name, "/", start), func(t *testing.T) {
				conn := connect(t, startServer(t, Options{Design: "doublewrite", Data: data}).url)
				require.EqualValues(t, 9986200, queryInt(t, conn, "SELECT sum(number)::bigint FROM bills"))
				require.EqualValues(t, 777, queryInt(t, conn, "SELECT id FROM bills WHERE token = '00000000-0000-4000-8000-100000000777'"))
				require.EqualValues(t, paid, queryInt(t, conn, "SELECT count(*) FROM bills WHERE state = 'paid'"))
				mustExec(t, conn, "UPDATE bills SET state = 'paid' WHERE state = 'open'")
			})
		}
	}
}

func TestDataDirectoriesOfReleasesOpen(t *testing.T) {
	for folder, archives := range map[string][]string{
		"bills":           {"local-clean", "doublewrite-clean", "doublewrite-killed", "streaming-killed", "lake-killed"},
		"compressed":      {"local-lz4", "doublewrite-killed", "streaming-zstd"},
		"branches":        {"lake-killed"},
		"quorum-bills":    {"quorum-killed"},
		"lake-bills":      {"lake-killed"},
		"streaming-bills": {"streaming-killed"},
		"ndb-bills":       {"ndb-killed"},
		"quorum-869e28fd": {"quorum-killed"},
		"lake-e7da6164":   {"lake-killed"},
		"lake-ea5f7a41":   {"lake-killed"},
	} {
		t.Run(folder, func(t *testing.T) { checkArchives(t, folder, archives...) })
	}
}

// checkArchives serves each archive of a folder, and compares the output of its check.sql with expected.txt.
func checkArchives(t *testing.T, folder string, names ...string) {
	testtier.FullOnly(t)
	dir := filepath.Join("testdata", "released", folder)
	want, err := os.ReadFile(filepath.Join(dir, "expected.txt"))
	require.NoError(t, err)
	check, err := os.ReadFile(filepath.Join(dir, "check.sql"))
	require.NoError(t, err)
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			psql := pgtest.Program(t, "psql")
			design, _, _ := strings.Cut(name, "-")
			data := t.TempDir()
			unpack(t, filepath.Join(dir, name+".tar.gz"), data)
			if _, err := os.Stat(filepath.Join(data, name)); err == nil { // the archive has the directory, not only its contents
				data = filepath.Join(data, name)
			}
			url := startServer(t, Options{Design: design, Data: data}).url
			client := exec.CommandContext(testContext(t), psql, "-XAtq", "-v", "VERBOSITY=sqlstate", "-f", "-", url)
			client.Stdin = bytes.NewReader(check)
			got, err := client.CombinedOutput()
			require.NoError(t, err, "%s", got)
			require.Equal(t, string(want), string(got))
		})
	}
}

func unpack(t *testing.T, archive, dir string) {
	file, err := os.Open(archive)
	require.NoError(t, err)
	defer func() { _ = file.Close() }()
	unzipped, err := gzip.NewReader(file)
	require.NoError(t, err)
	for entries := tar.NewReader(unzipped); ; {
		entry, err := entries.Next()
		if err == io.EOF {
			return
		}
		require.NoError(t, err)
		if path := filepath.Join(dir, entry.Name); entry.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(path, 0o700))
		} else {
			contents, err := io.ReadAll(entries)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(path, contents, 0o600))
		}
	}
}
