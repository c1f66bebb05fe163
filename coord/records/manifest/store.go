package manifest

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
)

// Store reads and changes the manifest of one cluster.
type Store struct {
	Coordinator coord.Coordinator
	Type, Name  string
}

// Record is a manifest as it was read.
type Record struct {
	Manifest
	version int64 // the version of the manifest's node, or the constant absent
}

const absent = -1

// Absent reports whether the manifest's node did not exist. An empty node does not count as absent.
func (r Record) Absent() bool { return r.version == absent }

// Path returns the path of the manifest's node.
func (s Store) Path() string { return coord.LowWaterMarkPath(s.Type, s.Name) }

// Read returns the present record. It writes nothing.
func (s Store) Read(ctx context.Context) (Record, error) {
	node, err := s.Coordinator.Get(ctx, s.Path())
	if errors.Is(err, coord.ErrNoNode) {
		node, err = coord.Node{Version: absent}, nil
	}
	if err != nil {
		return Record{}, fmt.Errorf("read the cluster's manifest: %w", err)
	}
	m, err := Parse(node.Data)
	return Record{m, node.Version}, err
}

// Replace stores the next manifest unless the record has changed since it was read; see
// Conflict. Even an equal manifest makes the Replace of every earlier reader fail.
func (s Store) Replace(ctx context.Context, read Record, next Manifest) (r Record, err error) {
	next.Revision = max(next.Revision, read.Revision) + 1
	r.Manifest = next
	if read.version == absent {
		_, err = s.Coordinator.Create(ctx, s.Path(), next.Text(), coord.Persistent)
	} else {
		r.version, err = s.Coordinator.Replace(ctx, s.Path(), next.Text(), read.version)
	}
	if err != nil {
		return Record{}, fmt.Errorf("change the cluster's manifest: %w", err)
	}
	return r, nil
}

// Conflict reports whether Replace has failed because the record has changed. If the service's
// answer was lost, that change may be the caller's own.
func Conflict(err error) bool {
	return errors.Is(err, coord.ErrChanged) || errors.Is(err, coord.ErrUncertain) || errors.Is(err, coord.ErrExists)
}

// Change returns the next manifest, or an error to abort the update. It must be idempotent, because Update may retry it.
type Change func(m Manifest, registered Servers) (Manifest, error)

// Update applies a change to the present manifest, again after each conflict. It writes nothing
// if nothing changes.
func (s Store) Update(ctx context.Context, change Change) (Record, error) {
	for {
		read, err := s.Read(ctx)
		if err != nil {
			return Record{}, err
		}
		if r, err := s.Apply(ctx, read, change); !Conflict(err) {
			return r, err
		}
	}
}

// Apply is one attempt of Update.
func (s Store) Apply(ctx context.Context, read Record, change Change) (Record, error) {
	registered, err := s.Registered(ctx)
	if err != nil {
		return Record{}, err
	}
	next, err := change(read.Manifest, registered)
	if err != nil {
		return Record{}, err
	}
	if bytes.Equal(next.Text(), read.Text()) {
		return read, nil
	}
	return s.Replace(ctx, read, next)
}
