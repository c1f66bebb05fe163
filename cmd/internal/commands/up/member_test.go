package up

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
)

// machineWith returns a machine at 127.0.0.1:2379 with some files in its coordination data. Each contains its own name.
func machineWith(t *testing.T, names string) *coordination.Machine {
	t.Helper()
	m := &coordination.Machine{Dir: t.TempDir(), Address: "127.0.0.1", CoordPort: 2379}
	for name := range strings.FieldsSeq(names) {
		writeFile(t, filepath.Join(m.Data(), name), name)
	}
	return m
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestMemberFollowsItsMachine(t *testing.T) {
	for _, test := range []struct{ name, member, others string }{
		{"another address", "127.0.0.2_2379/record", ""},
		{"another port", "127.0.0.1_2479/record", ""},
		{"a host name", "node-1.test_2379/record", ""},
		{"no record", "127.0.0.2_2379/etcd/member/wal/0.wal", ""},
		{"a pending restore", "127.0.0.2_2379/replacement/record", ""},
		{"an unused folder", "127.0.0.2_2379/record", "127.0.0.1_2379/lock"},
		{"a forgotten ensemble", "127.0.0.2_2379/record", "127.0.0.1_2379/aside-1/db"},
		{"the last of two", "127.0.0.2_2379/record", "127.0.0.3_2379/record"},
		{"back to the first of two", "127.0.0.1_2379/record", "127.0.0.2_2379/record"},
	} {
		m := machineWith(t, test.member+" "+test.others)
		r := &run{machine: m, stderr: io.Discard, lastFolder: slotFolder(filepath.Join(m.Data(), "127.0.0.2_2379"))}
		if err := r.settleMember(); err != nil {
			t.Fatal(err)
		}

		_, file, _ := strings.Cut(test.member, "/")
		if got, err := os.ReadFile(folderOf(m).path(file)); string(got) != test.member {
			t.Errorf("%s: the slot has %q, %v", test.name, got, err)
		}
	}
}

func TestDataWithoutMemberPreventsFounding(t *testing.T) {
	for files, want := range map[string]bool{
		"":                              false,
		"127.0.0.1_2379/lock":           false,
		"127.0.0.1_2379.old/record":     false,
		"servers/m/s/journal":           true,
		"versions/m@1/1.data":           true,
		"127.0.0.1_2379/snapshots/1.db": true,
	} {
		r := &run{machine: machineWith(t, files), stderr: io.Discard}
		if err := r.settleMember(); err != nil {
			t.Fatal(err)
		}
		if own := folderOf(r.machine); own.used() != want || own.record().Permanent != want {
			t.Errorf("with %q, the record is %+v", files, own.record())
		}
	}
}

func TestRunningMemberDoesNotMove(t *testing.T) {
	m := machineWith(t, "127.0.0.1_2379/lock")
	last := folderOf(m)
	lock, err := os.Open(last.path("lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}

	if err := checkMovable(m, last); err != nil {
		t.Errorf("at the same address: %v", err)
	}
	m.Address = "127.0.0.2"
	if checkMovable(m, last) == nil {
		t.Error("the folder of a running member may move")
	}
}
