package mix

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Nodes refuse a payload whose array has another number of diffs than they expect. So the diffs of mixables that an engine has
// gained since a release are in a later object, [trailingMarker, diff…], which that release ignores.

// trailingMixable is a mixable that earlier releases lack. Its diff is sent in a separate object after the array of
// diffs, which they ignore. It must follow all other mixables of its engine. If a result lacks its diff, because an
// earlier release has led the MIX, it sends the same changes again in the next one.
type trailingMixable interface {
	engine.Requeuer
	Trailing()
}

// trailingMarker is the first element of the object with the diffs that earlier releases ignore.
const trailingMarker = "jubatus diffs"

// countLeadingMixables returns how many of mixables precede the first trailingMixable. Only their diffs are in the
// payload's main array, which earlier releases can read, too.
func countLeadingMixables(mixables []engine.Mixable) int {
	for i, m := range mixables {
		if _, ok := m.(trailingMixable); ok {
			return i
		}
	}
	return len(mixables)
}

// appendTrailingHeader appends to b the header of the object that has the diffs of n trailingMixables.
func appendTrailingHeader(b []byte, n int) []byte {
	return mpack.AppendRaw(mpack.AppendArrayHeader(b, 1+n), trailingMarker)
}

// splitDiffs splits payload into one diff for each of mixables. The diff of a trailingMixable is nil if payload lacks
// it, as that of an earlier release does.
func splitDiffs(payload []byte, mixables []engine.Mixable) ([][]byte, error) {
	n := countLeadingMixables(mixables)
	parts, err := splitArray(payload, n, errDiffShape)
	if err != nil || n == len(mixables) {
		return parts, err
	}

	parts = append(parts, make([][]byte, len(mixables)-n)...)
	for r := mpack.NewReader(payload); r.Len() > 0; {
		d := mpack.Decode(new(r))
		if size := d.Array(); size > 0 && string(d.Raw()) == trailingMarker {
			for i := range min(size-1, len(parts)-n) {
				parts[n+i] = mpack.Read(d, (*mpack.Reader).Object)
			}
			return parts, d.Err()
		}
		if err := r.Skip(); err != nil {
			return nil, err
		}
	}
	return parts, nil
}
