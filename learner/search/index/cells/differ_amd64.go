package cells

import "golang.org/x/sys/cpu"

// differAll is like differAllGo, but avoids the test for the POPCNT instruction that the compiler emits before each use.
func differAll(counts []uint16, halves []half, other *half) {
	if cpu.X86.HasPOPCNT {
		differAllPOPCNT(counts[:len(halves)], halves, other)
	} else {
		differAllGo(counts, halves, other)
	}
}

//go:noescape
func differAllPOPCNT(counts []uint16, halves []half, other *half)
