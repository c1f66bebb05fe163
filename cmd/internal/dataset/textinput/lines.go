package textinput

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

const (
	// SampleSize is how many bytes at the start of a file determine its format.
	SampleSize = 64 << 10
	// samplePause is how long to wait for the rest of a sample once two lines have arrived through a pipe.
	samplePause = 500 * time.Millisecond
)

// Lines reads a text line by line.
type Lines struct {
	input  *Input
	text   *bufio.Reader
	end    byte            // the byte that ends each line
	number int             // the number of the line that was read last
	again  []string        // lines to read once more, the next one last
	block  strings.Builder // has the latest lines, which saves an allocation for each

	undecoded *bufio.Reader // the reader from which text decodes, once Decode has been called; otherwise nil

	// Eager is set if the sample needs only one line, and no pause. A program may await the answer to a text before it writes
	// another one to the pipe.
	Eager bool
}

// Open returns the lines of an input, which may be compressed with gzip or zstd.
func Open(in *Input) (*Lines, error) {
	text, err := decompress(bufio.NewReaderSize(in, SampleSize))
	if err != nil {
		return nil, fmt.Errorf("decompress: %w", err)
	}
	return &Lines{input: in, text: text, end: '\n'}, nil
}

// None returns the lines of a reader that has no file. They must not be read.
func None() *Lines { return &Lines{input: &Input{}} }

// Input returns the file that has the lines.
func (l *Lines) Input() *Input { return l.input }

// Text returns the rest of the decompressed file, for a format that is not read line by line.
func (l *Lines) Text() *bufio.Reader { return l.text }

// End returns the byte that ends each line.
func (l *Lines) End() byte { return l.end }

// Number returns the number of the line that was read last, from 1.
func (l *Lines) Number() int { return l.number }

// Magic returns the first four bytes, which show the type of a file, without reading them.
func (l *Lines) Magic() []byte { return peekMagic(l.text) }

// Of returns a separate reader for start, which is a result of Sample. Reading it does not affect l.
func (l *Lines) Of(start []byte) *Lines {
	text := bufio.NewReaderSize(bytes.NewReader(start), len(start))
	return &Lines{input: &Input{}, text: text, end: l.end, number: l.number}
}

// Sample skips some lines, and returns up to SampleSize of the following bytes without reading them. The result ends with
// a complete line, unless its first line is too long for that.
func (l *Lines) Sample(skip int) ([]byte, error) {
	start, err := l.peek(2 + skip)
	if endsWithReturns(start) {
		l.end = '\r'
	}
	for ; skip > 0 && (err == nil || errors.Is(err, io.EOF)); skip-- {
		if _, err = l.Read(); skip == 1 && err == nil {
			start, err = l.peek(2)
		} else if errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("--skip: the file has only %d lines", l.number)
		} else if err != nil {
			return nil, err
		}
	}
	if errors.Is(err, io.EOF) {
		return start, nil
	}
	if last := bytes.LastIndexByte(start, l.end); last > 0 && len(bytes.TrimSpace(start[:last])) > 0 {
		start = start[:last+1]
	}
	return start, err
}

// peek returns a full buffer without reading it. It returns less if a pipe pauses after the given number of lines, or
// after a line of JSON.
func (l *Lines) peek(some int) ([]byte, error) {
	var end time.Time
	for {
		start := l.Arrived()
		breaks := max(bytes.Count(start, []byte("\n")), bytes.Count(start, []byte("\r")))
		if l.Eager && l.input.pipe != nil && hasFilledLine(start) {
			return start, nil
		}

		hasJSONLine := breaks > 0 && start[0] == '{' // a line of JSON is enough to show the format
		enough := breaks >= some || hasJSONLine
		if enough && end.IsZero() {
			end = time.Now().Add(samplePause)
		}
		if len(start) == SampleSize || !end.IsZero() && l.input.pipe != nil && !l.arrives(end) {
			return start, nil
		}
		if start, err := l.text.Peek(len(start) + 1); errors.Is(err, io.EOF) {
			return start, err
		} else if err != nil {
			return nil, l.ErrorAfter(start, err)
		}
	}
}

// ErrorAfter adds the number of the line to an error of reading. text is what has come between the last line and the error.
func (l *Lines) ErrorAfter(text []byte, err error) error {
	end := l.end
	if endsWithReturns(text) {
		end = '\r'
	}
	return rowdata.AtLine(l.number+1+bytes.Count(text, []byte{end}), err)
}

