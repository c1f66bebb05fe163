package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
)

// linkCommand returns the command "link". It creates symbolic links to this program that are named like the original
// Jubatus's programs, because scripts and process agents call them by those names.
func linkCommand(programs []string) *cli.Command {
	return command.New(command.Spec{
		Name:  "link",
		Usage: "create a symbolic link for each program in a directory",
		Args:  "DIR",
		Description: "Creates DIR/jubaclassifier, DIR/jubaconv and so on as links to this program. Existing\n" +
			"links are replaced. Other files are not, and the command fails.",
		Run: func(_ *cli.Context, args []string) error {
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find own executable: %w", err)
			}
			return makeLinks(self, args[0], programs)
		},
	})
}

// makeLinks creates a link to program in dir for each of names. The links are relative, so that they stay valid if dir
// is moved or copied together with the program.
func makeLinks(program, dir string, names []string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return fmt.Errorf("make folder: %w", err)
	}
	target, err := programPathRelativeTo(program, dir)
	if err != nil {
		return fmt.Errorf("find the program from %s: %w", dir, err)
	}
	var failures []error
	for _, name := range names {
		failures = append(failures, replaceSymlink(target, filepath.Join(dir, name)))
	}
	return errors.Join(failures...)
}

// replaceSymlink makes path a symbolic link to target. It replaces an existing link atomically, because other processes
// may use or replace it meanwhile. It never replaces any other file.
func replaceSymlink(target, path string) error {
	err := os.Symlink(target, path)
	if !errors.Is(err, fs.ErrExist) {
		return err
	}
	if _, notLink := os.Readlink(path); notLink != nil {
		return err
	}

	temporary := path + "." + rand.Text()
	if err := os.Symlink(target, temporary); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return errors.Join(err, os.Remove(temporary))
	}
	return nil
}

// programPathRelativeTo returns the path of program relative to dir.
func programPathRelativeTo(program, dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	// Relative links are resolved from the real path of the directory.
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}
	return filepath.Rel(dir, program)
}
