package stat

import "slices"

// peaks are the entries of a key that are its maximum or will be once the
// entries before them have left the window: each is at least as large as all
// that follow it. With them, finding the extremes of a sliding window takes
// constant time (Lemire, "Streaming maximum-minimum filter using no more than
// three comparisons per element", Nordic Journal of Computing 13, 2006). For
// the minimum, signs are inverted.
type peaks struct {
	at    []uint64 // the sequence numbers of window entries, ascending
	first int      // index in at of the oldest entry that is still in the window
}

// raise appends an entry, with sign -1 for the minimum. NaN is never a peak.
func (w *window) raise(p *peaks, at uint64, sign float64) {
	value := sign * w.at(at).value
	if value != value {
		return
	}
	n := len(p.at)
	for n > p.first && sign*w.at(p.at[n-1]).value < value {
		n--
	}
	p.at = p.at[:n]
	if p.first > 0 && 2*p.first >= n {
		p.at = slices.Delete(p.at, 0, p.first)
		p.first = 0
	}
	p.at = append(p.at, at)
}

// expire removes the oldest entry, which has left the window.
func (p *peaks) expire(at uint64) {
	if p.first < len(p.at) && p.at[p.first] == at {
		p.first++
	}
}

// emptied returns p without entries. It keeps the memory unless it is large.
func (p *peaks) emptied() peaks {
	if cap(p.at) > 64 {
		return peaks{}
	}
	return peaks{at: p.at[:0]}
}
