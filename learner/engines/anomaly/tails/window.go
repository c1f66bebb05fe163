package tails

import "github.com/jubatus/jubatus-go/learner/engine/shared"

// From edition 3 on, the numbers under a key are also summarized in consecutive windows. After a change of their
// unit, a whole window varies far less than the remembered numbers, which would hide anomalies. The key then
// restarts with that window.

const (
	windowSize = 1000
	narrowing  = 4 // the ratio of the deviations that causes a restart
)

// window is a summary of the latest numbers under a key.
type window struct {
	index   float64 // the number of earlier windows
	numbers summary
}

func mergeWindows(a, b window) window {
	switch {
	case a.index > b.index:
		return a
	case a.index < b.index:
		return b
	}
	return window{a.index, mergeSummaries(a.numbers, b.numbers)}
}

func windowOf(p *shared.Parts[profile]) window {
	if p[0].count+p[1].count == 0 { // the common and sent parts are empty, as on a standalone server
		return p[2].window
	}
	return mergeWindows(mergeWindows(p[0].window, p[1].window), p[2].window)
}

// follow adds a number to the window of its key, and reports whether that has restarted the key. remembered
// describes the key's numbers. It changes the last of the parts.
func follow(p *shared.Parts[profile], x float64, remembered bounds) (restarted bool) {
	own, all := &p[2], windowOf(p)
	if all.numbers.n >= windowSize {
		// A window that is constant or has many glitches says nothing about the unit: the numbers may be sparse.
		deviation := all.numbers.bounds().deviation
		reliable := deviation > 0 && all.numbers.glitches <= tolerated
		if restarted = reliable && narrowing*deviation < remembered.deviation; restarted {
			own.restarts, own.numbers, own.odd = own.restarts+1, all.numbers, tail{}
		}
		all = window{index: all.index + 1}
	}
	if own.window.index != all.index {
		own.window = window{index: all.index}
	}
	own.window.numbers.add(x, all.numbers)
	return restarted
}
