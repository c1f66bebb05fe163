package model

import (
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/testkit/nettest"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// A machine that was removed is not listed again when its successor at the same address is absent.
func TestRemovedMachineHasNoMember(t *testing.T) {
	s := site{
		certs:  []enroll.Certificate{{Name: "old", Role: cert.Node, Address: "10.0.0.1", Revoked: true}, {Name: "new", Role: cert.Node, Address: "10.0.0.1"}},
		survey: &member.Survey{Ensemble: &member.Ensemble{Members: []member.Member{{Address: "10.0.0.1:2379"}}}},
	}
	if all := s.machines(); len(all) != 1 || all[0].Name != "new" || all[0].Member != "voter" {
		t.Errorf("the machines are %v", all)
	}
	if s.certs = s.certs[:1]; len(s.machines()) != 1 {
		t.Error("a revoked machine that still has its member is not listed")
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
		r, d := &run{ctx: s.ctx, c: s.admin}, wanted.Departure{Host: "127.0.0.2", Gone: true}
		if text, err := r.losses(site{record: record}, "m2", d); err != nil || !strings.Contains(text, "main loses the data") {
			t.Errorf("got %q, %v", text, err)
		}
		successor := []wanted.Machine{{Name: "m9", Agent: "127.0.0.2:9198"}}
		if text, err := r.losses(site{record: record, connected: successor}, "m2", d); err != nil || text != "" {
			t.Errorf("with another machine at the address, got %q, %v", text, err)
		}
	})
}
