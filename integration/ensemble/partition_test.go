package ensemble

import (
	"regexp"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The machine that leads the ensemble is disconnected, and later killed. The
// others continue to work, the machine recovers and catches up, and there are
// never two masters of a MIX.
func TestThreeMachines(t *testing.T) {
	need.CI(t)
	t.Parallel()
	threeMachines(t)
}

func BenchmarkGoalThreeMachines(b *testing.B) { threeMachines(b) }

func threeMachines(t testing.TB) {
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartTrio(t)
	all := []int{0, 1, 2}
	x.Works(t, all)
	x.Mixes(t, 3, all)

	lost := x.Leader(t)
	rest := x.Others(lost)
	t.Logf("disconnecting %s", x.Machines[lost].IP)
	x.Cut(t, lost)
	x.Works(t, rest)
	x.Mixes(t, 2, rest)
	cutOff := strings.Count(x.Server(lost).Out.String(), "mixed with")
	x.Mixes(t, 2, rest)
	if n := strings.Count(x.Server(lost).Out.String(), "mixed with"); n != cutOff {
		t.Error("the disconnected machine mixes")
	}
	x.Mend(t, lost)
	x.Mixes(t, 3, all)
	x.Agree(t)
	x.Works(t, all)

	lost = x.Leader(t)
	rest = x.Others(lost)
	t.Logf("killing %s", x.Machines[lost].IP)
	x.Machines[lost].Kill(t)
	x.Works(t, rest)
	x.Mixes(t, 2, rest)
	x.Boot(t, lost)
	x.Active(t, lost)
	x.Mixes(t, 3, all)
	x.Agree(t)
	x.Works(t, all)
	checkOneMaster(t, x)
}

// logTime begins every log line.
var logTime = regexp.MustCompile(`(?m)^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}) .*?(got ZooKeeper lock, starting mix|\.\.\.\. mix done)`)

// checkOneMaster checks in all logs that no two rounds of MIX have overlapped.
func checkOneMaster(t testing.TB, x *harness.Trio) {
	t.Helper()
	type round struct {
		who        string
		begin, end time.Time
	}
	var rounds []round
	for i, processes := range x.Servers {
		for _, p := range processes {
			open := false
			for _, line := range logTime.FindAllStringSubmatch(p.Out.String(), -1) {
				at, err := time.Parse("2006-01-02 15:04:05.000", strings.Replace(line[1], ",", ".", 1))
				if err != nil {
					t.Fatal(err)
				}
				begins := strings.HasPrefix(line[2], "got")
				if begins == open {
					t.Fatalf("%s: %q out of order", x.Machines[i].IP, line[0])
				}
				open = begins
				if begins {
					rounds = append(rounds, round{who: x.Machines[i].IP, begin: at, end: at})
				} else {
					rounds[len(rounds)-1].end = at
				}
			}
		}
	}
	sort.Slice(rounds, func(i, j int) bool { return rounds[i].begin.Before(rounds[j].begin) })
	for i := 1; i < len(rounds); i++ {
		if a, b := rounds[i-1], rounds[i]; a.who != b.who && a.end.After(b.begin) {
			t.Errorf("%s mixes from %s to %s and %s from %s", a.who, a.begin.Format("05.000"), a.end.Format("05.000"), b.who, b.begin.Format("05.000"))
		}
	}
	t.Logf("%d rounds", len(rounds))
}
