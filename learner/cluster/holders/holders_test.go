package holders

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

func server(port int, machine string) manifest.Server {
	return manifest.Server{Identity: coord.Identity{Host: "h", Port: port}, ID: fmt.Sprint("id", port), Machine: machine, Disk: true}
}

func TestCandidates(t *testing.T) {
	self, diskless := server(2, "b"), server(3, "c")
	diskless.Disk = false

	for name, test := range map[string]struct {
		registered, away manifest.Servers
		want             string
	}{
		"the next address comes first": {manifest.Servers{server(4, "d"), server(1, "a"), self, server(3, "c")}, nil, "[h:3 h:4 h:1]"},
		"the same machine":             {manifest.Servers{server(1, "a"), self, server(3, "b")}, nil, "[h:1]"},
		"no disk":                      {manifest.Servers{server(1, "a"), self, diskless}, nil, "[h:1]"},
		"one without a session":        {manifest.Servers{server(1, "a"), self}, manifest.Servers{server(3, "c")}, "[h:1 h:3]"},
	} {
		m := manifest.Manifest{Roster: map[string]manifest.Member{}}
		for _, s := range append(test.away, test.registered...) {
			m.Roster[s.ID] = s.Member()
		}
		if got := fmt.Sprint(candidates(self, m, test.registered)); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

var errRefused = errors.New("refused")

func TestFirstToSucceed(t *testing.T) {
	const ms, fails, silent = time.Millisecond, -1, time.Hour
	for name, test := range map[string]struct {
		a, b, c time.Duration // until each answers
		want    string
		took    time.Duration
	}{
		"the first is prompt":          {ms, fails, fails, "a", ms},
		"the first fails":              {fails, ms, fails, "b", ms},
		"two are silent":               {silent, silent, ms, "c", 2*headStart + ms},
		"all are slow":                 {500 * ms, 500 * ms, 500 * ms, "a", 500 * ms},
		"the others fail, it is slow":  {500 * ms, fails, fails, "a", 500 * ms},
		"one is silent, and one fails": {silent, fails, ms, "c", headStart + ms},
		"all fail":                     {fails, fails, fails, "", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			delays, began := map[string]time.Duration{"a": test.a, "b": test.b, "c": test.c}, time.Now()
			got, err := firstToSucceed(t.Context(), []string{"a", "b", "c"}, headStart, func(ctx context.Context, addr string) error {
				if delays[addr] == fails {
					return errRefused
				}
				wait.Sleep(ctx, delays[addr])
				return ctx.Err()
			})

			if took := time.Since(began); got != test.want || took != test.took || errors.Is(err, errRefused) != (got == "") {
				t.Errorf("%s: got %q after %v, want %q after %v: %v", name, got, took, test.want, test.took, err)
			}
		})
	}
}
