package teach

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// resourceUsage returns the CPU time of this process and its finished descendants. The memory
// is this process's peak plus that of its largest descendant.
func resourceUsage(b *testing.B) (cpu time.Duration, peakKiB int64) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		require.NoError(b, syscall.Getrusage(who, &usage))
		cpu += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		peakKiB += int64(usage.Maxrss)
	}
	return cpu, peakKiB
}

// BenchmarkGradeClass grades thirty different submissions of lab durable-log. Two in three
// are correct, and so run every seed. The target is five CPU-minutes and 2 GiB.
func BenchmarkGradeClass(b *testing.B) {
	const students = 30
	mistakes := [][2]string{
		{"return l.file.Sync()", "return nil"},
		{"disk.SyncDir()", "nil"},
		{"return l.file.Sync()", "for l.file.Sync() != nil {}; return nil"},
		{"return l.write(frame)", "return errors.Join(l.write(frame[:headerSize]), l.write(record))"},
		{"return l.write(frame)", "return l.write(undefined)"},
	}

	before, _ := resourceUsage(b)
	for b.Loop() {
		files := map[string]string{}
		for i := range students {
			// A random constant keeps each submission out of the build cache.
			source := editedReference(b, `Open("log"`, fmt.Sprintf(`Open("log%d"`, i))
			if i%3 == 0 {
				mistake := mistakes[i/3%len(mistakes)]
				source = editedReference(b, mistake[0], mistake[1])
			}
			files[fmt.Sprintf("student%02d/log.go", i)] = source + fmt.Sprintf("\nconst Author = %q\n", rand.Text())
		}

		table := filepath.Join(b.TempDir(), "grades.csv")
		_, _, err := runGrade(b.Context(), writeTree(b, files), "--lab", "durable-log", "--csv", table)
		require.NoError(b, err)
		rows := readCSV(b, table)[1:]
		require.Len(b, rows, students)
		for i, row := range rows {
			require.Equal(b, i%3 != 0, row[1] == "100", row)
		}
	}

	after, peakKiB := resourceUsage(b)
	b.ReportMetric((after-before).Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(float64(peakKiB)/1024, "peak-MiB")
}
