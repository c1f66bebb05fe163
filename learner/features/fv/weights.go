package fv

import (
	"bytes"
	"maps"
	"strconv"
	"sync"
)

// WeightManager counts the documents that contain each feature, and the lengths
// of documents, for idf and BM25 weights. Counts since the last MIX (the diff)
// are separate from those that all servers share (the common ones). It is safe
// for concurrent use.
type WeightManager struct {
	mu      sync.RWMutex
	version uint64

	documents docCounter
	features  counters // documents that contain the feature
	groups    counters // documents that contain the group
	lengths   counters // total length of the group in these documents

	user struct{ own, sent, common map[string]float64 }

	occurrences bool   // count a feature each time that it occurs in a document
	current     uint32 // the number of the document that is being counted
}

// CountOccurrences sets whether a feature that occurs several times in a document
// counts as often, as in the original, and not once. It must be called before the
// first document.
func (w *WeightManager) CountOccurrences(all bool) { w.occurrences = all }

// docCounter counts documents in the parts that counters have.
type docCounter struct{ own, sent, common uint64 }

func (c *docCounter) diff() uint64  { return c.own + c.sent }
func (c *docCounter) total() uint64 { return c.diff() + c.common }

// Version returns the number of diffs put so far.
func (w *WeightManager) Version() uint64 {
	w.mu.RLock()
	defer w.mu.RUnlock()
	return w.version
}

// ResetVersion sets the version to 0, as for a new epoch.
func (w *WeightManager) ResetVersion() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.version = 0
}

// Clear deletes all counts and keeps the version.
func (w *WeightManager) Clear() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.replace(&WeightManager{version: w.version})
}

func (w *WeightManager) replace(by *WeightManager) {
	w.version, w.documents, w.user = by.version, by.documents, by.user
	w.features, w.groups, w.lengths = by.features, by.groups, by.lengths
}

// averageLength returns the mean length of a document in the group, or 0 if
// unknown.
func (w *WeightManager) averageLength(group []byte, hash uint32) float64 {
	n := w.groups.total(group, hash)
	if n == 0 {
		return 0
	}
	return w.lengths.total(group, hash) / n
}

// userWeight returns the sum of a feature key's weights in all tables.
func (w *WeightManager) userWeight(key []byte) float64 {
	i := bytes.LastIndexByte(key, '#')
	if i < 0 {
		return 0
	}
	x, ok := w.user.own[string(key[:i])]
	if !ok {
		x = w.user.sent[string(key[:i])]
	}
	return x + w.user.common[string(key[:i])]
}

// Status reports the version and the sizes of the tables.
func (w *WeightManager) Status(set func(key, value string)) {
	w.mu.RLock()
	defer w.mu.RUnlock()
	n := func(key string, v uint64) { set(key, strconv.FormatUint(v, 10)) }
	n("weight_manager_version", w.version)
	sizes := func(prefix string, documents uint64, features, groups, lengths, user int) {
		n(prefix+"document_count", documents)
		n(prefix+"num_document_frequencies", uint64(features))
		n(prefix+"num_group_frequencies", uint64(groups))
		n(prefix+"num_group_total_lengths", uint64(lengths))
		n(prefix+"num_weights", uint64(user))
	}
	sizes("diff_", w.documents.diff(), len(w.features.diff), len(w.groups.diff), len(w.lengths.diff), len(w.userDiff()))
	sizes("master_", w.documents.common, w.features.commons, w.groups.commons, w.lengths.commons, len(w.user.common))
}

func (w *WeightManager) userDiff() map[string]float64 {
	if len(w.user.sent) == 0 {
		return w.user.own
	}
	all := maps.Clone(w.user.sent)
	maps.Copy(all, w.user.own)
	return all
}
