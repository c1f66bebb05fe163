package cells

// differAllGo sets counts[i] to the number of bits in which halves[i] differs from other.
func differAllGo(counts []uint16, halves []half, other *half) {
	for i := range halves {
		counts[i] = uint16(differ(&halves[i], other))
	}
}
