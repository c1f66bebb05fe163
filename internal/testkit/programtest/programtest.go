// Package programtest builds the program for tests that run it.
package programtest

import (
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
)

// Build builds the program of a source tree, with flags of go build, and writes it to path.
// The program does not find a cluster that runs as a service of the system.
func Build(source, path string, flags ...string) error {
	// go test reuses a result unless a file or folder has changed that the test has looked at.
	err := filepath.WalkDir(source, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && (d.Name() == ".git" || d.Name() == "node_modules" || d.Name() == "bin") {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		return err
	}
	// Linking is faster without information for debuggers.
	const linking = "-ldflags=-w -X github.com/jubatus/jubatus-go/internal/files.SystemStateDir=/dev/null"
	// git refuses to describe a clone that belongs to another user.
	cmd := exec.Command("go", append(append([]string{"build", linking, "-buildvcs=false", "-o", path}, flags...), "./cmd/jubatus")...)
	cmd.Dir = source
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}
