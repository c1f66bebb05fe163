package mix

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Nodes of this implementation ask each other for compact diffs, with this argument of
// get_diff in parts. Others ignore the argument. The answer may be a Zstandard frame, and so may
// the result that the node receives then.
var compactDiff = []byte("compact")

var magic = []byte{0x28, 0xb5, 0x2f, 0xfd} // no MessagePack array starts like this

// compressed reports whether a payload is compressed.
func compressed(b []byte) bool { return bytes.HasPrefix(b, magic) }

// encoder compresses payloads, unless it is nil. It needs half a megabyte from its first use on.
type encoder func() *zstd.Encoder

// newEncoder returns that for the diffs of some mixables.
func newEncoder(mixables []engine.Mixable) encoder {
	if slices.ContainsFunc(mixables, func(m engine.Mixable) bool { _, ok := m.(interface{ Dense() }); return ok }) {
		return nil
	}
	return sync.OnceValue(func() *zstd.Encoder {
		e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
		if err != nil {
			panic(err) // an option is wrong
		}
		return e
	})
}

// expanded limits the size of an expanded payload, so that a small one cannot occupy all
// memory.
func expanded(size int) int { return 1<<20 + 100*size }

// compress compresses a payload, unless expand would refuse it.
func (e encoder) compress(b []byte) []byte {
	if e == nil {
		return b
	}
	if c := e().EncodeAll(b, nil); len(b) <= expanded(len(c)) {
		return c
	}
	return b
}

// expand reverses compress.
func expand(b []byte) ([]byte, error) {
	if !compressed(b) {
		return b, nil
	}
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(uint64(expanded(len(b)))))
	if err != nil {
		return nil, fmt.Errorf("expanding a payload: %w", err)
	}
	defer d.Close()
	if b, err = d.DecodeAll(b, nil); err != nil {
		return nil, fmt.Errorf("expanding a payload: %w", err)
	}
	return b, nil
}
