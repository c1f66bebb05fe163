package logging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOpenFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "server.log")
	if err := os.WriteFile(path, []byte("before\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(dir, "link")
	if err := os.Symlink(path, link); err != nil {
		t.Fatal(err)
	}
	l, err := OpenFile(link, 0o640)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	content := func(pattern string) string {
		t.Helper()
		names, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil || len(names) != 1 {
			t.Fatalf("%s: %q, %v", pattern, names, err)
		}
		text, err := os.ReadFile(names[0])
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	l.Logger().Debug("hidden")
	l.Logger().Info("first")
	if got := content("server.log"); !strings.HasPrefix(got, "before\n") || !strings.HasSuffix(got, " first\n") || strings.Contains(got, "hidden") {
		t.Errorf("the log is %q", got)
	}

	// A program that rotates logs renames the file and sends SIGHUP.
	if err := os.Rename(path, filepath.Join(dir, "moved")); err != nil {
		t.Fatal(err)
	}
	l.Logger().Info("still in the old file")
	if err := l.Reload(); err != nil {
		t.Fatal(err)
	}
	l.Logger().Info("second")
	if old, got := content("moved"), content("server.log"); !strings.HasSuffix(old, " still in the old file\n") || strings.Count(got, "\n") != 1 {
		t.Errorf("the old log is %q, the new one %q", old, got)
	}

	// A large file is renamed.
	if err := os.Truncate(path, maxMegabytes<<20-10); err != nil { // without using the disk
		t.Fatal(err)
	}
	if err := l.Reload(); err != nil {
		t.Fatal(err)
	}
	l.Logger().Info("third")
	if got := content("server.log"); !strings.HasSuffix(got, " third\n") || strings.Count(got, "\n") != 1 {
		t.Errorf("the log after rotation is %q", got)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o640 {
		t.Errorf("the mode after rotation is %v, %v", info.Mode(), err)
	}
	if names, err := filepath.Glob(filepath.Join(dir, "server-*.log")); err != nil || len(names) != 1 {
		t.Errorf("old files: %q, %v", names, err)
	}
}

// Devices are not renamed.
func TestOpenDevice(t *testing.T) {
	l, err := OpenFile("/dev/null", 0o640)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := l.outs[0].Writer.(*os.File); !ok {
		t.Errorf("%T writes to the device", l.outs[0].Writer)
	}
	l.Logger().Info("lost")
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

func TestOpenFileErrors(t *testing.T) {
	dir := t.TempDir()
	for path, want := range map[string]string{
		dir:                               "Is a directory",
		filepath.Join(dir, "none", "log"): "No such file or directory",
	} {
		if _, err := OpenFile(path, 0o640); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", path, err, want)
		}
	}
}
