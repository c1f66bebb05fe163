package cells

// differAllGo sets each count to the number of bits in which one of some halves differs from another half.
func differAllGo(counts []uint16, halves []half, other *half) {
	for i := range halves {
		counts[i] = uint16(differ(&halves[i], other))
	}
}
