package points

import "golang.org/x/sys/cpu"

// lanes is the number of codes in a register.
const lanes = 16

// dot returns the same result as dotGo.
func dot(a, b []int16) int64 {
	n := len(a) - len(a)%lanes
	if n == 0 || !cpu.X86.HasAVX2 {
		return dotGo(a, b)
	}
	return dotAVX2(a[:n], b[:n]) + dotGo(a[n:], b[n:])
}

// dotAVX2 needs lists of the same length, which is a positive multiple of lanes.
//
//go:noescape
func dotAVX2(a, b []int16) int64
