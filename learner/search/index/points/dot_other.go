//go:build !amd64 && !arm64

package points

func dot(a, b []int16) int64 { return dotGo(a, b) }
