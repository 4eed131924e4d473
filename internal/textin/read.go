package textin

import (
	"errors"
	"fmt"
	"io"
	"os"

	"tornpage/internal/outfile"
)

// ReadFile is os.ReadFile for a file that a user names. It refuses one above the limit, so
// that a disk image given by mistake cannot exhaust the memory.
func ReadFile(path string, limit int64) ([]byte, error) {
	if err := outfile.ProtectInput(path); err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := ReadAll(file, path, limit)
	return data, errors.Join(err, file.Close())
}

// ReadAll is ReadFile for an open input. name is for the error.
func ReadAll(r io.Reader, name string, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s is larger than %d MiB, the limit for this kind of file", name, limit>>20)
	}
	return data, err
}
