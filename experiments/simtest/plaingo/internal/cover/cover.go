// Package cover collects the statement coverage of simulated processes, and passes it to "go test -cover".
//
// A program that is built with -cover keeps its counters in the memory file that it shares with the
// simulator (see overlay/_std/cfile), so they outlast a kill. At headerOffset the file has four
// 64-bit numbers: where the counters begin after countersOffset, their size, and the sizes of the
// two things that follow. Those are Go's meta-data file and a list of the program's functions.
package cover

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

const (
	headerOffset   = 1 << 32
	countersOffset = 1 << 33
	largestPart    = 1 << 30
)

var le = binary.LittleEndian

// functionID is a function's package and its position there, as the meta-data numbers them.
type functionID struct{ pkg, index uint32 }

// Function is a function of a program.
type Function struct {
	Name, File       string
	Line, Statements int
	Ran              bool
}

// program holds the sum of the counters of one executable's processes.
type program struct {
	meta      []byte
	functions map[functionID]Function
	counters  map[functionID][]uint32
}

// Collector adds up the counters of processes. The zero value is ready, and it is safe for concurrent use.
type Collector struct {
	mu       sync.Mutex
	programs map[[16]byte]*program // by the hash of the meta-data
	err      error
}

// Add reads the memory file of a process that no longer runs. Write reports an error.
func (c *Collector) Add(memory io.ReaderAt) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, c.add(memory))
}

func (c *Collector) add(memory io.ReaderAt) error {
	var header struct{ Skipped, Counters, Meta, Functions uint64 }
	if err := binary.Read(io.NewSectionReader(memory, headerOffset, largestPart), le, &header); err != nil {
		return err
	}
	if header.Meta == 0 { // the process ended before its main package was initialized
		return nil
	}
	if max(header.Skipped, header.Counters, header.Meta, header.Functions) > largestPart || header.Meta < hashOffset+16 {
		return errors.New("the header of the coverage counters is damaged")
	}

	text, counters := make([]byte, header.Meta+header.Functions), make([]byte, header.Counters)
	_, textErr := memory.ReadAt(text, headerOffset+int64(binary.Size(header)))
	_, countersErr := memory.ReadAt(counters, countersOffset+int64(header.Skipped))
	if err := errors.Join(textErr, countersErr); err != nil {
		return err
	}

	hash := [16]byte(text[hashOffset:])
	if c.programs[hash] == nil {
		functions, err := parseFunctions(string(text[header.Meta:]))
		if err != nil {
			return err
		}
		if c.programs == nil {
			c.programs = map[[16]byte]*program{}
		}
		c.programs[hash] = &program{meta: text[:header.Meta], functions: functions, counters: map[functionID][]uint32{}}
	}
	return c.programs[hash].addCounters(counters)
}

func parseFunctions(list string) (map[functionID]Function, error) {
	functions := map[functionID]Function{}
	for line := range strings.Lines(list) {
		var id functionID
		var f Function
		if _, err := fmt.Sscanf(line, "%d %d %d %q %q %d", &id.pkg, &id.index, &f.Statements, &f.Name, &f.File, &f.Line); err != nil {
			return nil, fmt.Errorf("the list of covered functions is damaged: %w", err)
		}
		functions[id] = f
	}
	return functions, nil
}

// addCounters reads the compiler's layout. A function that has run has the number of its counters, its
// package counted from 1, its index, and then the counters. One that has not run has only zeros.
func (p *program) addCounters(data []byte) error {
	const prolog = 3
	word := func(i int) uint32 { return le.Uint32(data[4*i:]) }
	for i, words := 0, len(data)/4; i < words; i++ {
		if word(i) == 0 {
			continue
		}
		if uint64(word(i))+prolog > uint64(words-i) {
			return errors.New("the coverage counters are damaged")
		}

		n, id := int(word(i)), functionID{word(i+1) - 1, word(i + 2)}
		if _, known := p.functions[id]; known {
			sums := append(p.counters[id], make([]uint32, max(0, n-len(p.counters[id])))...)
			for j := range n {
				sums[j] = uint32(min(uint64(sums[j])+uint64(word(i+prolog+j)), math.MaxUint32))
			}
			p.counters[id] = sums
		}
		i += prolog + n - 1
	}
	return nil
}

// Functions returns the functions of all programs, the largest first. One that several programs share appears once.
func (c *Collector) Functions() []Function {
	c.mu.Lock()
	defer c.mu.Unlock()
	ran := map[Function]bool{}
	for _, p := range c.programs {
		for id, f := range p.functions {
			ran[f] = ran[f] || p.counters[id] != nil
		}
	}

	all := slices.SortedFunc(maps.Keys(ran), func(a, b Function) int {
		return cmp.Or(cmp.Compare(b.Statements, a.Statements), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	for i := range all {
		all[i].Ran = ran[all[i]]
	}
	return all
}

// Write adds the files of each program to a test's coverage folder. When the test ends, package
// testing merges the files there whose names contain testHash, the hash of its own meta-data.
//
// Package testing reports only the packages that "go test" has selected. If asPackage is
// not empty, all code is written as part of the package with that import path.
func (c *Collector) Write(dir, testHash, asPackage string) (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for hash, p := range c.programs {
		meta := p.meta
		if asPackage != "" {
			if meta, err = withPackagePath(meta, asPackage); err != nil {
				return err
			}
		}

		tag := fmt.Sprintf("%s%x", testHash, hash)
		if err := os.WriteFile(filepath.Join(dir, "covmeta."+tag), meta, 0o644); err != nil {
			return err
		}

		file, err := os.CreateTemp(dir, fmt.Sprintf("covcounters.%s.%d.*", tag, os.Getpid()))
		if err != nil {
			return err
		}
		_, err = file.Write(p.counterFile(hash))
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return c.err
}

// counterFile returns the counters in version 1 of the format of package internal/coverage.
func (p *program) counterFile(metaHash [16]byte) []byte {
	const version, rawCounters, segments = 1, 1, 1
	magic := [4]byte{0, 'c', 'w', 'm'}
	var file bytes.Buffer
	put := func(values ...any) {
		for _, v := range values {
			_ = binary.Write(&file, le, v) // all have a fixed size
		}
	}

	put(magic, uint32(version), metaHash, [8]byte{rawCounters})
	put(uint64(len(p.counters)), uint32(2), uint32(2), [4]byte{1}) // one empty string, and no arguments
	for id, counters := range p.counters {
		put(uint32(len(counters)), id.pkg, id.index, counters)
	}
	put(magic, uint32(0), uint32(segments), uint32(0))
	return file.Bytes()
}
