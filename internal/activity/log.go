package activity

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"
)

const (
	keptLines = 200  // number of lines that a Log keeps
	maxLine   = 1000 // bytes of a line that are kept
)

// Log keeps the latest lines of a log. The zero value is ready to use, also
// concurrently.
type Log struct {
	mu    sync.Mutex
	lines []Line
	last  float64
}

// Logger returns a logger that writes to next, and keeps the lines that next
// accepts.
func (l *Log) Logger(next *slog.Logger) *slog.Logger {
	return slog.New(&handler{Handler: next.Handler(), log: l})
}

// Since returns the lines after a time, oldest first, and the current time. All
// lines that are logged later have a later time.
func (l *Log) Since(t float64) (lines []Line, now float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now = l.now()
	lines = []Line{}
	for _, line := range l.lines {
		if line.At > t {
			lines = append(lines, line)
		}
	}
	return lines, now
}

// now returns the current time. Successive results are strictly increasing.
func (l *Log) now() float64 {
	l.last = max(Seconds(time.Now()), l.last+1e-6)
	return l.last
}

func (l *Log) add(line Line) {
	l.mu.Lock()
	defer l.mu.Unlock()
	line.At = l.now()
	if len(l.lines) == keptLines {
		copy(l.lines, l.lines[1:])
		l.lines = l.lines[:keptLines-1]
	}
	l.lines = append(l.lines, line)
}

type kindKey struct{}

// Contexts for logging lines of certain kinds.
var (
	// Routine is for what happens in every MIX. Such lines are marked.
	Routine = context.WithValue(context.Background(), kindKey{}, "routine")
	// Copied is for lines from the log of another process. They are not kept.
	Copied = context.WithValue(context.Background(), kindKey{}, "copied")
	// Lines is for messages of several lines. Logs escape the line breaks of all
	// others. Text of clients and other hosts must be Visible in such messages.
	Lines = context.WithValue(context.Background(), kindKey{}, "lines")
)

// HasLines reports whether ctx is the context Lines.
func HasLines(ctx context.Context) bool { return ctx.Value(kindKey{}) == "lines" }

// handler keeps the lines that pass through it.
type handler struct {
	slog.Handler
	log    *Log
	prefix string // the names of the open slog groups, each followed by a dot
	suffix string // attributes of the logger, rendered
}

// Handle implements slog.Handler.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	kind := ctx.Value(kindKey{})
	if kind == "copied" {
		return h.Handler.Handle(ctx, r)
	}
	var b strings.Builder
	b.WriteString(r.Message)
	b.WriteString(h.suffix)
	r.Attrs(func(a slog.Attr) bool {
		h.write(&b, a)
		return true
	})
	text := b.String()
	text = text[:min(len(text), 4*maxLine)]
	if strings.Contains(text, "\n") {
		text = strings.Join(strings.Fields(text), " ") // flattens multi-line messages, such as the settings at startup
	}

	// Log files keep the original's name for this lock, although most clusters have no ZooKeeper.
	text = strings.Replace(text, "ZooKeeper lock", "the MIX lock", 1)
	h.log.add(Line{Level: level(r.Level), Text: Visible(text, maxLine), Routine: kind == "routine"})
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	var b strings.Builder
	b.WriteString(h.suffix)
	for _, a := range attrs {
		h.write(&b, a)
	}
	return &handler{Handler: h.Handler.WithAttrs(attrs), log: h.log, prefix: h.prefix, suffix: b.String()}
}

// WithGroup implements slog.Handler.
func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{Handler: h.Handler.WithGroup(name), log: h.log, prefix: h.prefix + name + ".", suffix: h.suffix}
}

func (h *handler) write(b *strings.Builder, a slog.Attr) {
	if !a.Equal(slog.Attr{}) {
		b.WriteString(" " + h.prefix + a.Key + "=" + a.Value.Resolve().String())
	}
}

func level(l slog.Level) string {
	switch {
	case l > slog.LevelError:
		return "FATAL"
	case l == slog.LevelError:
		return "ERROR"
	case l >= slog.LevelWarn:
		return "WARN"
	case l >= slog.LevelInfo:
		return "INFO"
	default:
		return "DEBUG"
	}
}
