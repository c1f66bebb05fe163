package mix

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// compactDiff is the argument of get_diff by which servers of this implementation ask each other for compact diffs. The
// original Jubatus ignores the argument. A server that understands it may answer with a Zstandard frame, and may later
// receive the mixed diff as such a frame, too.
var compactDiff = []byte("compact")

// zstdMagic begins each Zstandard frame. No MessagePack array begins with these bytes.
var zstdMagic = []byte{0x28, 0xb5, 0x2f, 0xfd}

func isCompressed(b []byte) bool { return bytes.HasPrefix(b, zstdMagic) }

// diffCompressor compresses diffs and the results of MIX. Its methods may return their argument itself, uncompressed
// and without copying it.
type diffCompressor struct {
	// zstd returns the compressor. It is created on first use, because it needs half a megabyte.
	zstd func() *zstd.Encoder
	// diffsAreDense is set if diffs are arrays that can be read in place. Compressing them would take much of a round's
	// time.
	diffsAreDense bool
}

// maxCompressedDenseBytes is the size up to which the result of a MIX is compressed even if the diffs are dense arrays.
// This saves disk writes: every server writes every result to its journal, and when there are few updates, the results
// make up most of the journal.
const maxCompressedDenseBytes = 128 << 10

func newDiffCompressor(mixables []engine.Mixable) diffCompressor {
	isDense := func(m engine.Mixable) bool {
		_, ok := m.(engine.Dense)
		return ok
	}
	return diffCompressor{zstd: sync.OnceValue(newZstd), diffsAreDense: slices.ContainsFunc(mixables, isDense)}
}

func newZstd() *zstd.Encoder {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		panic(err) // only an invalid option above can cause this
	}
	return e
}

// encodeDiff returns the payload for b, one server's diff. It is compressed, unless the model's diffs are dense arrays.
func (e diffCompressor) encodeDiff(b []byte) []byte {
	if e.diffsAreDense {
		return b
	}
	return e.compress(b)
}

// encodeResult returns the payload for b, the mixed diff of a round. It is compressed, unless it is large and the
// model's diffs are dense arrays.
func (e diffCompressor) encodeResult(b []byte) []byte {
	if e.diffsAreDense && len(b) > maxCompressedDenseBytes {
		return b
	}
	return e.compress(b)
}

// maxExpandedSize returns how large a compressed payload of size bytes may become. The limit keeps a small payload from
// occupying all memory.
func maxExpandedSize(size int) int { return 1<<20 + 100*size }

// compress returns b compressed. It returns b unchanged if the compression ratio is so high that decompress would
// refuse the result; see maxExpandedSize.
func (e diffCompressor) compress(b []byte) []byte {
	if c := e.zstd().EncodeAll(b, nil); len(b) <= maxExpandedSize(len(c)) {
		return c
	}
	return b
}

// decompress reverses compress. It returns b itself if that is not compressed.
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
