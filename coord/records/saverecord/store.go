package saverecord

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// record has the latest save with each id, the oldest first.
type record struct {
	Saves []Save `json:"saves"`
}

// Limits of a record. The files of a save that was dropped from the record load like files that were never recorded.
const (
	maxSaves = 200
	maxBytes = 256 << 10
)

// find returns the save with an id, which has no parts if there is none.
func (r record) find(id string) Save {
	if i := slices.IndexFunc(r.Saves, func(s Save) bool { return s.ID == id }); i >= 0 {
		return r.Saves[i]
	}
	return Save{ID: id}
}

// without returns a copy of the saves that have other ids.
func (r record) without(id string) []Save {
	return slices.DeleteFunc(slices.Clone(r.Saves), func(s Save) bool { return s.ID == id })
}

// with returns the encoded record with latest added, and without the saves that no longer fit. It first drops the saves in which
// all servers took part, because those leave no outdated files.
func (r record) with(latest Save) []byte {
	earlier := r.without(latest.ID)
	for {
		text, _ := json.Marshal(record{append(slices.Clip(earlier), latest)}) // it has only plain values
		if len(earlier) == 0 || len(earlier) < maxSaves && len(text) <= maxBytes {
			return text
		}
		oldest := max(slices.IndexFunc(earlier, Save.hasAllServers), 0)
		earlier = slices.Delete(earlier, oldest, oldest+1)
	}
}

func (s Save) hasAllServers() bool {
	missed := slices.ContainsFunc(s.Parts, func(p Part) bool { return p.Missed })
	return len(s.Parts) >= len(s.Roster) && !missed && len(s.Superseded) == 0
}

// Store reads and changes the record of saves of one cluster.
type Store manifest.Store

// Node is the name of the record's node in the directory of its cluster.
const Node = "saves"

func (s Store) path() string { return coord.ClusterPath(s.Type, s.Name) + "/" + Node }

// absent is the version of a record without a node.
const absent = -1

// read returns the record and the version of its node. A damaged record counts as empty, so that the next save replaces it.
func (s Store) read(ctx context.Context) (r record, version int64, err error) {
	node, err := s.Coordinator.Get(ctx, s.path())
	if errors.Is(err, coord.ErrNoNode) {
		return record{}, absent, nil
	}
	if err != nil {
		return record{}, 0, fmt.Errorf("read the record of saves: %w", err)
	}
	if json.Unmarshal(node.Data, &r) != nil {
		r = record{}
	}
	return r, node.Version, nil
}

// Latest returns the latest save with an id. It has no parts if none is recorded.
func (s Store) Latest(ctx context.Context, id string) (Save, error) {
	r, _, err := s.read(ctx)
	return r.find(id), err
}

// Add records a call of save.
func (s Store) Add(ctx context.Context, id string, c Call) error {
	return s.update(ctx, func(r record) []byte { return r.with(r.find(id).Add(c)) })
}

// Inherit adds the saves of the cluster that has answered for the same model until a promotion. The servers of both clusters
// share a folder, in which the files of all their saves remain.
func (s Store) Inherit(ctx context.Context, predecessor Store) error {
	inherited, _, err := predecessor.read(ctx)
	if err != nil || len(inherited.Saves) == 0 {
		return err
	}

	return s.update(ctx, func(r record) []byte {
		var latest Save
		for _, save := range inherited.Saves {
			latest = save.merge(r.find(save.ID), time.Now())
			r.Saves = append(r.without(save.ID), latest)
		}
		return r.with(latest)
	})
}

// update writes the text that change returns for the present record.
func (s Store) update(ctx context.Context, change func(record) []byte) error {
	for {
		r, version, err := s.read(ctx)
		if err != nil {
			return err
		}

		if version == absent {
			_, err = s.Coordinator.Create(ctx, s.path(), change(r), coord.Persistent)
		} else {
			_, err = s.Coordinator.Replace(ctx, s.path(), change(r), version)
		}
		if !manifest.Conflict(err) {
			return err
		}
	}
}

// nextLimit is how long a save waits for its number.
const nextLimit = time.Second

// Next returns the Call.Number for a new save of all servers. It is 0 if the cluster has no manifest, so that its
// servers may be the original's, or if the coordination service does not answer.
func (s Store) Next(ctx context.Context, id string) uint64 {
	if !s.Coordinator.Session().Valid {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, nextLimit)
	defer cancel()

	if m, err := manifest.Store(s).Read(ctx); err != nil || m.Legacy {
		return 0
	}
	latest, err := s.Latest(ctx, id)
	if err != nil {
		return 0
	}

	// The time only separates saves that begin before either is recorded. Their order does not depend on it.
	return max(latest.Number+1, uint64(max(time.Now().UnixMicro(), 0)))
}
