package progress

import (
	"fmt"
	"io"
	"sync"
)

// Line is a status line below a log. It is only shown in a terminal, and is safe for concurrent use.
type Line struct {
	mu   sync.Mutex
	out  io.Writer
	live bool
	text string
}

// NewLine returns an empty line.
func NewLine(out io.Writer) *Line { return &Line{out: out, live: IsTerminal(out)} }

// Set replaces the text of the line.
func (l *Line) Set(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.live {
		l.text = text
		fmt.Fprint(l.out, "\r\x1b[K", text)
	}
}

// Write writes whole lines of the log above the line.
func (l *Line) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.text != "" {
		fmt.Fprint(l.out, "\r\x1b[K")
		defer fmt.Fprint(l.out, l.text)
	}
	return l.out.Write(p)
}
