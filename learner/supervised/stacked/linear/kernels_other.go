//go:build !amd64 && !arm64

package linear

var fastest = portable

func prefetchSlots([]slot, []uint64, uint64) {}
func prefetchRows([]row, []uint32)           {}
