package points

// lanes is the number of codes that the kernel takes in one step.
const lanes = 16

// dot returns the same result as dotGo.
func dot(a, b []int16) int64 {
	n := len(a) - len(a)%lanes
	if n == 0 {
		return dotGo(a, b)
	}
	return dotNEON(a[:n], b[:n]) + dotGo(a[n:], b[n:])
}

// dotNEON needs lists of the same length, which is a positive multiple of lanes.
//
//go:noescape
func dotNEON(a, b []int16) int64
