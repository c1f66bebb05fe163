// Package programtest builds the program for tests that run it.
package programtest

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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

	self, err := os.Executable()
	if err != nil {
		return err
	}

	// Linking takes seconds, and a dozen packages need the same program. Unlike go build, go run keeps it in the
	// build cache. With -exec, it hands the program to this executable, which copies it; see init.
	args := []string{
		"run", `-exec="` + self + `"`,
		"-ldflags=-X github.com/jubatus/jubatus-go/internal/files.SystemStateDir=/dev/null",
		"-buildvcs=false", // git refuses to describe a clone that belongs to another user
	}
	cmd := exec.Command("go", slices.Concat(args, flags, []string{"./cmd/jubatus"})...)
	cmd.Dir = source
	cmd.Env = append(cmd.Environ(), targetVariable+"="+path)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return nil
}

// targetVariable makes a test's executable copy the program in its argument to a path, instead of running tests.
const targetVariable = "JUBATUS_TEST_COPY_TO"

func init() {
	target := os.Getenv(targetVariable)
	if target == "" {
		return
	}

	if err := copyProgram(os.Args[1], target); err != nil {
		log.Fatal(err)
	}
	os.Exit(0)
}

func copyProgram(source, target string) error {
	program, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	return os.WriteFile(target, program, 0o755)
}
