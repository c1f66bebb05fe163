package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The committed files are those that go generate writes.
func TestUpToDate(t *testing.T) {
	folder := filepath.Join("..", "..", "jubatus")
	want := files()
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil || string(got) != text {
			t.Errorf("%s is not up to date (%v); run go generate ./rpc/python", name, err)
		}
	}
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".py") {
			return err
		}
		text, err := os.ReadFile(filepath.Join(folder, name))
		if _, generated := want[name]; !generated && strings.HasPrefix(string(text), "# Code generated from the service tables") {
			t.Errorf("%s was generated, but is not any more", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
