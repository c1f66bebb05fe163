// Package logging writes the log of the Jubatus programs, in the original's
// format or as JSON, to standard output, to a file with rotation, or as
// specified by a log4cxx configuration file.
package logging

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// levelTrace is lower than all levels in use.
const levelTrace = slog.LevelDebug - 4

// Format is the format of log lines.
type Format string

// The formats of log entries.
const (
	Text Format = "text" // the original's format
	JSON Format = "json"
)

// Log writes the log of one program. It is safe for concurrent use.
type Log struct {
	Format Format // must not change after the first call of Logger; default: Text

	load func() ([]output, slog.Level, error) // opens the outputs; nil if there are no files

	mu    sync.Mutex
	outs  []output
	level slog.Level
	line  []byte
}

// output is one destination and its minimum level.
type output struct {
	io.Writer
	threshold slog.Level
	close     func() error
}

// New returns a Log that writes lines of level INFO and above to w.
func New(w io.Writer) *Log {
	return &Log{outs: []output{{Writer: w, threshold: slog.LevelInfo}}, level: slog.LevelInfo}
}

// Logger returns a logger that writes to l.
func (l *Log) Logger() *slog.Logger { return slog.New(&handler{log: l, least: levelTrace}) }

// Errors returns a logger that writes to l, but only lines of level ERROR and
// above.
func (l *Log) Errors() *slog.Logger { return slog.New(&handler{log: l, least: slog.LevelError}) }

// Reload reloads the configuration file, if there is one, and reopens the log
// files, which is necessary after they have been renamed. If it fails, nothing
// changes.
func (l *Log) Reload() error {
	if l.load == nil {
		return nil
	}
	outs, level, err := l.load()
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.level = level
	return l.use(outs)
}

// Close closes the files that l has opened.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.use(nil)
}

// use replaces the outputs and closes the previous ones.
func (l *Log) use(outs []output) error {
	var first error
	for _, o := range l.outs {
		if o.close == nil {
			continue
		}
		if err := o.close(); err != nil && first == nil {
			first = fmt.Errorf("close log: %w", err)
		}
	}
	l.outs = outs
	return first
}

// handler adapts a Log to slog.
type handler struct {
	log    *Log
	suffix string     // attributes of the logger, rendered
	prefix string     // the names of the open slog groups, each followed by a dot
	least  slog.Level // minimum level
}

func (h *handler) Enabled(_ context.Context, level slog.Level) bool {
	h.log.mu.Lock()
	defer h.log.mu.Unlock()
	return level >= max(h.log.level, h.least)
}

func (h *handler) WithGroup(name string) slog.Handler {
	g := *h
	if name != "" {
		g.prefix += name + "."
	}
	return &g
}

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	g := *h
	var b []byte
	for _, a := range attrs {
		b = h.appendAttr(b, h.prefix, a, maxLine/4)
	}
	g.suffix += string(b)
	return &g
}

// Handle writes one entry.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	source := "?:0"
	if r.PC != 0 {
		frame, _ := runtime.CallersFrames([]uintptr{r.PC}).Next()
		source = fmt.Sprint(filepath.Base(frame.File), ":", frame.Line)
	}
	l := h.log
	l.mu.Lock()
	defer l.mu.Unlock()
	// Shorten the texts in the entry until it fits.
	for limit := maxLine; ; limit -= limit / 8 {
		l.line = h.appendEntry(l.line[:0], r, source, visible(ctx, r.Message, limit), limit)
		if len(l.line) <= maxLine || limit < 8 || activity.HasLines(ctx) {
			break
		}
	}
	var first error
	for _, o := range l.outs {
		if r.Level < o.threshold {
			continue
		}
		if _, err := o.Write(l.line); err != nil && first == nil {
			first = fmt.Errorf("write log: %w", err)
		}
	}
	return first
}

// appendEntry appends an entry in which the values of attributes have about limit
// bytes at most.
func (h *handler) appendEntry(b []byte, r slog.Record, source, message string, limit int) []byte {
	head, end := appendTextHead, "\n"
	if h.log.Format == JSON {
		head, end = appendJSONHead, "}\n"
	}
	b = append(head(b, r, source, message), h.suffix...)
	r.Attrs(func(a slog.Attr) bool {
		b = h.appendAttr(b, h.prefix, a, limit)
		return true
	})
	return append(b, end...)
}

// appendAttr appends an attribute, or each member of a group.
func (h *handler) appendAttr(b []byte, prefix string, a slog.Attr, limit int) []byte {
	v := a.Value.Resolve()
	switch {
	case v.Kind() == slog.KindGroup:
		if a.Key != "" {
			prefix += a.Key + "."
		}
		for _, member := range v.Group() {
			b = h.appendAttr(b, prefix, member, limit)
		}
		return b
	case a.Equal(slog.Attr{}):
		return b
	case h.log.Format == JSON:
		return appendJSONValue(b, prefix+a.Key, v, limit)
	default:
		return appendTextValue(b, prefix+a.Key, v.String(), limit)
	}
}

func levelName(l slog.Level) string {
	switch {
	case l >= daemon.LevelFatal:
		return "FATAL"
	case l >= slog.LevelError:
		return "ERROR"
	case l >= slog.LevelWarn:
		return "WARN"
	case l >= slog.LevelInfo:
		return "INFO"
	default:
		return "DEBUG"
	}
}

// console returns the stream with the given name in log configurations.
func console(target string) io.Writer {
	if strings.EqualFold(target, "System.err") {
		return os.Stderr
	}
	return os.Stdout
}
