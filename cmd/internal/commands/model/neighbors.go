package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file distinguishes machines that have the same address. A cluster knows the ports only of those that are connected.

// neighbors returns the other machines with a machine's address.
func neighbors(all []machine, m machine) []machine {
	return slices.DeleteFunc(slices.Clone(all), func(other machine) bool { return other.Name == m.Name || other.Address != m.Address })
}

// unclaimed returns the number of members at an address that belong to no connected machine.
func (s site) unclaimed(address string) (n int) {
	if s.survey.Ensemble == nil {
		return 0
	}
	for _, x := range s.survey.Ensemble.Members {
		addr, _, _ := strings.Cut(x.Address, "/")
		if host(addr) == address && !slices.ContainsFunc(s.connected, func(c wanted.Machine) bool { return c.Slot == x.Address }) {
			n++
		}
	}
	return n
}

// checkDistinct returns an error if giving up a machine could also give up the data or the member of another one.
func (s site) checkDistinct(m machine) error {
	for _, other := range neighbors(s.machines(), m) {
		if other.agent == "" && !other.revoked && (len(other.Models) > 0 || s.unclaimed(m.Address) > 1) {
			return fmt.Errorf("the machine %s is also absent at %s, and what it has could be given up too: start it first. "+
				"If it will never return either: jubatus cert remove %s", other.Name, m.Address, shell.Quote(other.Name))
		}
	}
	return nil
}

// checkUnregistered returns an error if a server is still registered for an absent machine with running neighbors.
// A removal would take that server for a neighbor's.
func (r *removal) checkUnregistered() error {
	s, m := r.site, r.machine
	running := slices.DeleteFunc(neighbors(s.machines(), m), func(other machine) bool { return other.agent == "" })
	if len(running) == 0 {
		return nil
	}
	theirs := map[int]bool{}
	for _, other := range running {
		children, err := r.children(other)
		if err != nil {
			return fmt.Errorf("the machine %s has the same address, and does not answer: %w", other.Name, err)
		}
		for _, c := range children {
			theirs[c.Port] = true
		}
	}
	for _, name := range s.record.Uses(m.Name) {
		registered, err := manifest.Store{Coordinator: r.c, Type: s.record.Models[name].Type, Name: name}.Registered(r.ctx)
		if err != nil {
			return err
		}
		for _, server := range registered {
			if id := server.Identity; id.Host == m.Address && !theirs[id.Port] {
				return fmt.Errorf("the server %s of the machine %s still runs: start jubatus up there, or end it with jubatus stop", id.Addr(), m.Name)
			}
		}
	}
	return nil
}
