package visor

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/statedir"
)

// directory returns the state directory that the only child has got.
func (m *machine) directory() string {
	m.Helper()
	for _, entry := range served(m, m.child().Port).Env {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "JUBATUS_") {
			m.Setenv(name, value)
		}
	}
	state, ok := statedir.FromEnvironment()
	if !ok {
		m.Fatal("the server has no state directory")
	}
	return state.Dir
}

func TestDirectoryLastsFromStartToStop(t *testing.T) {
	m := newMachine(t, settings{})
	m.start("kept", 1)
	first := m.directory()
	if err := statedir.Prepare(first); err != nil {
		t.Fatal(err)
	}

	m.call(MethodRestartServer, AppendServer(nil, m.child().ID))
	if got := m.directory(); got != first {
		t.Errorf("after a restart: %s, want %s", got, first)
	}

	if err := syscall.Kill(m.child().PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the server is restarted", func() bool { return m.child().Restarts == 1 })
	if got := m.directory(); got != first {
		t.Errorf("after a crash: %s, want %s", got, first)
	}

	m.stopAll("kept")
	m.start("kept", 1)
	if m.directory() == first {
		t.Error("start continues with the directory from before stop")
	}
	eventually(t, "the first directory is deleted", func() bool {
		_, err := os.Stat(first)
		return os.IsNotExist(err)
	})
}

// The directories that reboots leave displace each other, but neither the only full one nor one of release 1.7.0.
func TestRebootsLeaveFewDirectories(t *testing.T) {
	a := &Agent{Options: Options{StateDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}}
	reboot := func(day, size int, suffix string) string {
		c := &child{serverSpec: serverSpec{Program: "jubastat", Type: "stat", Name: "a", Host: "127.0.0.1", Port: 9199}}
		c.Options.Mixer = "linear_mixer"
		a.assignStateDirectory(c, noon.AddDate(0, 0, day))
		c.Directory.Dir = strings.TrimSuffix(c.Directory.Dir, assignedDirSuffix) + suffix
		if err := errors.Join(os.MkdirAll(c.Directory.Dir, 0o700), os.WriteFile(c.Directory.Dir+"/model", make([]byte, size), 0o600)); err != nil {
			t.Fatal(err)
		}
		a.releaseStateDirectory(c)
		a.watchers.Wait()
		return c.Directory.Dir
	}

	released := reboot(0, 5, "")
	for day, size := range []int{100, 101, 102, 1, 2, 3, 4} {
		reboot(1+day, size, assignedDirSuffix)
	}

	var left []int64
	for _, dir := range files.Glob(filepath.Dir(released), "*") {
		left = append(left, files.DirSize(dir))
	}
	if want := []int64{5, 102, 3, 4}; !slices.Equal(left, want) {
		t.Errorf("the directories have %v bytes, want %v", left, want)
	}
}
