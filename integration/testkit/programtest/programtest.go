// Package programtest builds the program for tests that run it.
package programtest

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/files"
)

// Build builds the program of a source tree, with flags of go build, and writes it to path.
// The program does not find a cluster that runs as a service of the system.
func Build(source, path string, flags ...string) error {
	args := []string{
		"build", "-o", path,
		"-ldflags=-s -w -X github.com/jubatus/jubatus-go/internal/files.SystemStateDir=/dev/null",
		"-buildvcs=false", // git refuses to describe a clone that belongs to another user
	}
	cmd := exec.Command("go", slices.Concat(args, flags, []string{"./cmd/jubatus"})...)
	cmd.Dir = source
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return nil
}

// Current returns the path of the working tree's program, with or without the race detector.
//
// Building takes seconds, so all packages of one go test command share the file, and must not change it.
// A test executable that runs on its own builds the program in the folder scratch.
func Current(scratch string, race bool) (string, error) {
	source, err := need.Root()
	if err != nil {
		return "", err
	}
	if err := dependOn(source); err != nil {
		return "", err
	}

	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	path := filepath.Join(sharedFolder(self, scratch), fmt.Sprint("program-race-", race), "jubatus")

	return path, createOnce(path, func(temporary string) error {
		return Build(source, temporary, fmt.Sprint("-race=", race))
	})
}

// dependOn lists all folders of a source tree. go test reuses a test's result unless a file or folder
// has changed that the test has looked at.
func dependOn(source string) error {
	ignored := []string{".git", "node_modules", "bin"}
	return filepath.WalkDir(source, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && slices.Contains(ignored, d.Name()) {
			return fs.SkipDir
		}
		return err
	})
}

// inWorkFolder matches a test executable in the temporary folder that go test removes at its end.
var inWorkFolder = regexp.MustCompile(`^(.*/go-build\d+)/b\d+/[^/]+$`)

// sharedFolder returns the temporary folder of the go command that runs a test executable, or else the fallback.
func sharedFolder(executable, fallback string) string {
	if match := inWorkFolder.FindStringSubmatch(executable); match != nil {
		return match[1]
	}
	return fallback
}

// createOnce creates a file unless another process has done so, or waits while one does.
func createOnce(path string, create func(temporary string) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer folder.Close()

	if err := files.Lock(folder, files.Exclusive); err != nil {
		return fmt.Errorf("wait for another package's build: %w", err)
	}
	if _, err := os.Stat(path); err == nil {
		return nil
	}

	temporary := path + ".new"
	if err := create(temporary); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
