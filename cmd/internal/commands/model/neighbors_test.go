package model

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestAbsentMachinesWithOneAddress(t *testing.T) {
	s := site{
		certs:  []issued.Certificate{{Name: "a", Role: cert.Node, Address: "10.0.0.1"}, {Name: "b", Role: cert.Node, Address: "10.0.0.1"}},
		record: wanted.Record{Models: map[string]wanted.Model{"mail": {Machines: map[string]int{"b": 1}}}},
		survey: &ensemble.Survey{Ensemble: &ensemble.Ensemble{Members: []ensemble.Member{{Address: "10.0.0.1:2379"}}}},
	}
	a, b := s.machines()[0], s.machines()[1]
	if a.Member != "unknown" || b.Member != "unknown" {
		t.Errorf("one member is listed as %s and %s", a.Member, b.Member)
	}
	if err := s.checkDistinct(a); err == nil || !strings.Contains(err.Error(), "b is also absent") {
		t.Errorf("beside a machine with a server: %v", err)
	}
	if err := s.checkDistinct(b); err != nil {
		t.Errorf("beside a machine without servers: %v", err)
	}
	s.connected = []wanted.Machine{{Name: "b", Agent: "10.0.0.1:9198", Slot: "10.0.0.1:2379"}}
	if err := s.checkDistinct(a); err != nil || s.machines()[0].Member != "none" {
		t.Errorf("beside a running machine: %v, %v", err, s.machines())
	}
}
