package model

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

type machine struct {
	Name    string   `json:"name"`
	Address string   `json:"address"`
	State   string   `json:"state"`   // running, absent, or what its removal waits for
	Member  string   `json:"member"`  // voter, learner, none or unknown
	Release string   `json:"release"` // empty if it is absent
	Servers int      `json:"servers"` // how many servers it should run
	Models  []string `json:"models"`  // the models of these servers

	agent   string // the agent's address; empty if the machine is absent
	slot    string // the address of its member; empty if it is absent and has no member
	faulty  bool   // whether it is connected, but degraded
	revoked bool
	expired bool // whether its certificate has expired
}

// site is what a cluster records about its machines.
type site struct {
	record    wanted.Record
	connected []wanted.Machine
	certs     []issued.Certificate
	survey    *ensemble.Survey
}

func (r *run) readSite(ctx context.Context) (s site, err error) {
	if s.record, err = wanted.Read(ctx, r.c); err != nil {
		return s, err
	}
	if s.connected, err = wanted.MachinesByHealth(ctx, r.c); err != nil {
		return s, err
	}
	if s.certs, err = issued.List(ctx, r.c); err != nil {
		return s, err
	}
	s.survey = r.survey(ctx)
	return s, nil
}

// machines returns the machines, sorted by address. Those with a revoked certificate are left out once nothing refers to them.
func (s site) machines() []machine {
	byName := map[string]machine{}
	for _, m := range s.record.Models {
		for name := range m.Machines {
			byName[name] = machine{}
		}
	}
	for name, d := range s.record.Leaving {
		byName[name] = machine{Address: d.Host}
	}
	for _, c := range s.certs {
		if c.Role == cert.Node {
			byName[c.Name] = machine{Address: c.Address, revoked: c.Revoked, expired: c.Expired(time.Now())}
		}
	}
	for _, c := range s.connected {
		m := byName[c.Name]
		m.Address, m.Release, m.agent, m.slot = host(c.Agent), c.Release, c.Agent, c.Slot
		m.faulty = c.Degraded
		byName[c.Name] = m
	}
	all := []machine{}
	for name, m := range byName {
		m.Name, m.Models = name, append([]string{}, s.record.Hosts(name)...)
		for _, model := range s.record.Models {
			m.Servers += model.Machines[name]
		}
		m.slot, m.Member = s.member(m)
		_, leaves := s.record.Leaving[name]
		switch {
		case leaves:
			what, _ := diagnosis.Departure(s.record, name, s.connected)
			m.State = "being removed: " + what
		case m.revoked && len(m.Models) == 0 && (m.Member == "none" || s.certificate(m.Address, false) != nil): // the member is its successor's
			continue
		case m.revoked:
			m.State = "revoked"
		case m.agent == "":
			m.State = "absent"
		default:
			m.State = "running"
		}
		all = append(all, m)
	}
	for i, m := range all {
		absent := slices.DeleteFunc(neighbors(all, m), func(other machine) bool { return other.agent != "" })
		if m.agent == "" && m.slot != "" && len(absent) >= s.unclaimed(m.Address) { // the member may belong to an absent neighbor
			all[i].Member = "unknown"
		}
	}
	slices.SortFunc(all, func(a, b machine) int { return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.Name, b.Name)) })
	return all
}

// certificate returns a revoked or an unrevoked certificate of the machine with the given name or address, or nil.
func (s site) certificate(machine string, revoked bool) *issued.Certificate {
	for _, c := range s.certs {
		if c.Role == cert.Node && c.Revoked == revoked && machine != "" && (c.Name == machine || c.Address == machine) {
			return &c
		}
	}
	return nil
}

// member returns a machine's slot and its role there. If the machine does not name its slot, that is the
// one on its host which no other machine names.
func (s site) member(m machine) (slot, role string) {
	if s.survey.Ensemble == nil {
		return m.slot, "unknown"
	}
	for _, x := range s.survey.Ensemble.Members {
		addr, _, _ := strings.Cut(x.Address, "/")
		named := slices.ContainsFunc(s.connected, func(c wanted.Machine) bool { return c.Slot == x.Address })
		switch {
		case x.Address != m.slot && (m.slot != "" || named || host(addr) != m.Address):
		case x.Learner:
			return x.Address, "learner"
		default:
			return x.Address, "voter"
		}
	}
	return m.slot, "none"
}

// slotAt returns the wanted slot with an address or a host, or "".
func (s site) slotAt(address string) string {
	if s.survey.Ensemble == nil || address == "" {
		return ""
	}
	for _, slot := range s.survey.Ensemble.Wanted {
		if addr, _, _ := strings.Cut(slot, "/"); slot == address || host(addr) == address {
			return slot
		}
	}
	return ""
}

func host(addr string) string {
	h, _, _ := net.SplitHostPort(addr) // an invalid address gives "", which matches no machine
	return h
}

func (r *run) listMachines(o *listOptions) error {
	s, err := r.readSite(r.ctx)
	if err != nil {
		return err
	}
	if o.format.JSON() {
		return json.NewEncoder(r.cli.App.Writer).Encode(s.machines())
	}
	rows := [][]string{{"NAME", "ADDRESS", "RELEASE", "MEMBER", "SERVERS", "STATE"}}
	all := s.machines()
	for _, m := range all {
		if len(neighbors(all, m)) > 0 {
			m.Address = cmp.Or(m.agent, m.Address)
		}
		rows = append(rows, []string{m.Name, cmp.Or(m.Address, "-"), cmp.Or(m.Release, "-"), m.Member, strconv.Itoa(m.Servers), m.State})
	}
	return display.Table(r.cli.App.Writer, rows)
}
