package linear

import "sync/atomic"

// numberings counts the numberings of all indexes, so that a later one is higher, even after a model was replaced.
var numberings atomic.Uint64

// mostReplicated limits the memory of a replica to about 32 MB. The features that come first are the most frequent ones.
const mostReplicated = 1 << 20

// Replica is a copy of the start of an Index, without the names. It lets another goroutine find the numbers of
// features without the model's lock. It may lag: it then lacks the latest features, or has an earlier numbering.
// The zero value is empty.
type Replica struct{ index Index }

// Update carries a replica's position to the index, and the features after that position back to
// the replica. The zero value asks for all features.
type Update struct {
	numbering uint64
	start     int      // how many features of that numbering precede the hashes
	hashes    []uint64 // in the order of their numbers
}

// Numbering identifies the present numbers of the features. Adding a feature does not change it. It is 0 until the
// index fills an Update, and again after it has renumbered its features.
func (x *Index) Numbering() uint64 { return x.numbering }

// Fill sets an update to the features that its replica lacks. It needs exclusive access.
func (m *Models) Fill(u *Update) {
	x := &m.index
	if x.numbering == 0 {
		x.numbering = numberings.Add(1)
	}
	if u.numbering != x.numbering {
		u.numbering = x.numbering
		u.start = 0
	}
	u.hashes = append(u.hashes[:0], x.hashes[u.start:min(x.Len(), mostReplicated)]...)
}

// Index returns the replica's features. They must not be changed, and have no names.
func (r *Replica) Index() *Index { return &r.index }

// Apply adds the features of an update, and then turns the update into a request for the next
// features. Several updates may be on their way at once, and may arrive in any order.
func (r *Replica) Apply(u *Update) {
	x := &r.index
	if u.numbering > x.numbering {
		*x = Index{numbering: u.numbering}
	}

	// The replica already had the features up to the update's start in that numbering, and other updates may have added more
	// since.
	if u.numbering == x.numbering {
		known := min(x.Len()-u.start, len(u.hashes))
		for _, hash := range u.hashes[known:] {
			x.enter(hash)
		}
	}

	*u = Update{numbering: x.numbering, start: x.Len(), hashes: u.hashes[:0]}
}
