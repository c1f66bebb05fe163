package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The addresses of all machines change, and with them the list, twice. The
// second time, each gets the old address of another one.
func TestNewAddresses(t *testing.T) {
	need.System(t)
	newAddresses(t)
}

func BenchmarkGoalNewAddresses(b *testing.B) { newAddresses(b) }

func newAddresses(t testing.TB) {
	onSite(t, 3, func(x *site) {
		for round, addresses := range [][]string{
			{"192.168.0.21", "192.168.0.22", "192.168.0.23"},
			{"192.168.0.22", "192.168.0.23", "192.168.0.21"},
		} {
			x.scenario(fmt.Sprint("round ", round+1), func(t testing.TB) {
				x.halt(t)
				x.Move(t, addresses...)
				x.list(x.Machines...)
				x.resume(t, x.boot(x.Machines...), x.Machines...)
			})
		}
	})
}

// All data is lost, and a backup is restored. Then the majority is lost
// forever, and the ensemble is recovered from one slot.
func TestRestoring(t *testing.T) {
	need.System(t)
	restoring(t)
}

func BenchmarkGoalRestoring(b *testing.B) { restoring(b) }

func restoring(t testing.TB) {
	onSite(t, 3, func(x *site) {
		x.scenario("restored", x.restored)
		x.scenario("recovered", x.recovered)
	})
}

// restored makes a backup and restores it on empty machines. Ids that are
// issued in between must not be issued again.
func (x *site) restored(t testing.TB) {
	file := filepath.Join(t.TempDir(), "backup")
	x.Machines[1].Run(t, "jubatus", append([]string{"cluster", "backup", file}, x.Location...)...)
	x.verify(t)
	x.halt(t)
	for _, m := range x.Machines {
		if err := os.RemoveAll(filepath.Join(m.Dir, "jubatus")); err != nil {
			t.Fatal(err)
		}
	}
	x.vote(t, x.boot(x.Machines...), x.Machines...) // in an empty ensemble

	began := time.Now()
	x.Machines[1].Run(t, "jubatus", append([]string{"cluster", "restore", file}, x.Location...)...)
	if code, list, stderr := x.Tool(t, "jubaconfig", "-c", "list"); code != 0 || list == "" {
		t.Errorf("right after the restore, there are no configurations: code %d, %s", code, stderr)
	}
	x.resume(t, began, x.Machines...)
}

// recovered destroys all machines but the first, which continues alone.
func (x *site) recovered(t testing.TB) {
	left, lost := x.Machines[0], slices.Clone(x.Machines[1:])
	x.destroy(t, lost...)
	var destroyed []string
	for _, m := range lost {
		destroyed = append(destroyed, m.IP)
	}
	began := time.Now()
	left.Run(t, "jubatus", append([]string{"cluster", "recover", "--destroyed", strings.Join(destroyed, ",")}, x.Location...)...)
	x.list(left)
	x.resume(t, began, left)
}

// halt kills all processes. What servers have learned is lost.
func (x *site) halt(t testing.TB) {
	t.Helper()
	for _, m := range x.Machines {
		x.load.abandon(m)
	}
	x.load.forget()
	for _, m := range x.Machines {
		m.Kill(t)
	}
}
