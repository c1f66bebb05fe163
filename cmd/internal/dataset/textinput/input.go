// Package textinput reads the lines of a file or a pipe. It decompresses them, converts them to UTF-8, shows a sample of
// them in advance, and can record a pipe so that it is read twice.
package textinput

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"
)

// Input counts the bytes that are read from a file, and ends a read when its context is done.
type Input struct {
	io.Reader
	ctx    context.Context
	pipe   *os.File // the underlying file if it is a pipe or a terminal; otherwise nil
	offset int64

	ended     bool
	recording bool
	recorded  []byte // all that has been read, while recording
	pending   []byte // the recorded bytes that remain to be read again after Rewind
}

// NewInput returns the input for a file. Once the context is done, reading fails with its cause.
func NewInput(ctx context.Context, r io.Reader) *Input {
	in := &Input{Reader: r, ctx: ctx}
	if f, ok := r.(*os.File); ok {
		if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
			in.pipe = f
		}
	}
	return in
}

// Err returns the cause of the end of the input's context, or nil.
func (in *Input) Err() error { return context.Cause(in.ctx) }

// Pipe reports whether the bytes arrive over time.
func (in *Input) Pipe() bool { return in.pipe != nil }

// MarkComplete records that all bytes have arrived, so that the input no longer counts as a pipe.
func (in *Input) MarkComplete() { in.pipe = nil }

// Offset returns how many bytes have been read.
func (in *Input) Offset() int64 { return in.offset }

// SetOffset sets the result of Offset, for a reader that does not take its rows from the input in order.
func (in *Input) SetOffset(offset int64) { in.offset = offset }

// pollPeriod is how often a read that waits looks at its context.
const pollPeriod = 100 * time.Millisecond

// Read implements io.Reader.
func (in *Input) Read(p []byte) (int, error) {
	for ready := false; ; ready = in.ready(pollPeriod) {
		if err := context.Cause(in.ctx); err != nil {
			return 0, err
		}
		if ready {
			n, err := in.readReady(p)
			in.offset += int64(n)
			return n, err
		}
	}
}

// maxRecorded limits the recorded bytes. It exceeds the size of any table that is held in memory.
const maxRecorded = 320 << 20

func (in *Input) readReady(p []byte) (int, error) {
	if len(in.pending) > 0 {
		n := copy(p, in.pending)
		in.pending = in.pending[n:]
		return n, nil
	}
	in.pending = nil
	if in.ended { // A terminal would wait for a second Ctrl-D.
		return 0, io.EOF
	}

	n, err := in.Reader.Read(p)
	in.ended = errors.Is(err, io.EOF)
	if len(in.recorded)+n > maxRecorded {
		in.StopRecording()
	}
	if in.recording {
		in.recorded = append(in.recorded, p[:n]...)
	}
	return n, err
}

// StartRecording keeps all bytes that are read from now on, for Rewind.
func (in *Input) StartRecording() { in.recording = true }

// Recording reports whether Rewind would succeed.
func (in *Input) Recording() bool { return in.recording }

// StopRecording drops the recorded bytes.
func (in *Input) StopRecording() { in.recording, in.recorded = false, nil }

// Rewind makes Read return the recorded bytes again, and ends the recording.
func (in *Input) Rewind() error {
	if !in.recording {
		return errors.New("the input is no table, and too long to be read again")
	}
	in.pending, in.offset = in.recorded, 0
	in.StopRecording()
	return nil
}

// ready waits until a read would not block, and reports whether that has happened within the limit.
func (in *Input) ready(limit time.Duration) bool {
	if in.pipe == nil || in.ended || len(in.pending) > 0 {
		return true
	}
	for end := time.Now().Add(limit); in.ctx.Err() == nil; {
		left := min(max(time.Until(end), 0), pollPeriod)
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(in.pipe.Fd()), Events: unix.POLLIN}}, int(left.Milliseconds()))
		if n > 0 || err != nil && !errors.Is(err, unix.EINTR) { // the read reports the error
			break
		}
		if !time.Now().Before(end) {
			return false
		}
	}
	return true
}

// peekMagic returns the first four bytes, which show the type of a file, without reading them. It returns fewer if the
// first line is shorter, so that it does not wait for a pipe. An error occurs again at the next read.
func peekMagic(r *bufio.Reader) []byte {
	const size = 4
	for n := 1; ; n++ {
		start, err := r.Peek(n)
		if err != nil || n == size || start[n-1] == '\n' {
			return start
		}
	}
}

// maxWindow limits the memory for zstd. It is also the default limit of the program zstd.
const maxWindow = 128 << 20

// decompress returns the content of a file, which may be compressed with gzip or zstd.
func decompress(file *bufio.Reader) (_ *bufio.Reader, err error) {
	const gzipMagic, zstdMagic, skippableFrame = "\x1f\x8b", "\x28\xb5\x2f\xfd", "\x50\x2a\x4d\x18"
	var content io.Reader
	switch start := peekMagic(file); {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		content, err = gzip.NewReader(file)
	case string(start) == zstdMagic || string(start) == skippableFrame:
		// Without concurrency, the decoder has no goroutines, and need not be closed.
		content, err = zstd.NewReader(file, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderMaxMemory(maxWindow))
	default:
		return file, nil
	}
	return bufio.NewReaderSize(content, SampleSize), err
}
