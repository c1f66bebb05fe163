package history

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
)

// This file brings the versions of a model to the machines of its servers, and removes them from all others.

// replicate makes this machine have the versions of a model that it should.
func (a *Agent) replicate(ctx context.Context, c coord.Coordinator, m Model) error {
	switch {
	case !m.Versions.Keeps():
		return a.Erase(m.Versions.ID)
	case m.Versions.Last == 0 && m.Restored == "": // the model has never had a version
		return nil
	case m.Machines[a.Machine] > 0:
		return a.fetch(ctx, c, m)
	case a.Holds(m.Versions.ID):
		return a.handOver(ctx, c, m.Versions.ID)
	}
	return nil
}

// receive handles methodReplicate.
func (a *Agent) receive(ctx context.Context, c coord.Coordinator, r versions.Request) (bool, error) {
	m, err := read(ctx, c, withID(r.ID))
	if err == nil && m.Machines[a.Machine] == 0 {
		err = errors.New("the machine no longer has a server of the model")
	}
	if err == nil {
		err = a.fetch(ctx, c, m)
	}
	return err == nil, err
}

// fetch copies the versions that this machine lacks and has room for, and deletes those that have expired.
func (a *Agent) fetch(ctx context.Context, c coord.Coordinator, m Model) error {
	id := m.Versions.ID
	h, client := a.history(id), Client{c, a.Network}
	if err := h.replicating.LockContext(ctx); err != nil {
		return err
	}
	defer h.replicating.Unlock()
	found := client.list(ctx, m)
	untraced := a.Store.SetLineage(id, m.Lineage)
	missing, err := a.Store.Arrange(id, m.Versions.Policy, found.all())
	for _, e := range missing {
		err = errors.Join(err, a.Store.Add(id, func(path string) (versions.Entry, error) {
			err := client.Download(ctx, found, e.Version, path)
			if err == nil { // a model that is being deleted must not get a version again
				_, err = read(ctx, c, withID(id))
			}
			return e, err
		}))
	}
	return errors.Join(err, untraced, found.err)
}

// handOverLimit is how long a machine may take to copy the versions of another.
const handOverLimit = 30 * time.Minute

// handOver deletes the versions of a model that has no server here, once all its machines have copied them.
func (a *Agent) handOver(ctx context.Context, c coord.Coordinator, id string) error {
	ctx, cancel := context.WithTimeout(ctx, handOverLimit)
	defer cancel()
	m, err := read(ctx, c, withID(id))
	if err != nil || m.Machines[a.Machine] > 0 {
		return err
	}
	holders := m.holders()
	if len(holders) == 0 || len(holders) < len(m.Machines) {
		return errors.New("one of them is absent")
	}
	for _, other := range holders {
		if _, err := call[bool](ctx, a.Network, other.Agent, methodReplicate, versions.Request{ID: id}); err != nil {
			return fmt.Errorf("the machine %s: %w", other.Name, err)
		}
	}
	// A machine that has asked this one meanwhile relies on its copies, and waits for the lock.
	h := a.history(id)
	if err := h.replicating.LockContext(ctx); err != nil {
		return err
	}
	defer h.replicating.Unlock()
	if now, err := read(ctx, c, withID(id)); err != nil || !maps.Equal(now.Machines, m.Machines) {
		return err // the change of the record triggers another attempt
	}
	return a.Store.Erase(id)
}
