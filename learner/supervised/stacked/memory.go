package stacked

import (
	"bytes"
	"fmt"
	"log/slog"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A model stays within a limit by admitting fewer features, and by evicting those of least use. Its size is computed,
// not measured, and each row has the limit of the time when it was learned, so a replay makes the same decisions. In a
// cluster, a server proposes an eviction in its diff, and all servers carry it out when they get the result.

// The watermarks are shares of the memory for features.
const (
	largeMark = 1.0 / 2 // above it, new features are only admitted by chance
	lowMark   = 5.0 / 8 // eviction reduces memory use to this share
	highMark  = 7.0 / 8 // above it, features are evicted

	// A model also counts as large until the next MIX if the other servers together would have to add floodBytes for
	// one server's new features. A flood of rare words or ids would otherwise take most of their time.
	floodBytes = 4 << 20

	admissionOdds = 4 // a large model admits 1/admissionOdds of the occurrences of unknown features
)

// What other parts may need, in bytes.
const (
	reserveBytes = 20 << 20 // the network with its ring, the reservoir, and the rest of the process
	columnBytes  = 4 << 10  // a column, mostly for its frequent values
	shapeBytes   = 12 << 10
	labelBytes   = 512
	outputBytes  = 1024 // a label's weights in the network, and in its copy for MIX
)

// budget keeps a model within its memory limit.
type budget struct {
	// limit is the most bytes that the model may have, or 0 for no limit. A row is learned with its
	// own limit instead, which a journal records.
	limit    uint64
	growth   growth
	evicting bool         // set by the first eviction, so that only that one is logged
	log      *slog.Logger // may be nil
}

// growth is what a server needs to predict the size of its features after the next MIX.
type growth struct {
	peers float64 // the number of other servers in the last MIX
	mixed float64 // the bytes of the features after the last MIX
}

// usable returns the part of a limit that is for columns and features.
func usable(limit uint64) float64 { return float64(limit - min(limit/2, reserveBytes)) }

// historyRoom returns the bytes for the history of ids, where 0 means no limit. As much again is left for spare capacity and for
// copies.
func historyRoom(limit uint64) float64 { return usable(limit) / 6 }

func (t *catalog) bytes() float64 {
	return float64(columnBytes*len(t.columns) + shapeBytes*len(t.numeric))
}

// hasRoom reports whether a key can become a column.
func (t *catalog) hasRoom(key string, limit uint64) bool {
	return len(t.columns) < cell.MaxColumns && len(key) <= maxKey && (limit == 0 || t.bytes() < usable(limit)/2)
}

// fill returns the memory for features, and the share that they take after the next MIX if each peer adds as
// many as this server. As much again is left for spare capacity and for diffs.
func (b *budget) fill(s *state, limit uint64) (room, share float64) {
	if limit == 0 {
		return 0, 0
	}
	room = max(usable(limit)-s.ensemble.catalog.bytes(), usable(limit)/2) / 2
	if !s.past.Empty() {
		room -= historyRoom(limit)
	}
	size := float64(s.ensemble.linear.Bytes())
	return room, (size + b.spread(&s.ensemble)) / room
}

// spread returns the bytes that the features have gained since the last MIX, times the number of peers.
func (b *budget) spread(e *ensemble) float64 {
	return float64(b.growth.peers * max(float64(e.linear.Bytes())-b.growth.mixed, 0))
}

// admission decides which unknown features of a row are added. The zero value admits none.
type admission struct {
	odds uint64 // one in this many features is admitted; 0 means none
	seed uint64
}

// admission returns the admission for the next row.
func (b *budget) admission(s *state, row *rows.Row) admission {
	switch _, share := b.fill(s, row.Limit); {
	case share < largeMark && b.spread(&s.ensemble) < floodBytes:
		return admission{odds: 1}
	case share < 1:
		return admission{admissionOdds, layers.Scramble(row.Print + uint64(s.ensemble.rows()))}
	}
	return admission{} // the model is full until the next MIX evicts features
}

func (a admission) admits(hash uint64) bool {
	if a.odds <= 1 {
		return a.odds == 1
	}
	return layers.Scramble(hash^a.seed)%a.odds == 0
}

// cutoff returns the rank below which features must be evicted, or 0.
func (b *budget) cutoff(s *state, limit uint64) linear.Rank {
	room, share := b.fill(s, limit)
	if share < highMark {
		return 0
	}
	return s.ensemble.linear.Cutoff(int((share-lowMark)*room), 1+int(b.growth.peers))
}

// evict removes the features below a rank, and counts them in their columns. In a cluster, all
// servers do that at the same point, so it is not part of their diffs.
func (b *budget) evict(e *ensemble, cutoff linear.Rank) {
	if cutoff == 0 {
		return
	}

	t := &e.catalog
	e.linear.Evict(cutoff, func(name []byte) {
		e.totals.all[evictedAt]++
		e.totals.common[evictedAt]++
		if c := t.owner(name); c != nil {
			c.tally[lostAt]++
			c.common[lostAt]++
		}
	})

	if !b.evicting && b.log != nil {
		b.log.Warn(fmt.Sprintf("the model has reached its memory limit (--max_model), and drops the features of least use from now on, "+
			"mostly of the column %.100q; get_columns counts them", t.mostLost()))
	}
	b.evicting = true

	// The remaining features have new numbers, so cached numbers are invalid.
	t.stamp = stamps.Add(1)
	for i := range t.columns {
		clear(t.columns[i].features[:])
	}
}

// owner returns the column of a feature's name, or nil. A key may itself contain the characters
// that end it, so the longest known key counts.
func (t *catalog) owner(name []byte) *column {
	for end := bytes.LastIndexAny(name, "$@["); end >= 0; end = bytes.LastIndexAny(name[:end], "$@[") {
		if i, ok := t.numbers[string(name[:end])]; ok {
			return &t.columns[i]
		}
	}
	return nil
}

// skip counts the values of the current row that were not admitted as features.
func (e *ensemble) skip(keys []*rows.Key) {
	e.totals.all[skippedAt] += float64(len(keys))
	for _, key := range keys {
		if key.Array != nil && e.catalog.find(key) == nil {
			key = key.Array
		}
		if c := e.catalog.find(key); c != nil {
			c.tally[lostAt]++
		}
	}
}

// SetLimit sets the bytes that the model may have; 0 means no limit. It must be called before the model is used.
func (m *Model) SetLimit(bytes uint64) { m.budget.limit = bytes }

// Overflow returns an error if the labels, which are never evicted, take too much of the limit.
func (m *Model) Overflow() error {
	e := &m.ensemble
	size := 0
	if e.network != nil {
		size = outputBytes * min(e.network.Outputs(), m.Labels())
	}
	for _, number := range e.labels.order {
		size += labelBytes + 3*len(e.labels.names[number])
	}

	if m.budget.limit == 0 || float64(size) < usable(m.budget.limit)/2 {
		return nil
	}
	return fmt.Errorf("%w: labels must be deleted before it can learn more", outcome.TooManyLabels.With(m.Labels(), m.budget.limit>>20))
}

// status reports the keys of get_status about the limit.
func (b *budget) status(s *state, set func(key, value string)) {
	if _, share := b.fill(s, b.limit); b.limit > 0 {
		set("features_fill", strconv.FormatFloat(share, 'f', 3, 64))
	}
	set("dropped_features", strconv.FormatFloat(s.ensemble.totals.all[evictedAt], 'f', 0, 64))
	set("dropped_values", strconv.FormatFloat(s.ensemble.totals.all[skippedAt], 'f', 0, 64))
	if !s.past.Empty() {
		set("history_bytes", strconv.FormatFloat(s.past.Bytes(), 'f', 0, 64))
		set("dropped_histories", strconv.FormatFloat(s.past.Evicted(), 'f', 0, 64))
	}
	if key := s.ensemble.catalog.mostLost(); key != "" {
		set("dropped_column", key)
	}
}

// mostLost returns the key of the column that has lost the most values and features, or "".
func (t *catalog) mostLost() (worst string) {
	most := 0.0
	for i, key := range t.keys {
		n := t.columns[i].tally[lostAt]
		winsTie := n == most && key < worst // servers have their columns in different orders
		if n > most || winsTie {
			worst, most = key, n
		}
	}
	return worst
}
