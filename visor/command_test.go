package visor

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

// The options of "jubatus up" also apply to the servers of jubactl, and to adopted ones.
func TestOptionsForAllServers(t *testing.T) {
	o := Options{FileMode: 0o600, Log: slog.New(slog.DiscardHandler), Wanted: &wanted.Keeper{Options: []string{"--memory", "1", "--sync", "always"}}}
	start := DefaultStartOptions()
	s := &server{Program: "jubastat", Type: "stat", Name: "old", Options: start.own()}
	if s.Args = o.command(s); !strings.HasSuffix(strings.Join(s.Args, " "), "--memory 1 --sync always") || o.outdated(s) {
		t.Errorf("%q, outdated: %t", s.Args, o.outdated(s))
	}
	if o.Wanted.Options[3] = "second"; !o.outdated(s) {
		t.Error("the server continues with another --sync")
	}
	s.Options.Mixer = "random_mixer" // which refuses --sync, and would lose its model in a restart
	if got := strings.Join(o.command(s), " "); strings.Contains(got, "--sync") || !strings.Contains(got, "--memory") || o.outdated(s) {
		t.Errorf("%s, outdated: %t", got, o.outdated(s))
	}
}
