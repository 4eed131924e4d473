package app

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"sync"

	"tornpage/experiments/harness/resume"
)

// OpenJournal opens the file of --resume for a job. Without a file it returns nil.
func OpenJournal(file, job string) (journal *resume.Journal, err error) {
	if file == "" {
		return nil, nil
	}
	hash, err := ExecutableHash()
	if err == nil {
		journal, err = resume.Open(file, fmt.Sprintf("%s, executable %s", job, hash))
	}
	if err != nil {
		return nil, Unknown(fmt.Errorf("--resume: %w", err), "or omit --resume")
	}
	return journal, nil
}

// ExecutableHash identifies the program that wrote a result. A version would not
// change while the program is being worked on.
var ExecutableHash = sync.OnceValues(func() (string, error) {
	name, err := os.Executable()
	if err != nil {
		return "", err
	}
	file, err := os.Open("/proc/self/exe") // the running program, even if a build has replaced it since
	if err != nil {
		file, err = os.Open(name)
	}
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	h := sha256.New()
	if _, err := io.Copy(h, file); err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return hex.EncodeToString(h.Sum(nil)[:8]), nil
})
