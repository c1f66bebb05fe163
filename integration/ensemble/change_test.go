package ensemble

import (
	"slices"
	"strings"
	"testing"
	"time"

	ensemble "github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The ensemble grows from one slot to five and shrinks to three others; then a
// machine is destroyed and another one takes its place.
func TestChangingMembers(t *testing.T) {
	need.System(t)
	changingMembers(t)
}

func BenchmarkGoalChangingMembers(b *testing.B) { changingMembers(b) }

func changingMembers(t testing.TB) {
	onSite(t, 1, func(x *site) {
		x.scenario("one to three", func(t testing.TB) { x.grow(t, 2) })
		x.scenario("three to five", func(t testing.TB) { x.grow(t, 2) })
		x.scenario("five to three", func(t testing.TB) {
			x.cluster(t, "remove", x.Machines[0], x.Machines[3])
			x.vote(t, time.Now(), x.Machines[1], x.Machines[2], x.Machines[4])
			x.verify(t)
		})
		x.scenario("replaced", func(t testing.TB) {
			fresh := x.replace(t, x.Machines[1])
			x.resume(t, time.Now(), x.Machines[1], x.Machines[3], fresh)
		})
	})
}

// replace destroys a machine and gives its slot to a new one.
func (x *site) replace(t testing.TB, old *harness.Machine) (fresh *harness.Machine) {
	t.Helper()
	x.destroy(t, old)
	fresh = x.join(t, 1)[0]
	x.cluster(t, "replace", old, fresh)
	return fresh
}

// grow adds machines, each with a slot.
func (x *site) grow(t testing.TB, n int) {
	t.Helper()
	fresh := x.join(t, n)
	x.serve(t)
	x.cluster(t, "add", fresh...)
	x.vote(t, time.Now(), x.Machines...)
	x.verify(t)
}

// join starts further machines, with a list of all machines. They are only
// clients until the ensemble wants their slots.
func (x *site) join(t testing.TB, n int) (fresh []*harness.Machine) {
	t.Helper()
	for range n {
		fresh = append(fresh, x.Add(x.t))
	}
	x.list(x.Machines...) // for tools, too
	x.boot(fresh...)
	return fresh
}

// cluster changes the ensemble's members by the command line, on a machine with
// a member that stays.
func (x *site) cluster(t testing.TB, change string, machines ...*harness.Machine) {
	t.Helper()
	args := []string{"cluster", change}
	for _, m := range machines {
		args = append(args, m.IP)
	}
	args = append(args, x.Location...)
	i := slices.IndexFunc(x.Machines, func(m *harness.Machine) bool {
		a := ensemble.Ask(t.Context(), nil, []string{m.IP + ":2379"})[m.IP+":2379"]
		return a != nil && a.Member != nil && !slices.Contains(machines, m)
	})
	if i < 0 {
		t.Fatal("no machine can change the ensemble")
	}
	began := time.Now()
	out := x.Machines[i].Run(t, "jubatus", args...)
	t.Logf("%s: %s (%v)", strings.Join(args, " "), strings.TrimSpace(out), time.Since(began).Round(time.Millisecond))
}

// destroy disconnects machines forever, before their processes can close any
// connection.
func (x *site) destroy(t testing.TB, lost ...*harness.Machine) {
	t.Helper()
	x.beginLossy(t)
	for _, m := range lost {
		x.load.disconnect(m)
	}
	for _, m := range lost {
		m.Kill(t)
	}
	x.Machines = slices.DeleteFunc(x.Machines, func(m *harness.Machine) bool { return slices.Contains(lost, m) })
}
