package visor

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/wanted"
)

// reconcilerAdapter adapts an Agent to the interface that its wanted.Reconciler drives. Any goroutine may call its
// methods.
type reconcilerAdapter struct{ *Agent }

// Servers implements wanted.Agent.
func (a reconcilerAdapter) Servers(ctx context.Context) (all []wanted.Server, err error) {
	if !a.runOnEventLoop(ctx, func() {
		for _, c := range a.scheduler.children {
			all = append(all, wanted.Server{
				Type: c.Type, Name: c.Name, ID: c.id(), Wanted: c.Wanted,
				Stopping: c.State == Stopping, Failed: c.State == Failed, Age: time.Since(c.Started),
				Reason: wanted.Reason(c.Error, strings.Join(c.Output, "\n")),
			})
		}
	}) {
		return nil, errAgentStopping
	}
	return all, nil
}

// Do implements wanted.Agent.
func (a reconcilerAdapter) Do(ctx context.Context, s wanted.Step) error {
	err := errAgentStopping
	a.runOnEventLoop(ctx, func() {
		c := a.scheduler.find(s.ID)
		switch {
		case a.closing:
			return
		case s.Verb == wanted.Start:
			o := DefaultStartOptions()
			o.DataDir = a.Wanted.DataDir
			err = a.startServers(serverSpec{Program: "juba" + s.Type, Type: s.Type, Name: s.Name, Wanted: true}, s.Count, &o)
			return
		case c == nil:
			// The server has ended since the step was planned, so there is nothing to stop.
		case s.Verb == wanted.Retire:
			a.Log.Info(c.logName() + " is no longer needed, and leaves its cluster")
			a.executeActions(a.scheduler.stopChildAndLeaveCluster(c, time.Now()))
		default:
			a.Log.Info(c.logName() + " is stopped, because its model is changed or deleted")
			a.executeActions(a.scheduler.stop(func(other *child) bool { return other == c }, time.Now()))
		}
		err = nil
	})
	return err
}

// newManagedModelError returns the error for a call of start or stop for a model that "jubatus model" manages.
func newManagedModelError(name string) error {
	return fmt.Errorf("the servers of %s are started and stopped by \"jubatus model\"", name)
}
