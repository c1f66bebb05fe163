package cells

// lanes is the number of halves that the kernel takes in one step.
const lanes = 4

// differAll is like differAllGo, but avoids moving each word to a vector register and back to count its bits.
func differAll(counts []uint16, halves []half, other *half) {
	n := len(halves) - len(halves)%lanes
	if n > 0 {
		differAllNEON(counts[:n], halves[:n], other)
	}
	differAllGo(counts[n:], halves[n:], other)
}

// differAllNEON needs lists of the same length, which is a positive multiple of lanes.
//
//go:noescape
func differAllNEON(counts []uint16, halves []half, other *half)
