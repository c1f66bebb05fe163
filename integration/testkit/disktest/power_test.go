package disktest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/internal/files"
)

func TestOnlySyncedContentSurvives(t *testing.T) {
	root := t.TempDir()
	disks := Watch(t, root)
	first, second := filepath.Join(root, "first"), filepath.Join(root, "second")
	if err := os.Mkdir(first, 0o700); err != nil {
		t.Fatal(err)
	}

	log, err := files.Append(filepath.Join(first, "log"), files.Private)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	write := func(text string) error {
		_, err := log.WriteString(text)
		return err
	}
	err = errors.Join(
		write("synced"), files.Sync(log), write(" and more"),
		files.Replace(filepath.Join(first, "replaced"), []byte("whole")),
		os.WriteFile(filepath.Join(first, "cached"), []byte("lost"), files.Private),
	)
	if err != nil {
		t.Fatal(err)
	}

	disks.Copy(first, second)
	disks.CutPower(second)
	for path, want := range map[string]string{
		"first/log": "synced and more", "first/cached": "lost",
		"second/log": "synced", "second/cached": "", "second/replaced": "whole",
	} {
		if got, err := os.ReadFile(filepath.Join(root, path)); err != nil || string(got) != want {
			t.Errorf("%s has %q, %v, want %q", path, got, err, want)
		}
	}
}
