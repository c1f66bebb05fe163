//go:build !amd64 && !arm64

package cells

func differAll(counts []uint16, halves []half, other *half) { differAllGo(counts, halves, other) }
