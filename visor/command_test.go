package visor

import (
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// The options of "jubatus up" also apply to the servers of jubactl, and to adopted ones.
func TestOptionsForAllServers(t *testing.T) {
	o := Options{FileMode: 0o600, Log: slog.New(slog.DiscardHandler), Wanted: &wanted.Reconciler{Options: []string{"--memory", "1", "--sync", "always"}}}
	start := DefaultStartOptions()
	s := &serverSpec{Program: "jubastat", Type: "stat", Name: "old", Options: start.toStoredOptions()}
	if s.Args = o.commandLine(s); !strings.HasSuffix(strings.Join(s.Args, " "), "--memory 1 --sync always") || o.shouldRestartForNewOptions(s) {
		t.Errorf("%q, outdated: %t", s.Args, o.shouldRestartForNewOptions(s))
	}
	o.Wanted.Options[3] = "second"
	if !o.shouldRestartForNewOptions(s) {
		t.Error("the server continues with another --sync")
	}
	s.Options.Mixer = "random_mixer" // which refuses --sync, and would lose its model in a restart
	if got := strings.Join(o.commandLine(s), " "); strings.Contains(got, "--sync") || !strings.Contains(got, "--memory") || o.shouldRestartForNewOptions(s) {
		t.Errorf("%s, outdated: %t", got, o.shouldRestartForNewOptions(s))
	}
}

type savesInRoot struct{ wanted.Saves }

func (savesInRoot) Dir(_, _ string) string { return "/" }

// The servers of "jubatus model" get their threads at each start. Those of jubactl keep the number of its command line.
func TestThreadsOfServers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	o := Options{FileMode: 0o600, Wanted: &wanted.Reconciler{Saves: savesInRoot{}}}
	start := DefaultStartOptions()

	for processors, want := range map[int]int{1: 2, 2: 2, 3: 3, 16: 16} {
		runtime.GOMAXPROCS(processors)
		for isWanted, want := range map[bool]int{true: want, false: start.Threads} {
			s := &serverSpec{Program: "jubastat", Type: "stat", Name: "m", Options: start.toStoredOptions(), Wanted: isWanted}
			if got := strings.Join(o.commandLine(s), " "); !strings.Contains(got, fmt.Sprintf(" -c %d ", want)) {
				t.Errorf("%d processors, wanted: %t: %s", processors, isWanted, got)
			}
		}
	}
}
