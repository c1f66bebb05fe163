package model

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// A machine that was removed is not listed again when its successor at the same address is absent.
func TestRemovedMachineHasNoMember(t *testing.T) {
	s := site{
		certs:  []issued.Certificate{{Name: "old", Role: cert.Node, Address: "10.0.0.1", Revoked: true}, {Name: "new", Role: cert.Node, Address: "10.0.0.1"}},
		survey: &ensemble.Survey{Ensemble: &ensemble.Ensemble{Members: []ensemble.Member{{Address: "10.0.0.1:2379"}}}},
	}
	if all := s.machines(); len(all) != 1 || all[0].Name != "new" || all[0].Member != "voter" {
		t.Errorf("the machines are %v", all)
	}
	s.certs = s.certs[:1]
	if len(s.machines()) != 1 {
		t.Error("a revoked machine that still has its member is not listed")
	}
}

func TestExpiredMachineIsListedAndRevoked(t *testing.T) {
	ctx := t.Context()
	c := coordtest.NewFake().Open()
	defer c.Close()
	if err := coord.CreateDirs(ctx, c, coord.Root, coord.Root+"/access", cert.CertificatesPath); err != nil {
		t.Fatal(err)
	}
	entry := `{"role": "node", "address": "10.0.0.1", "expires": "2001-01-01T00:00:00Z"}`
	if _, err := c.Create(ctx, cert.CertificatesPath+"/old", []byte(entry), coord.Persistent); err != nil {
		t.Fatal(err)
	}
	r := &run{c: c, survey: func(context.Context) *ensemble.Survey { return &ensemble.Survey{Ensemble: &ensemble.Ensemble{}} }}
	list := func() []machine {
		s, err := r.readSite(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return s.machines()
	}

	if all := list(); len(all) != 1 || all[0].Address != "10.0.0.1" || all[0].State != "absent" {
		t.Errorf("the machines are %v", all)
	}
	if err := (fleet.Ensemble{}).Revoke(ctx, c, "old"); err != nil {
		t.Fatal(err)
	}
	if all := list(); len(all) > 0 {
		t.Errorf("after the removal, the machines are %v", all)
	}
}

func TestShortHostNames(t *testing.T) {
	var s site
	for i, address := range []string{"pod-0.nodes.svc", "pod-0.nodes.svc", "db.east", "db.west", "10.0.0.1", "m0.east"} {
		s.certs = append(s.certs, issued.Certificate{Name: fmt.Sprint("m", i), Role: cert.Node, Address: address})
	}
	for text, want := range map[string]string{"pod-0": "pod-0.nodes.svc", "pod": "pod", "db": "db", "10": "10", "m0": "m0", "": ""} {
		if got := s.expand(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

// refusing is a coordinator whose members refuse the certificate after one reading.
type refusing struct {
	coord.Coordinator
	refusal error
	read    bool
}

func (c *refusing) Get(ctx context.Context, path string) (coord.Node, error) {
	if c.read {
		return coord.Node{}, c.refusal
	}
	c.read = true
	return c.Coordinator.Get(ctx, path)
}

// The command on the leaving machine ends when that loses its access, even if it has missed the step before.
func TestMachineRemovesItself(t *testing.T) {
	for _, tt := range []struct {
		name, refusal, revoked string
		drained                bool
		want                   string
	}{
		{"members refuse it", "remote error: tls: bad certificate", "", true, "<nil>"},
		{"its agent knows", "broken pipe", "m2", true, "<nil>"},
		{"it may still have data", "broken pipe", "m2", false, "this machine has lost its access"},
		{"it is only cut off", "broken pipe", "", true, "the machine m2 is not removed yet"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, certs := coordtest.NewFake().Open(), certtest.New(t).Node(t, "m2")
			defer c.Close()
			err := errors.Join(os.WriteFile(filepath.Join(certs.Dir(), cert.RevokedFile), []byte(tt.revoked), 0o600),
				wanted.Update(t.Context(), c, func(r *wanted.Record) error {
					r.Leaving["m2"] = wanted.Departure{Drained: tt.drained}
					return nil
				}))
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute) // until the folder is read again
			r := &run{
				ctx: t.Context(), cli: cli.NewContext(&cli.App{}, flag.NewFlagSet("", flag.PanicOnError), nil),
				c: &refusing{Coordinator: c, refusal: errors.New(tt.refusal)}, network: fleet.Network{Certs: certs},
			}
			if err := (&removal{run: r, machine: machine{Name: "m2"}}).awaitRemoval(); !strings.HasPrefix(fmt.Sprint(err), tt.want) {
				t.Errorf("%s: %v", tt.name, err)
			}
		})
	}
}

// A removal that is cancelled after stat has got another server leaves the wanted servers with all values.
func TestRemovalIsCancelledAndRepeated(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s := newSchedule(t, 0)
		servers := func() map[string]int {
			r, err := wanted.Read(s.ctx, s.admin)
			s.check(err)
			return r.Models["main"].Machines
		}
		s.check(wanted.Update(s.ctx, s.admin, func(r *wanted.Record) error { // as the planner does for a machine that is leaving
			r.Models["main"].Machines["m4"]++
			return nil
		}))
		time.Sleep(5 * time.Second)
		s.settle()
		s.count("main", saved, nil)
		if got := servers(); len(got) != 2 {
			t.Errorf("the servers are on %v", got)
		}
		s.check(s.command(s.ctx, "machine", "remove", "--yes", "m2"))
		s.check(s.command(s.ctx, "machine", "remove", "--yes", "127.0.0.2"))
		if err := s.command(s.ctx, "machine", "remove", "--cancel", "m2"); err == nil {
			t.Error("it can be cancelled afterwards")
		}
	})
}

