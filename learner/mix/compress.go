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

var zstdMagic = []byte{0x28, 0xb5, 0x2f, 0xfd} // no MessagePack array starts like this

// isCompressed reports whether a payload is compressed.
func isCompressed(b []byte) bool { return bytes.HasPrefix(b, zstdMagic) }

// encoder compresses payloads. Its methods may return their argument.
type encoder struct {
	zstd func() *zstd.Encoder // needs half a megabyte from its first use on
	// dense is set if diffs are arrays that can be read in place. Compressing them would take much of a round's time.
	dense bool
}

// smallResult is the size up to which even a dense result is compressed. Every server writes every result to its journal,
// and with few updates, that is most of what it writes.
const smallResult = 128 << 10

// newEncoder returns that for the diffs of some mixables.
func newEncoder(mixables []engine.Mixable) encoder {
	isDense := func(m engine.Mixable) bool {
		_, ok := m.(interface{ Dense() })
		return ok
	}
	return encoder{zstd: sync.OnceValue(newZstd), dense: slices.ContainsFunc(mixables, isDense)}
}

func newZstd() *zstd.Encoder {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		panic(err) // an option is wrong
	}
	return e
}

// encodeDiff returns the payload for a node's diff.
func (e encoder) encodeDiff(b []byte) []byte {
	if e.dense {
		return b
	}
	return e.compress(b)
}

// encodeResult returns the payload for the result of a round.
func (e encoder) encodeResult(b []byte) []byte {
	if e.dense && len(b) > smallResult {
		return b
	}
	return e.compress(b)
}

// maxExpandedSize limits the size of an expanded payload, so that a small one cannot occupy all
// memory.
func maxExpandedSize(size int) int { return 1<<20 + 100*size }

// compress compresses a payload, unless expand would refuse it.
func (e encoder) compress(b []byte) []byte {
	if c := e.zstd().EncodeAll(b, nil); len(b) <= maxExpandedSize(len(c)) {
		return c
	}
	return b
}

// decompress reverses compress.
func decompress(b []byte) ([]byte, error) {
	if !isCompressed(b) {
		return b, nil
	}
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(uint64(maxExpandedSize(len(b)))))
	if err != nil {
		return nil, fmt.Errorf("expanding a payload: %w", err)
	}
	defer d.Close()
	if b, err = d.DecodeAll(b, nil); err != nil {
		return nil, fmt.Errorf("expanding a payload: %w", err)
	}
	return b, nil
}
