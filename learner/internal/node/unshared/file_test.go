package unshared

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/retention"
)

// The two latest parts that were set aside stay, and so does an older one that is much larger. A link displaces none of them.
func TestOlderPartsAreDeleted(t *testing.T) {
	p := newProcess(t)
	part := p.persister().file
	p.must(os.Symlink("nowhere", p.SavePath+".9"+retention.Suffix))
	p.must(part.setAside())

	large := strings.Repeat("large", 10)
	for i, text := range []string{large, "a", "b", "c"} {
		p.writePart(text, began.Add(time.Duration(i)*time.Minute))
		p.must(part.setAside())
	}

	p.expectParts(large, "b", "c")
}

// A file that is damaged or missing has no size, so it displaces no model.
func TestSizeOfADamagedModel(t *testing.T) {
	p := newProcess(t)
	if size := ModelSize(p.SavePath); size != 0 {
		t.Errorf("a missing file has the size %d", size)
	}

	p.must(os.WriteFile(p.SavePath, make([]byte, 1000), 0o600))
	if size := ModelSize(p.SavePath); size != 0 {
		t.Errorf("a damaged file has the size %d", size)
	}
}

// ownedBy describes a file of the user with an id.
type ownedBy struct {
	fs.FileInfo
	uid int
}

func (o ownedBy) Sys() any { return &syscall.Stat_t{Uid: uint32(o.uid)} }

// The owner of a file matters only in a folder in which any user may have created it.
func TestFilesOfOtherUsers(t *testing.T) {
	p := newProcess(t)
	private, public := t.TempDir(), t.TempDir()
	p.must(os.Chmod(public, 0o700|os.ModeSticky))
	self := os.Geteuid()

	for name, test := range map[string]struct {
		dir  string
		uid  int
		want bool
	}{
		"its own file in a public folder":  {public, self, false},
		"another one in a public folder":   {public, self + 1, true},
		"another one in a private folder":  {private, self + 1, false},
		"another one in an unknown folder": {filepath.Join(private, "missing"), self + 1, true},
	} {
		if got := isOfOtherUser(test.dir, ownedBy{uid: test.uid}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
