package visor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
)

// resumeLimit is how long a server that is not active keeps its agent from being ready. After that, one
// model must not keep a load balancer away from the others.
const resumeLimit = 5 * time.Minute

// readiness returns why clients should call another machine, and a rolling restart should wait for this one.
// Any goroutine may call it.
func (a *Agent) readiness() error {
	if err := a.resuming(); err != nil || a.Wanted == nil || a.Wanted.Gateway == nil {
		return err
	}
	return a.Wanted.Gateway.Ready()
}

// resuming returns an error until the agent is connected and, with Options.Resume, its servers have all been
// active once. Those of challengers answer no clients, and do not count.
func (a *Agent) resuming() error {
	if err := a.connected(); err != nil || !a.Resume || a.resumed.Load() {
		return err
	}
	ctx, cancel := context.WithTimeout(a.watch, listLimit)
	defer cancel()
	var starting []server
	var held bool
	view, names := a.view.Load(), a.Wanted.Names()
	if view == nil || !a.do(ctx, func() {
		held = a.plan.held
		for _, c := range a.plan.children {
			if c.State != Failed && c.State != Stopping && !names.Challenges(c.server.Type, c.server.Name) && time.Since(a.created) < resumeLimit {
				starting = append(starting, c.server)
			}
		}
	}) {
		return errors.New("the agent is starting")
	}
	if held {
		return errors.New("the other machines do not reach this one by its host name yet")
	}
	for _, s := range starting {
		actives, err := view.Nodes(ctx, coord.ActivesPath(s.Type, s.Name))
		if err != nil || !slices.Contains(actives, coord.Identity{Host: s.Host, Port: s.Port}) {
			return fmt.Errorf("the server at port %d is not active yet", s.Port)
		}
	}
	a.resumed.Store(true)
	return nil
}