// endsWithReturns reports whether most lines of a text end with a carriage return alone.
func endsWithReturns(text []byte) bool {
	return bytes.Count(text, []byte("\r")) > 2*bytes.Count(text, []byte("\n"))
}

// hasFilledLine reports whether a text has a complete line that is not blank.
func hasFilledLine(text []byte) bool {
	complete := text[:bytes.LastIndexAny(text, "\r\n")+1]
	return len(bytes.TrimSpace(complete)) > 0
}

// Arrived returns the bytes that are in the buffer, without reading them. They are valid until the next read.
func (l *Lines) Arrived() []byte {
	start, _ := l.text.Peek(l.text.Buffered())
	return start
}

// arrives reports whether more bytes arrive before the time end.
func (l *Lines) arrives(end time.Time) bool {
	return time.Now().Before(end) && l.ready(time.Until(end))
}

// ready waits until there are bytes to add to the buffer, and reports whether that has happened within the limit.
func (l *Lines) ready(limit time.Duration) bool { return l.hasUndecoded() || l.input.ready(limit) }

// hasUndecoded reports whether bytes have arrived that the decoder has not taken yet. It takes only a few kilobytes at a time.
func (l *Lines) hasUndecoded() bool { return l.undecoded != nil && l.undecoded.Buffered() > 0 }

// Await waits until another line has arrived or the input has ended, and reports whether that has happened within the
// limit.
func (l *Lines) Await(limit time.Duration) bool {
	if l.input.pipe == nil || len(l.again) > 0 {
		return true
	}
	for end := time.Now().Add(limit); ; {
		text := l.Arrived()
		if len(text) == SampleSize || bytes.IndexByte(bytes.TrimLeft(text, rowdata.Separators+"\r\n"), l.end) >= 0 {
			return true
		}
		if !l.ready(time.Until(end)) {
			return false
		}
		if _, err := l.text.Peek(len(text) + 1); err != nil { // the next read returns the error again
			return true
		}
	}
}

// Read returns the next line in UTF-8, without its end, or io.EOF.
func (l *Lines) Read() (string, error) {
	if last := len(l.again) - 1; last >= 0 {
		line := l.again[last]
		l.again = l.again[:last]
		l.number++
		return line, nil
	}
	var long []byte
	line, err := l.text.ReadSlice(l.end)
	for ; errors.Is(err, bufio.ErrBufferFull); line, err = l.text.ReadSlice(l.end) {
		if long = append(long, line...); len(long) > rowdata.MaxRecord {
			return "", rowdata.AtLine(l.number+1, rowdata.ErrLong)
		}
	}
	if long != nil {
		line = append(long, line...)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", rowdata.AtLine(l.number+1, err)
	}
	if len(line) == 0 {
		return "", io.EOF
	}
	l.number++
	for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r') {
		line = line[:len(line)-1]
	}
	if l.block.Cap()-l.block.Len() < len(line) {
		l.block.Reset()
		l.block.Grow(max(len(line), SampleSize))
	}
	l.block.Write(line)
	// A byte order mark remains where files were joined.
	return strings.TrimPrefix(l.block.String()[l.block.Len()-len(line):], "\ufeff"), nil
}

// Upcoming returns the next complete lines that fit into the buffer, without reading them or waiting for a pipe.
func (l *Lines) Upcoming() string {
	var b strings.Builder
	for _, line := range slices.Backward(l.again) {
		b.WriteString(line + string(l.end))
	}

	text, complete := l.ahead()
	if !complete {
		text = text[:bytes.LastIndexByte(text, l.end)+1]
	}
	b.Write(text)
	return b.String()
}

// ahead returns the next bytes that fit into the buffer, without reading them or waiting for a pipe.
// complete is whether the file ends with them.
func (l *Lines) ahead() (text []byte, complete bool) {
	for {
		text = l.Arrived()
		mayWait := l.input.pipe != nil && !l.hasUndecoded()
		if mayWait || len(text) == l.text.Size() {
			return text, false
		}
		if text, err := l.text.Peek(len(text) + 1); err != nil { // errors come back with the next read
			return text, errors.Is(err, io.EOF)
		}
	}
}

// Unread puts back the lines that were read last, so that Read returns them again.
func (l *Lines) Unread(all []string) {
	for _, line := range slices.Backward(all) {
		l.again = append(l.again, line)
	}
	l.number -= len(all)
}

// Decode converts the text from an encoding to UTF-8. It must be called before the first read.
func (l *Lines) Decode(e charset.Encoding) {
	l.undecoded = l.text
	l.text = bufio.NewReaderSize(e.NewReader(l.undecoded), SampleSize)
}
