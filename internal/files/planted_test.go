package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// ownedBy describes a file of the user with an id.
type ownedBy struct {
	fs.FileInfo
	uid int
}

func (o ownedBy) Sys() any { return &syscall.Stat_t{Uid: uint32(o.uid)} }

// The owner of a file matters only in a folder in which any user may have created it.
func TestPlanted(t *testing.T) {
	shared, public, sticky := t.TempDir(), t.TempDir(), t.TempDir()
	if err := errors.Join(os.Chmod(shared, 0o775), os.Chmod(public, 0o777), os.Chmod(sticky, 0o777|os.ModeSticky)); err != nil {
		t.Fatal(err)
	}
	self := os.Geteuid()

	for name, test := range map[string]struct {
		dir  string
		uid  int
		want bool
	}{
		"its own file in a public folder":  {public, self, false},
		"root's file in a public folder":   {public, 0, false},
		"another one in a public folder":   {public, self + 1, true},
		"another one in a sticky folder":   {sticky, self + 1, true},
		"another one in a group's folder":  {shared, self + 1, false},
		"another one in an unknown folder": {filepath.Join(shared, "missing"), self + 1, true},
	} {
		if got := Planted(test.dir, ownedBy{uid: test.uid}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
