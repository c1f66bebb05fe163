package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestMakeLinks(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(root, "real", "deep"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(root, "real", "deep"), filepath.Join(root, "alias")); err != nil {
		t.Fatal(err)
	}
	names := []string{"jubaone", "jubatwo"}
	for _, test := range []struct{ program, dir, want string }{
		{"old/jubatus", "bin", "../old/jubatus"},
		{"bin/jubatus", "bin", "jubatus"},
		{"jubatus", "alias", "../../jubatus"},
	} {
		dir := filepath.Join(root, test.dir)
		if err := makeLinks(filepath.Join(root, test.program), dir, names); err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if got, err := os.Readlink(filepath.Join(dir, name)); got != test.want {
				t.Errorf("%s leads to %q, error %v; want %q", name, got, err, test.want)
			}
		}
	}
}

// Files that are not links are not replaced, but the other links are created.
func TestFileInTheWay(t *testing.T) {
	dir := t.TempDir()
	mine := filepath.Join(dir, "jubaone")
	if err := os.WriteFile(mine, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := makeLinks("/new/jubatus", dir, []string{"jubaone", "jubatwo"})
	if !errors.Is(err, fs.ErrExist) {
		t.Errorf("error %v, want that the file exists", err)
	}
	if text, err := os.ReadFile(mine); string(text) != "mine" {
		t.Errorf("the file now holds %q, error %v", text, err)
	}
	if _, err := os.Readlink(filepath.Join(dir, "jubatwo")); err != nil {
		t.Error(err)
	}
}

func TestLinksAtOnce(t *testing.T) {
	dir := t.TempDir()
	var runs sync.WaitGroup
	for range 8 {
		runs.Go(func() {
			if err := makeLinks("/new/jubatus", dir, []string{"jubaone", "jubatwo"}); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()

	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 {
		t.Errorf("the folder has %v: %v", entries, err)
	}
}
