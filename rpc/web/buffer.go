package web

import (
	"math/bits"
	"sync"
)

// maxPooled is the size of the largest buffer that is reused.
const (
	maxPooled     = 1 << maxPooledBits
	maxPooledBits = 16
)

// pools has unused buffers by the binary logarithm of their size.
var pools [maxPooledBits + 1]sync.Pool

// buffer is memory that later requests reuse. Collecting it as garbage would take a tenth of a
// call's time, because each collection scans the model.
type buffer struct{ pooled *[]byte }

// newBuffer returns a buffer, and an empty slice in it with a capacity of size.
func newBuffer(size int) (buffer, []byte) {
	if size == 0 || size > maxPooled {
		return buffer{}, make([]byte, 0, size)
	}
	class := bits.Len(uint(size - 1))
	p, _ := pools[class].Get().(*[]byte)
	if p == nil {
		p = new(make([]byte, 1<<class))
	}
	return buffer{p}, (*p)[:0:size]
}

// release allows the buffer to be reused. Nothing may refer to its bytes any longer.
func (b *buffer) release() {
	if b.pooled != nil {
		pools[bits.Len(uint(len(*b.pooled)-1))].Put(b.pooled)
		b.pooled = nil
	}
}
