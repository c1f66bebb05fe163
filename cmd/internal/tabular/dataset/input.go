package dataset

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// input counts the bytes that are read from a file, and ends a read when its context is done.
type input struct {
	io.Reader
	ctx    context.Context
	pipe   *os.File // the Reader, unless that never waits
	offset int64
}

// pollPeriod is how often a read that waits looks at its context.
const pollPeriod = 100 * time.Millisecond

func (in *input) Read(p []byte) (int, error) {
	for ready := false; ; ready = in.ready(pollPeriod) {
		if err := context.Cause(in.ctx); err != nil {
			return 0, err
		}
		if ready {
			n, err := in.Reader.Read(p)
			in.offset += int64(n)
			return n, err
		}
	}
}

// ready waits at most for a time until a read would return at once, and reports whether it would.
func (in *input) ready(limit time.Duration) bool {
	if in.pipe == nil {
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

// openText returns the text in a file: decompressed, without a byte order mark, and in
// UTF-8 if it was in UTF-16.
func openText(ctx context.Context, r io.Reader) (*input, *bufio.Reader, error) {
	in := &input{Reader: r, ctx: ctx}
	if f, ok := r.(*os.File); ok {
		if info, err := f.Stat(); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
			in.pipe = f
		}
	}
	text, err := decompress(bufio.NewReaderSize(in, sample))
	if err != nil {
		return nil, nil, fmt.Errorf("decompress: %w", err)
	}
	start, _ := text.Peek(3) // errors come back with the next read
	switch {
	case bytes.HasPrefix(start, []byte("\xef\xbb\xbf")):
		_, err := text.Discard(3)
		return in, text, err
	case bytes.HasPrefix(start, []byte("\xff\xfe")), bytes.HasPrefix(start, []byte("\xfe\xff")):
		utf16 := unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder()
		text = bufio.NewReaderSize(utf16.Reader(text), sample)
	}
	return in, text, nil
}

// maxWindow limits the memory for zstd. It is also the default limit of the program zstd.
const maxWindow = 128 << 20

// decompress returns the content of a file, which may be compressed with gzip or zstd.
func decompress(file *bufio.Reader) (_ *bufio.Reader, err error) {
	const gzipMagic, zstdMagic, skippableFrame = "\x1f\x8b", "\x28\xb5\x2f\xfd", "\x50\x2a\x4d\x18"
	var content io.Reader
	switch start, _ := file.Peek(len(zstdMagic)); {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		content, err = gzip.NewReader(file)
	case string(start) == zstdMagic || string(start) == skippableFrame:
		// Without concurrency, the decoder has no goroutines, and need not be closed.
		content, err = zstd.NewReader(file, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderMaxMemory(maxWindow))
	default:
		return file, nil
	}
	return bufio.NewReaderSize(content, sample), err
}

// decode returns a text in UTF-8. Other text is taken for Windows-1252, of which
// Latin-1 is a part.
func decode(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	text, _ = charmap.Windows1252.NewDecoder().String(text) // decodes every byte
	return text
}
