package model

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file has the rounds of TestCommandsInterfere in which a machine never returns.

// loseHost sometimes ends a machine whose data others have, too, and returns it.
func (s *schedule) loseHost(hosts []*simHost) *simHost {
	h, loses := hosts[s.random.IntN(len(hosts))], s.random.IntN(4) == 0
	r, err := wanted.Read(s.ctx, s.admin)
	s.check(err)
	for _, m := range r.Models {
		if n := m.Machines[h.name]; n > 1 || n == 1 && (m.Servers == 1 || m.Fixed()) {
			return nil
		}
	}
	if !loses {
		return nil
	}
	s.check(s.save(s.ctx, "main", filepath.Join(s.root, "shared"))) // which makes the servers mix
	fmt.Fprintln(s.log("**"), h.name, "is lost")
	h.stop()
	time.Sleep(time.Second) // its servers acknowledge nothing more
	return h
}

// chooseForLost returns a command that gives up a lost machine or its server.
func (s *schedule) chooseForLost(h *simHost) *action {
	if s.random.IntN(3) > 0 {
		return s.typed(action{removes: h}, "machine", "remove", "--yes", "--gone", h.ip)
	}
	return &action{text: "cluster forget on " + h.name, run: func(ctx context.Context) error {
		_, pair := s.pair()
		store := manifest.Store{Coordinator: slow{s.admin}, Type: s.engine.Type, Name: pair.Current}
		_, err := store.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
			ids, _ := wanted.Departure{Host: h.ip}.Members(m, registered)
			for _, id := range ids {
				m = m.Forget(id)
			}
			return m, nil
		})
		return err
	}}
}

// giveUpLater acts as an operator who removes a lost machine again, because the first command may have been
// interrupted or undone: while other commands wait, and a last time in the function that it returns.
func (s *schedule) giveUpLater(h *simHost) (finish func()) {
	remove := func(ctx context.Context) error { return s.command(ctx, "machine", "remove", "--yes", "--gone", h.ip) }
	ctx, cancel := context.WithCancel(s.ctx)
	var operator sync.WaitGroup
	operator.Go(func() {
		for wait.Sleep(ctx, 20*time.Second) {
			fmt.Fprintln(s.log("**"), "the repeated removal returns", remove(ctx))
		}
	})
	return func() {
		cancel()
		operator.Wait()
		s.check(remove(s.ctx))
	}
}
