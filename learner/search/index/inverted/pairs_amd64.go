package inverted

// addPairs adds x·a + y·b + z·c + w·d to dots, from left to right, for 2*pairs
// rows. The results are bit-identical to adding them one by one, because
// products are rounded before they are added.
//
//go:noescape
func addPairs(dots, a, b, c, d *float64, pairs int, x, y, z, w float64)

// paired returns how many pairs of n rows to pass to addPairs at a time. It is
// limited because addPairs cannot be preempted.
func paired(n int) int { return min(n, 1<<14) / 2 }
