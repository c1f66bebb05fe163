package mirroring

import (
	"context"
	"encoding/json"
	"errors"
	"path"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// syncState is the content of an owner's record. A missing record has the zero value.
type syncState struct {
	Mirror    string `json:"mirror,omitempty"`     // the name of the mirror that may be taken over, or ""
	Complete  bool   `json:"complete,omitempty"`   // whether the mirror has all answered labels; a stored record may say no
	TakenOver bool   `json:"taken_over,omitempty"` // whether the holder has decided to take the mirror over
}

// record is the node of one owner in the coordination service. Its methods may be called concurrently.
type record struct {
	coordinator coord.Coordinator
	path        string

	lock    wait.Mutex
	known   bool // whether the next three fields are the result of the last read or write
	exists  bool
	version int64
	content syncState

	// uncertain is set after a write with an unknown outcome, which may still take effect until the node's version changes.
	uncertain bool
}

func recordOf(cluster manifest.Store, owner string) *record {
	return &record{coordinator: cluster.Coordinator, path: coord.ClusterPath(cluster.Type, cluster.Name) + "/mirrors/" + owner}
}

// unchanged is the change that only reads a record.
func unchanged(s syncState) syncState { return s }

// update applies a change, and returns the new content. It trusts what it has last read or written, so a change without
// an effect needs no call.
func (r *record) update(ctx context.Context, change func(syncState) syncState) (syncState, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	if err := r.lock.LockContext(ctx); err != nil {
		return syncState{}, err
	}
	defer r.lock.Unlock()

	for {
		if err := r.readUnlessKnown(ctx); err != nil {
			return syncState{}, err
		}
		next := change(r.content)
		if next == r.content && !r.uncertain {
			return next, nil
		}

		err := r.write(ctx, next)
		conflict := errors.Is(err, coord.ErrChanged) || errors.Is(err, coord.ErrExists) || r.exists && errors.Is(err, coord.ErrNoNode)
		if !conflict {
			r.uncertain = err != nil
			return next, err
		}
	}
}

func (r *record) readUnlessKnown(ctx context.Context) error {
	if r.known {
		return nil
	}
	if !r.coordinator.Session().Valid {
		return coord.ErrNoSession
	}
	node, err := r.coordinator.Get(ctx, r.path)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return err
	}

	r.known, r.exists, r.version = true, err == nil, node.Version
	r.content = syncState{}
	if json.Unmarshal(node.Data, &r.content) != nil {
		r.content = syncState{} // a damaged record names no mirror
	}
	return nil
}

func (r *record) write(ctx context.Context, next syncState) error {
	r.known = false
	if !r.coordinator.Session().Valid {
		return coord.ErrNoSession
	}

	data, _ := json.Marshal(next) // it has only a string and booleans
	if !r.exists {
		if err := coord.CreateDirs(ctx, r.coordinator, path.Dir(r.path)); err != nil {
			return err
		}
		_, err := r.coordinator.Create(ctx, r.path, data, coord.Persistent)
		return err
	}

	version, err := r.coordinator.Replace(ctx, r.path, data, r.version)
	if err == nil {
		r.known, r.version, r.content = true, version, next
	}
	return err
}

// remove deletes a record that names no mirror.
func (r *record) remove(ctx context.Context) error {
	if err := r.lock.LockContext(ctx); err != nil {
		return err
	}
	defer r.lock.Unlock()
	if r.known && !r.exists {
		return nil
	}

	r.known = false
	return r.coordinator.Delete(ctx, r.path)
}
