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

func TestFailedSyncLeavesAHole(t *testing.T) {
	dir := t.TempDir()
	disks := Watch(t, dir)
	f, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	write := func(text string) error {
		_, err := f.WriteString(text)
		return errors.Join(err, files.Sync(f))
	}
	expect := func(want string) {
		t.Helper()
		if got, err := os.ReadFile(f.Name()); err != nil || string(got) != want {
			t.Errorf("the file has %q, %v, want %q", got, err, want)
		}
	}

	if err := write("a"); err != nil {
		t.Fatal(err)
	}
	repair := disks.FailSyncs(dir)
	if write("bc") == nil {
		t.Error("the sync has succeeded")
	}
	repair()
	if err := errors.Join(files.Rewrite(f, 2, 3), write("d")); err != nil {
		t.Fatal(err)
	}

	expect("abcd")
	disks.Remount(dir)
	expect("a\x00cd")
}
