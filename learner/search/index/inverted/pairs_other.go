//go:build !amd64

package inverted

// paired returns 0: without assembly, products are added one by one.
func paired(int) int { return 0 }

func addPairs(dots, a, b, c, d *float64, pairs int, x, y, z, w float64) {}
