package visor

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/supervised"
)

// directory returns the state directory that the only child has got.
func (m *machine) directory() string {
	m.Helper()
	for _, entry := range served(m, m.child().Port).Env {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "JUBATUS_") {
			m.Setenv(name, value)
		}
	}
	state, ok := supervised.FromEnvironment()
	if !ok {
		m.Fatal("the server has no state directory")
	}
	return state.Dir
}

func TestDirectoryLastsFromStartToStop(t *testing.T) {
	m := newMachine(t, settings{})
	m.start("kept", 1)
	first := m.directory()
	if err := supervised.Prepare(first); err != nil {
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
