package visor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/files"
)

const (
	// outputPollPeriod is how often the output of children is read.
	outputPollPeriod = 200 * time.Millisecond
	// maxLineBytes is the length at which a longer line of a child's output is split.
	maxLineBytes = 8 << 10
	// maxOutputSize is the size above which a file of output is emptied, on systems that cannot discard its beginning.
	maxOutputSize = 1 << 20
)

// logPath returns the file in dir for the output of s.
func logPath(dir string, s *serverSpec) string {
	return filepath.Join(dir, fmt.Sprintf("%s.%s.%d.log", s.Program, s.Name, s.Port))
}

// openAppend opens the file to which a child appends its output.
func openAppend(path string, mode os.FileMode) (*os.File, error) {
	f, err := files.Append(path, mode)
	if err != nil {
		return nil, fmt.Errorf("open output: %w", err)
	}
	return f, nil
}

// outputFollower reads the output of a child, line by line. The child writes to a file, not
// to a pipe, so that it never waits for its agent and survives it. The next agent
// continues where the previous one stopped.
type outputFollower struct {
	f *os.File

	// offset is the position in f at which the next read begins.
	offset int64

	// partialLine holds the beginning of a line whose end has not been read yet.
	partialLine []byte

	// onLine is called with each line.
	onLine func(string)

	buffer [32 << 10]byte
}

func openOutputFollower(path string, line func(string)) (*outputFollower, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("follow output: %w", err)
	}
	return &outputFollower{f: f, offset: firstKeptOffset(f), onLine: line}, nil
}

// run passes the child's output to onLine until the child has ended, and frees the disk space of what it has read. It
// stops early if ctx is done.
func (o *outputFollower) run(ctx context.Context, ended <-chan struct{}) error {
	defer o.f.Close()
	for {
		// Read the output of all children at the same instants, so that more children do not wake the agent more often.
		next := time.Now().Truncate(outputPollPeriod).Add(outputPollPeriod)
		select {
		case <-ctx.Done():
			return nil
		case <-ended:
			if err := o.readNewLines(); err != nil {
				return err
			}
			if len(o.partialLine) > 0 {
				o.emitLine(o.partialLine)
			}
			return o.f.Truncate(0)
		case <-time.After(time.Until(next)):
			if err := o.readNewLines(); err != nil {
				return err
			}
		}
	}
}

// readNewLines emits all new complete lines, and frees the disk space of what it has read.
func (o *outputFollower) readNewLines() error {
	before := o.offset
	for {
		n, err := o.f.ReadAt(o.buffer[:], o.offset)
		o.offset += int64(n)
		o.splitLines(o.buffer[:n])
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return fmt.Errorf("follow output: %w", err)
		}
	}
	if o.offset == before || discardPrefix(o.f, o.offset) == nil {
		return nil
	}

	// This system cannot punch holes. The file is only emptied if the child has written nothing since the read, because
	// that output would be lost.
	if info, err := o.f.Stat(); err == nil && info.Size() == o.offset && o.offset > maxOutputSize {
		o.offset = 0
		return o.f.Truncate(0)
	}
	return nil
}

// maxTailLines is the number of lines of a child's output that are kept to explain
// a crash.
const maxTailLines = 10

// outputTail contains the last lines of a child's output.
type outputTail []string

func (t *outputTail) add(line string) {
	if len(*t) == maxTailLines {
		*t = append((*t)[:0], (*t)[1:]...)
	}
	*t = append(*t, line)
}

// readTail returns the last lines of a file.
func readTail(path string) (outputTail, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the end of the output: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("read the end of the output: %w", err)
	}
	var last outputTail
	o := outputFollower{f: f, offset: max(0, info.Size()-maxLineBytes), onLine: last.add}
	text, err := io.ReadAll(io.NewSectionReader(f, o.offset, maxLineBytes))
	if err != nil {
		return nil, fmt.Errorf("read the end of the output: %w", err)
	}
	o.splitLines(text)
	o.emitLine(o.partialLine)
	return last, nil
}

func (o *outputFollower) splitLines(b []byte) {
	o.partialLine = append(o.partialLine, b...)
	for {
		end, skip := bytes.IndexByte(o.partialLine, '\n'), 1
		if (end < 0 || end > maxLineBytes) && len(o.partialLine) >= maxLineBytes {
			end, skip = maxLineBytes, 0
		}
		if end < 0 {
			return
		}
		o.emitLine(o.partialLine[:end])
		o.partialLine = append(o.partialLine[:0], o.partialLine[end+skip:]...)
	}
}

// emitLine passes line to onLine, without the zero bytes that are read from holes punched in the file, and without
// characters that control a terminal.
func (o *outputFollower) emitLine(line []byte) {
	text := strings.NewReplacer("\x00", "", "\t", "    ").Replace(string(line))
	if text != "" {
		o.onLine(activity.Visible(text, maxLineBytes))
	}
}
