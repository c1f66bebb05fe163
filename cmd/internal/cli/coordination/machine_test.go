package coordination

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestMachine(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	if m := ThisMachine(); m != nil {
		t.Skipf("this machine has a cluster in %s", m.Dir)
	}
	behindLink := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(t.TempDir(), behindLink); err != nil {
		t.Fatal(err)
	}
	first := &Machine{Dir: behindLink, Address: "10.0.0.1", Port: 9198, CoordPort: 2379, Members: []string{"10.0.0.2:2379"}}
	if err := first.Write(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if !first.Publish() {
			t.Error("other programs do not find the machine")
		}
	}
	got := ThisMachine()
	if got == nil {
		t.Fatal("no machine is found")
	}
	dir := MachineDir()
	want := *first
	want.Dir = dir
	if diff := cmp.Diff(&want, got); diff != "" {
		t.Error(diff)
	}
	if err := os.Mkdir(first.TLS(), 0o700); err != nil {
		t.Fatal(err)
	}
	if !got.Owns(first.TLS()) || got.Owns(first.Dir) {
		t.Error("the directory of the certificates is not recognized")
	}
	second := &Machine{Dir: t.TempDir()}
	if err := second.Write(); err != nil {
		t.Fatal(err)
	}
	if second.Publish() {
		t.Error("the second cluster replaces the first")
	}
	if err := os.RemoveAll(first.Dir); err != nil {
		t.Fatal(err)
	}
	if !second.Publish() {
		t.Error("the second cluster does not replace a deleted one")
	}
	if target, err := os.Readlink(filepath.Clean(dir)); err != nil || target != second.Dir {
		t.Errorf("link to %s, %v", target, err)
	}
}

// A machine in another directory is found by its certificates, also by a user without a home.
func TestMachineWithCertificates(t *testing.T) {
	t.Setenv("HOME", "")
	t.Setenv("XDG_STATE_HOME", "")
	m := &Machine{Dir: t.TempDir(), Address: "node1", Advertised: true}
	if err := errors.Join(m.Write(), os.Mkdir(m.TLS(), 0o700)); err != nil {
		t.Fatal(err)
	}
	if got := MachineWith(m.TLS() + "/"); got == nil || got.Address != m.Address || got.Gateway() != DefaultGatewayPort {
		t.Errorf("the machine is %+v", got)
	}
}
