// Package preload starts to load contiguous memory that is needed soon, without waiting for it. Package
// prefetch does that for scattered cache lines, and takes longer for each.
package preload

import "unsafe"

// mostBytes limits how much of a list is prefetched. The processor prefetches the rest of a longer list by itself.
const mostBytes = 2048

// List starts to load the elements of a list.
func List[T any](list []T) {
	size := len(list) * int(unsafe.Sizeof(list[0]))
	load(unsafe.Pointer(unsafe.SliceData(list)), min(size, mostBytes))
}
