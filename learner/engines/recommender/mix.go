package recommender

import (
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/recommender/timeline"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The diff of an index is a MessagePack raw (byte string) with a list of rows. The method "items" adds a trailer for
// each server within that raw: [summary, {id: history}]. A server whose model has no timeline sends none.

// message is a decoded diff.
type message struct {
	set, removed []string // the ids of rows
	trailers     []byte   // the rest of the diff, still encoded

	summaries []*timeline.Summary
	histories map[string][]timeline.History
}

// readMessage reads a diff, except for the values of its rows.
func readMessage(diff mpack.Reader) (m message, err error) {
	raw, err := diff.Raw()
	if err != nil {
		return m, err
	}

	r := mpack.NewReader(raw)
	d := mpack.Decode(&r)
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		m.readRow(d)
	}

	m.trailers = r.Rest()
	m.histories = map[string][]timeline.History{}
	for r.Len() > 0 && d.Err() == nil {
		m.readTrailer(d)
	}
	return m, d.Err()
}

// readRow reads [id, version, [value…]]. A removed row has no values.
func (m *message) readRow(d *mpack.Decoder) {
	d.ArrayOf(3)
	id := d.String()
	d.Skip()
	values := d.Array()
	for range values {
		d.Skip()
	}

	if values == 0 {
		m.removed = append(m.removed, id)
	} else {
		m.set = append(m.set, id)
	}
}

func (m *message) readTrailer(d *mpack.Decoder) {
	d.ArrayOf(2)
	m.summaries = append(m.summaries, timeline.ReadSummary(d))
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		id := d.String()
		m.histories[id] = append(m.histories[id], timeline.ReadHistory(d))
	}
}

// sortedSet returns the sorted union of the lists.
func sortedSet(lists ...[]string) []string {
	ids := slices.Concat(lists...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// appendWithTrailers appends a valid diff of an index, extended by trailers.
func appendWithTrailers(b, diff, trailers []byte) []byte {
	r := mpack.NewReader(diff)
	rows := mpack.Decode(&r).Raw()
	b = mpack.AppendRawHeader(b, len(rows)+len(trailers))
	return append(append(b, rows...), trailers...)
}

// Diff implements engine.Mixable.
func (u *users) Diff(b []byte) []byte {
	if !u.timed() {
		return u.Index.Diff(b)
	}

	diff := u.Index.Diff(nil)
	m, _ := readMessage(mpack.NewReader(diff)) //nolint:errcheck // the index has just written it

	ids := sortedSet(m.set, slices.Collect(maps.Keys(u.ahead)))
	trailer := u.timeline.Summary.Append(mpack.AppendArrayHeader(nil, 2))
	trailer = mpack.AppendMapHeader(trailer, len(ids))
	for _, id := range ids {
		trailer = u.timeline.AppendHistory(mpack.AppendRaw(trailer, id), id)
	}
	return appendWithTrailers(b, diff, trailer)
}

// Put implements engine.Mixable.
func (u *users) Put(r *mpack.Reader) (ok bool, err error) {
	m, err := readMessage(*r)
	if err != nil {
		return false, err
	}
	u.agreeOnTimeline(m)
	if !u.timed() {
		return u.Index.Put(r)
	}

	u.received = map[string][]timeline.Rating{}
	defer func() { u.received = nil }()
	ok, err = u.Index.Put(r) // may store some rows even if it fails

	u.timeline.Merge(m.summaries)
	for _, id := range m.removed {
		u.received[id] = u.ratingsAfterMix(id)
		u.timeline.Remove(id) // a user who was cleared and has come back must not keep old counts
	}
	for _, id := range sortedSet(m.set, m.removed, slices.Collect(maps.Keys(m.histories))) {
		u.adopt(id, m.histories[id])
	}
	u.shrink(unlimited)
	return ok, err
}

// ratingsAfterMix returns a user's ratings from the current MIX, or else a copy of the ratings in the timeline.
func (u *users) ratingsAfterMix(id string) []timeline.Rating {
	ratings, replaced := u.received[id]
	if replaced {
		return ratings
	}

	for item, rating := range u.timeline.Values(u.timeline.User([]byte(id))) {
		ratings = append(ratings, timeline.Rating{Item: u.timeline.Name(item), Value: rating})
	}
	return ratings
}

// adopt passes a user's data from a MIX result to the timeline.
func (u *users) adopt(id string, histories []timeline.History) {
	if len(histories) > 0 {
		delete(u.ahead, id)
	}
	if _, stored := u.Find([]byte(id)); !stored {
		return
	}

	superseded := u.timeline.Adopt(id, timeline.RowOf(u.ratingsAfterMix(id)), histories)
	if len(histories) > 0 && !superseded {
		u.ahead[id] = true
	}
}

// NewFold implements engine.Mixable.
func (u *users) NewFold() engine.Fold { return &fold{rows: u.Index.NewFold()} }

// fold concatenates the rows of several servers, and then their trailers.
type fold struct {
	rows     engine.Fold
	trailers []byte
}

// Add implements engine.Fold.
func (f *fold) Add(diff *mpack.Reader) error {
	m, err := readMessage(*diff)
	if err != nil {
		return err
	}
	if err := f.rows.Add(diff); err != nil {
		return err
	}
	f.trailers = append(f.trailers, m.trailers...)
	return nil
}

// Append implements engine.Fold.
func (f *fold) Append(b []byte) []byte { return appendWithTrailers(b, f.rows.Append(nil), f.trailers) }
