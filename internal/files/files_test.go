package files

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

func TestStateDir(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", "/state")
	if got, err := StateDir(); got != "/state/jubatus" || err != nil {
		t.Error(got, err)
	}
	t.Setenv("XDG_STATE_HOME", "relative")
	t.Setenv("HOME", "/home/u")
	if got, err := StateDir(); got != "/home/u/.local/state/jubatus" || err != nil {
		t.Error(got, err)
	}
	t.Setenv("HOME", "")
	if got, err := StateDir(); err == nil {
		t.Error(got)
	}
}

func TestReplace(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for _, want := range []string{"old", "new"} {
		if err := Replace(path, []byte(want)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); string(got) != want || err != nil {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	}
	if err := Replace(filepath.Dir(path), []byte("x")); err == nil {
		t.Error("replaced a directory")
	}
	if names, err := filepath.Glob(path + "*"); len(names) != 1 || err != nil {
		t.Errorf("remaining files: %q, %v", names, err)
	}
}

// A process that is killed while it writes a replacement leaves it.
func TestRemoveRemains(t *testing.T) {
	dir := t.TempDir()
	victim := filepath.Join(dir, "victim")
	if err := os.WriteFile(victim, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, stays := range map[string]bool{
		"a_1": true, "a_1.5.tmp": true, ".a_1.tmp": true, ".a_1.x.tmp": true, ".b_1.5.tmp": true, ".a_1.5.tmp.x": true,
		".a_1.5.tmp": false, ".a_2.txt.123.tmp": false, ".a_link.7.tmp": false,
	} {
		path := filepath.Join(dir, name)
		if strings.Contains(name, "link") {
			if err := os.Symlink(victim, path); err != nil {
				t.Fatal(err)
			}
		} else if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := RemoveRemains(filepath.Join(dir, "a_")); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Lstat(path); (err == nil) != stays {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := os.Stat(victim); err != nil {
		t.Error(err)
	}
}

func TestSpace(t *testing.T) {
	if free, total, err := Space(t.TempDir()); free <= 0 || total < free || err != nil {
		t.Errorf("%d of %d bytes are free, %v", free, total, err)
	}
	if _, _, err := Space(filepath.Join(t.TempDir(), "absent")); err == nil {
		t.Error("there is no such directory")
	}
}

func TestAppend(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for _, mode := range []os.FileMode{0o666, 0o600} { // the second has no effect
		f, err := Append(path, mode)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString("x"); err != nil {
			t.Error(err)
		}
		if info, err := f.Stat(); err != nil || info.Mode() != 0o666 {
			t.Errorf("mode %v, %v", info.Mode(), err)
		}
		f.Close()
	}
	if got, err := os.ReadFile(path); string(got) != "xx" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestRead(t *testing.T) {
	dir, err := os.MkdirTemp("/tmp", "files-") // below public directories
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o644); err != nil {
		t.Fatal(err)
	}
	path, link := filepath.Join(dir, "f"), filepath.Join(dir, "link")
	if err := os.Symlink(path, link); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		file, dir os.FileMode
		path      string
		max       int64
		private   string // the error of Read
		public    string // and of ReadPublic
	}{
		{0o604, 0o701, path, 4, "", ""},
		{0o604, 0o701, link, 4, "", ""},
		{0o604, 0o701, path, 3, "larger than 3 bytes", "larger than 3 bytes"},
		{0o640, 0o701, path, 4, "", "not all users can read " + path},
		{0o640, 0o701, link, 4, "", "not all users can read " + path},
		{0o604, 0o770, path, 4, "", "not all users can read files in " + dir},
		{0o604, 0o701, pipe, 4, "not a regular file", "not a regular file"},
		{0o604, 0o701, "/dev/zero", 4, "not a regular file", "not a regular file"},
		{0o604, 0o701, path + "x", 4, "no such file", "no such file"},
	} {
		if err := errors.Join(os.Chmod(path, test.file), os.Chmod(dir, test.dir)); err != nil {
			t.Fatal(err)
		}
		for _, read := range []struct {
			name string
			do   func(string, int64) ([]byte, error)
			err  string
		}{{"Read", Read, test.private}, {"ReadPublic", ReadPublic, test.public}} {
			text, err := read.do(test.path, test.max)
			if read.err == "" && (err != nil || string(text) != "text") || read.err != "" && (err == nil || !strings.Contains(err.Error(), read.err)) {
				t.Errorf("%s of %+v: %q, %v", read.name, test, text, err)
			}
		}
	}
}

func TestRemoveRemainsKeepsWhatIsBeingWritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	r, err := Create(path, Private)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Discard()

	if err := RemoveRemains(path); err != nil {
		t.Fatal(err)
	}
	if err := r.Commit(); err != nil {
		t.Error(err)
	}
}

func TestDirectoryThatCannotBeSynced(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs the /proc of Linux, which answers a sync with EINVAL")
	}
	if err := SyncDir("/proc"); err != nil {
		t.Error(err)
	}
}
