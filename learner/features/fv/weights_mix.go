package fv

import (
	"fmt"
	"maps"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

var (
	_ engine.Mixable  = (*WeightManager)(nil)
	_ engine.Requeuer = (*WeightManager)(nil)
)

// Diff appends what was counted since the last MIX, [table, [version]], and
// marks it as sent.
func (w *WeightManager) Diff(b []byte) []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	b = mpack.AppendArrayHeader(b, 2)
	b = w.appendDiff(b)
	b = appendVersion(b, w.version)

	w.documents.sent, w.documents.own = w.documents.diff(), 0
	w.user.sent, w.user.own = w.userDiff(), nil
	w.features.send()
	w.groups.send()
	w.lengths.send()
	return b
}

// Put adds a folded diff to the common counts if the versions match, and drops
// the sent counts. Later counts stay in the diff.
func (w *WeightManager) Put(r *mpack.Reader) (ok bool, err error) {
	mixed, err := readDiff(r)
	if err != nil {
		return false, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if mixed.version != w.version {
		return false, nil
	}
	w.version++
	w.documents.sent = 0
	w.user.sent = nil
	w.features.dropSent()
	w.groups.dropSent()
	w.lengths.dropSent()
	mixed.addTo(w, (*counters).addCommon)
	w.documents.common += mixed.documents.own
	if w.user.common == nil {
		w.user.common = map[string]float64{}
	}
	maps.Copy(w.user.common, mixed.user.own)
	return true, nil
}

// Requeue marks the diff as not sent, so that the next Put leaves all of it for
// the next MIX.
func (w *WeightManager) Requeue() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.documents.own, w.documents.sent = w.documents.diff(), 0
	w.user.own, w.user.sent = w.userDiff(), nil
	w.features.requeue()
	w.groups.requeue()
	w.lengths.requeue()
}

// readDiff reads a diff as the own counts of an otherwise empty manager.
func readDiff(r *mpack.Reader) (*WeightManager, error) {
	var m WeightManager
	d := mpack.Decode(r)
	d.Fields(m.readDiff, m.readVersion)
	if err := d.Err(); err != nil {
		return nil, fmt.Errorf("weight manager diff: %w", err)
	}
	return &m, nil
}

// addTo adds the diff to counts of another manager.
func (w *WeightManager) addTo(to *WeightManager, add func(t *counters, id uint32, x float64)) {
	w.features.addTo(&to.features, add)
	w.groups.addTo(&to.groups, add)
	w.lengths.addTo(&to.lengths, add)
}

// NewFold returns an empty accumulator of diffs.
func (w *WeightManager) NewFold() engine.Fold { return &weightFold{} }

// weightFold sums the diffs of the newest version that it has received.
type weightFold struct{ sum *WeightManager }

func (f *weightFold) Add(diff *mpack.Reader) error {
	d, err := readDiff(diff)
	if err != nil {
		return err
	}
	switch {
	case f.sum == nil || d.version > f.sum.version:
		f.sum = d
	case d.version == f.sum.version:
		d.addTo(f.sum, (*counters).add)
		f.sum.documents.own += d.documents.own
		if f.sum.user.own == nil {
			f.sum.user.own = d.user.own
		} else {
			maps.Copy(f.sum.user.own, d.user.own)
		}
	}
	return nil
}

func (f *weightFold) Append(b []byte) []byte {
	sum := f.sum
	if sum == nil {
		sum = &WeightManager{}
	}
	b = mpack.AppendArrayHeader(b, 2)
	b = sum.appendDiff(b)
	return appendVersion(b, sum.version)
}
