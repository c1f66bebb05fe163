package linear

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// triple is an entry of a diff: weight, variance, and an unused third value,
// which is mixed, too.
type triple [3]float64

// finite reports whether neither the weight nor the variance is NaN or infinite.
func (t *triple) finite() bool { return t[0]-t[0] == 0 && t[1]-t[1] == 0 }

// linearDiff is what one or several servers have learned.
type linearDiff struct {
	count    uint64 // the number of servers
	version  uint64
	labels   []string // in the order in which entries first mention them
	features []diffFeature
	entries  []diffEntry
}

// diffFeature is a feature with its entries, which end before the given index and start
// where those of the feature before it end.
type diffFeature struct {
	key []byte // valid as long as the encoded diff
	end int
}

type diffEntry struct {
	label uint32 // index in labels
	value triple
}

// errCount is the error for a diff of 0 servers, which would make weights NaN.
var errCount = errors.New("bad diff_object: a linear diff must count at least one node")

// parseDiff reads and validates a diff in either format.
func parseDiff(r *mpack.Reader) (diff linearDiff, err error) {
	d := mpack.Decode(r)
	if inColumns(*r) {
		diff.readColumns(d)
	} else {
		// Missing elements at the end are empty, except for the count.
		d.Fields(&diff.count, func(d *mpack.Decoder) {
			d.Fields(diff.readEntries, func(d *mpack.Decoder) { d.Fields(&diff.version) })
		})
	}
	if err := d.Err(); err != nil {
		return linearDiff{}, err
	}
	if diff.count == 0 || diff.count > math.MaxInt32 {
		return linearDiff{}, errCount
	}
	return diff, nil
}

// readEntries reads [[feature, [[label, [weight, variance, unused]]…]]…].
func (diff *linearDiff) readEntries(d *mpack.Decoder) {
	numbers := map[string]uint32{}
	for range d.Array() {
		d.ArrayOf(2)
		key := d.Raw()
		for range d.Array() {
			d.ArrayOf(2)
			name := d.Raw()
			value := readTriple(d)
			if d.Err() != nil {
				return
			}
			label, ok := numbers[string(name)]
			if !ok {
				label = uint32(len(diff.labels))
				diff.labels = append(diff.labels, string(name))
				numbers[diff.labels[label]] = label
			}
			diff.entries = append(diff.entries, diffEntry{label, value})
		}
		diff.features = append(diff.features, diffFeature{key, len(diff.entries)})
	}
}

// all yields the features with their entries.
func (diff *linearDiff) all(yield func(key []byte, entries []diffEntry) bool) {
	start := 0
	for _, f := range diff.features {
		if !yield(f.key, diff.entries[start:f.end]) {
			return
		}
		start = f.end
	}
}