// The servers of a machine that is gone count as lost while they still have sessions.
func TestLossesOfRegisteredServers(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s := newSchedule(t, 0)
		record, err := wanted.Read(s.ctx, s.admin)
		s.check(err)
		r := &removal{
			run: &run{ctx: s.ctx, c: s.admin}, site: site{record: record},
			machine: machine{Name: "m2"}, departure: wanted.Departure{Host: "127.0.0.2", Gone: true},
		}
		if text, err := r.losses(); err != nil || !strings.Contains(text, "main loses the data") {
			t.Errorf("got %q, %v", text, err)
		}
		successor := []wanted.Machine{{Name: "m9", Agent: "127.0.0.2:9198"}}
		r.site.connected = successor
		if text, err := r.losses(); err != nil || text != "" {
			t.Errorf("with another machine at the address, got %q, %v", text, err)
		}
	})
}

// A machine stays while its disk has a stopped model that no agent would move.
func TestRemovalKeepsStoppedModels(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		s := newSchedule(t, 1)
		s.check(coord.Prepare(s.ctx, s.admin, "weight", "w"))
		s.check(coord.CreateDirs(s.ctx, s.admin, coord.ConfigPath("weight", "w")))
		keepOn := func(hosts ...string) {
			m := manifest.Manifest{Cluster: "c", Roster: map[string]manifest.Member{}}
			for i, host := range hosts {
				m.Roster[fmt.Sprint("S", i)] = manifest.Member{Address: host + ":9199", Disk: true}
			}
			_, err := manifest.Store{Coordinator: s.admin, Type: "weight", Name: "w"}.Update(s.ctx,
				func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error) { return m, nil })
			s.check(err)
		}
		refuses := func(text string, args ...string) {
			t.Helper()
			if err := s.command(s.ctx, append([]string{"machine", "remove", "--yes"}, args...)...); !strings.Contains(fmt.Sprint(err), text) {
				t.Errorf("%v: %v, want an error with %q", args, err, text)
			}
		}
		keepOn("127.0.0.4")
		refuses("jubatus cluster forget weight/w S0", "m4")
		s.hosts[2].stop()
		time.Sleep(time.Second)
		refuses("the only copy of weight/w", "--gone", "m4")
		keepOn("127.0.0.4", "127.0.0.3")
		s.check(s.command(s.ctx, "machine", "remove", "--yes", "--gone", "m4"))
		s.check(s.command(s.ctx, "machine", "remove", "--yes", "m2"))
	})
}

// The member that a machine has left at its earlier address is found, although no machine has it.
func TestSlotWithoutMachine(t *testing.T) {
	s := site{survey: &ensemble.Survey{Ensemble: &ensemble.Ensemble{Wanted: []string{"10.0.0.1:2379"}}}}
	for address, want := range map[string]string{"10.0.0.1": "10.0.0.1:2379", "10.0.0.1:2379": "10.0.0.1:2379", "10.0.0.2": "", "": ""} {
		if got := s.slotAt(address); got != want {
			t.Errorf("%q: got %q, want %q", address, got, want)
		}
	}
}
