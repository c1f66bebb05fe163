package mix

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Nodes refuse a payload whose array has another number of diffs than they expect. So the diffs of mixables that an engine has
// gained since a release are in a later object, [trailingMarker, diff…], which that release ignores.

// trailingMixable is such a mixable. It must follow all others of its engine. If a result lacks its diff, because an earlier release has
// led the MIX, it keeps what it has sent for the next one.
type trailingMixable interface {
	engine.Requeuer
	Trailing()
}

const trailingMarker = "jubatus diffs"

// countLeading returns how many mixables are not trailing.
func countLeading(mixables []engine.Mixable) int {
	for i, m := range mixables {
		if _, ok := m.(trailingMixable); ok {
			return i
		}
	}
	return len(mixables)
}

// appendTrailingHeader begins the object with n trailing diffs.
func appendTrailingHeader(b []byte, n int) []byte {
	return mpack.AppendRaw(mpack.AppendArrayHeader(b, 1+n), trailingMarker)
}

// splitDiffs returns the diff of each mixable in a payload. Trailing ones that it lacks are nil.
func splitDiffs(payload []byte, mixables []engine.Mixable) ([][]byte, error) {
	n := countLeading(mixables)
	parts, err := splitArray(payload, n, errShape)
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
