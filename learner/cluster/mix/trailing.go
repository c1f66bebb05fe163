package mix

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A payload has an array with one diff per mixable, and a server refuses the payload if that array has an unexpected
// length. So what a release adds to the diffs of an engine cannot go into the array. It goes into a separate object
// after the array, [trailingMarker, diff…, supplement…], of which earlier releases ignore what they do not know.

// trailingMixable is a mixable that earlier releases lack. Its diff is sent after the array of diffs, in a separate
// object that those releases ignore. An engine must list its trailing mixables after all others. If a server of an
// earlier release has led a MIX, the result lacks the mixable's diff, and the mixable sends the same changes again in
// the next MIX.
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

func countSupplements(mixables []engine.Mixable) (n int) {
	for _, m := range mixables {
		if _, ok := m.(engine.Supplemented); ok {
			n++
		}
	}
	return n
}

// countTrailingParts returns the number of diffs and supplements that follow the payload's main array.
func countTrailingParts(mixables []engine.Mixable) int {
	return len(mixables) - countLeadingMixables(mixables) + countSupplements(mixables)
}

// appendTrailingHeader appends to b the header of the object that has n diffs and supplements, unless n is 0.
func appendTrailingHeader(b []byte, n int) []byte {
	if n == 0 {
		return b
	}
	return mpack.AppendRaw(mpack.AppendArrayHeader(b, 1+n), trailingMarker)
}

// supplementIn returns the supplement for the mixable at an index, or nil. parts is a result of splitDiffByMixable.
func supplementIn(parts [][]byte, mixables []engine.Mixable, index int) []byte {
	if _, ok := mixables[index].(engine.Supplemented); !ok {
		return nil
	}
	return parts[len(mixables)+countSupplements(mixables[:index])]
}

// splitDiffByMixable splits payload into one diff for each of mixables, followed by their supplements. A supplement or
// the diff of a trailingMixable is nil if payload lacks it, which is the case if payload comes from an earlier release.
func splitDiffByMixable(payload []byte, mixables []engine.Mixable) ([][]byte, error) {
	n, trailing := countLeadingMixables(mixables), countTrailingParts(mixables)
	parts, err := splitMsgpackArray(payload, n, errDiffShape)
	if err != nil || trailing == 0 {
		return parts, err
	}

	parts = append(parts, make([][]byte, trailing)...)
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
