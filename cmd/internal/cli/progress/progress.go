// Package progress shows in a terminal how much of a task is done.
package progress

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"
)

const (
	barWidth = 30
	pause    = 100 * time.Millisecond // the minimum time between two updates of a bar
)

// Bar is a progress bar. If the output is not a terminal, only End writes
// something.
type Bar struct {
	out         io.Writer
	live        bool
	what        string
	done, whole int
	drawn       time.Time
}

// NewBar shows a bar for whole steps. If whole is 0, it shows only the count of completed steps.
func NewBar(out io.Writer, what string, whole int) *Bar {
	b := &Bar{out: out, what: what, whole: whole, live: IsTerminal(out)}
	b.Set(0)
	return b
}

// Bars returns a function that shows a bar, and returns its Set and Clear.
func Bars(out io.Writer) func(what string, whole int) (func(int), func()) {
	return func(what string, whole int) (func(int), func()) {
		b := NewBar(out, what, whole)
		return b.Set, b.Clear
	}
}

// Step counts one completed step.
func (b *Bar) Step() { b.Set(b.done + 1) }

// Set sets the number of completed steps.
func (b *Bar) Set(done int) {
	b.done = done
	if !b.live {
		return
	}
	if now := time.Now(); now.Sub(b.drawn) >= pause {
		b.drawn = now
		fmt.Fprintf(b.out, "\r%s", b)
	}
}

// End writes the final state.
func (b *Bar) End() {
	if b.live {
		fmt.Fprint(b.out, "\r")
	}
	fmt.Fprintln(b.out, b)
}

// Clear removes the bar from the terminal.
func (b *Bar) Clear() {
	if b.live {
		fmt.Fprint(b.out, "\r\x1b[K")
	}
}

func (b *Bar) String() string {
	if b.whole == 0 {
		return fmt.Sprintf("%s: %d", b.what, b.done)
	}
	// The number of steps may be an estimate.
	full := min(b.done*barWidth/b.whole, barWidth)
	return fmt.Sprintf("%s [%s%s] %d of %d", b.what,
		strings.Repeat("#", full), strings.Repeat(".", barWidth-full), b.done, max(b.whole, b.done))
}

// TerminalOnly returns where to write lines that depend on how long a task takes: to out if that is a
// terminal, and otherwise nowhere.
func TerminalOnly(out io.Writer) io.Writer {
	if IsTerminal(out) {
		return out
	}
	return io.Discard
}

// IsTerminal reports whether a reader or a writer is a terminal.
func IsTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
