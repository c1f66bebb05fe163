package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// style is the number of an ANSI color or attribute.
type style int

const (
	plain  style = 0
	bold   style = 1
	dim    style = 2
	red    style = 31
	yellow style = 33
	blue   style = 34
)

// part is a part of a line.
type part struct {
	style
	text string
}

type line []part

// append appends the line. This is the only place where text is written to a
// terminal, and nothing in it can control the terminal.
func (l line) append(out []byte, styled bool) []byte {
	for _, p := range l {
		text := clean(p.text)
		if styled && p.style != plain {
			text = fmt.Sprintf("\x1b[%dm%s\x1b[0m", p.style, text)
		}
		out = append(out, text...)
	}
	return out
}

// clean makes control characters in text from the network visible.
func clean(text string) string { return activity.Visible(text, 4000) }

// cut returns the line without what is beyond a width; 0 means any width.
func (l line) cut(width int) line {
	if width == 0 {
		return l
	}
	var short line
	for _, p := range l {
		text := []rune(clean(p.text))
		n := 0
		for n < len(text) && columns(text[n]) <= width {
			width -= columns(text[n])
			n++
		}
		short = append(short, part{p.style, string(text[:n])})
		if n < len(text) {
			break
		}
	}
	return short
}

// columns returns the width of a character on a terminal: two for East Asian characters and emoji.
func columns(r rune) int {
	if r >= 0x1100 && r <= 0x115f || r >= 0x2e80 && r <= 0xa4cf || r >= 0xac00 && r <= 0xd7a3 ||
		r >= 0xf900 && r <= 0xfaff || r >= 0xfe30 && r <= 0xfe6f || r >= 0xff00 && r <= 0xff60 || r >= 0x1f000 {
		return 2
	}
	return 1
}

// Widths of the table's columns. The bar takes what is left, within limits.
const (
	addrWidth  = 21 // 255.255.255.255:65535
	fixedWidth = 51 // the total width of the columns after the address, without the bar
	minBar     = 6
	maxBar     = 40
)

// render returns the lines that fit a terminal of the given size. A size of 0 means no limit.
func render(v *overview.View, width, height int) []line {
	title, detail, bad := headline(v)
	mark := bold
	if bad {
		mark = red
	}
	addr := addrWidth
	if width == 0 {
		for _, p := range v.Processes {
			addr = max(addr, len(p.Addr))
		}
	}
	bar := minBar
	if width > 0 {
		bar = min(max(width-addr-fixedWidth, minBar), maxBar)
	}
	lines := []line{
		{{mark, title}},
		{{plain, detail}},
		{},
		{{dim, fmt.Sprintf("%-*s %7s %7s %7s %6s %*s %6s %4s", addr, strings.Trim(v.Type+"/"+v.Name, "/"),
			"CALLS/S", "P50", "P99", "DELAY", bar+7, "UNSHARED", "MEMORY", "CPU")}},
	}
	most := uint64(1)
	for _, p := range v.Processes {
		most = max(most, p.Unshared)
	}
	for _, p := range v.Processes {
		lines = append(lines, row(v, &p, addr, bar, most))
	}
	if shared := slices.Concat(learning(v), mixing(v), coordination(v.Ensemble)); len(shared) > 0 {
		lines = append(append(lines, line{}), shared...)
	}
	lines = append(lines, warnings(v.Risks, width)...)
	lines = append(lines, logged(v, height-len(lines)-1)...)
	for i := range lines {
		lines[i] = lines[i].cut(width)
	}
	if height > 0 && len(lines) > height {
		lines = lines[:height]
	}
	return lines
}

// warnings renders the warnings of "jubatus cluster check", and their remedies.
func warnings(risks []activity.Risk, width int) (lines []line) {
	for _, risk := range risks {
		lines = append(lines, line{})
		lines = append(lines, wrapped(yellow, "Warning: "+risk.What, width)...)
		lines = append(lines, wrapped(plain, "Remedy: "+risk.Remedy, width)...)
	}
	return lines
}

// wrapped breaks a text into lines at its spaces; a width of 0 means any width.
func wrapped(s style, text string, width int) (lines []line) {
	for width > 0 && len(text) > width {
		end := strings.LastIndexByte(text[:width+1], ' ')
		if end < 0 {
			break
		}
		lines = append(lines, line{{s, text[:end]}})
		text = text[end+1:]
	}
	return append(lines, line{{s, text}})
}

// row shows a process.
func row(v *overview.View, p *overview.Process, addr, bar int, most uint64) line {
	name := part{plain, fmt.Sprintf("%-*s", addr, display.Cut(p.Addr, addr))}
	if p.State == overview.Away {
		return line{{red, name.text}, {red, " no answer for " + span(v.Now-p.Since) + ": " + p.Error}}
	}
	if p.Learning {
		name.style = bold
	}
	if p.Kind == activity.Agent {
		return line{name, {dim, " agent, " + children(p.Children)}}
	}
	p50, p99 := "-", "-"
	if p.Calls > 0 {
		p50, p99 = millis(p.P50), millis(p.P99)
	}
	load := fmt.Sprintf(" %6s %3.0f%%", display.Size(p.Memory), 100*p.CPU)
	l := line{name, {plain, fmt.Sprintf(" %7.0f %7s %7s", p.Calls, p50, p99)}}
	switch {
	case p.Kind == activity.Proxy:
		return append(l, part{dim, fmt.Sprintf(" %-*s", 6+1+bar+7, " proxy")}, part{plain, load})
	case !p.Active:
		return append(l, part{yellow, fmt.Sprintf(" %-*s", 6+1+bar+7, " not ready")}, part{plain, load})
	}
	delay := "-"
	if p.Delay > 0 {
		delay = span(p.Delay)
	}
	return append(l, part{plain, fmt.Sprintf(" %6s ", delay)}, part{blue, gauge(float64(p.Unshared)/float64(most), bar)},
		part{plain, fmt.Sprintf(" %6s", count(p.Unshared))}, part{plain, load})
}

func children(all []activity.Child) string {
	if len(all) == 0 {
		return "no servers"
	}
	var texts []string
	for _, c := range all {
		text := c.Server + " on " + c.Addr[strings.LastIndexByte(c.Addr, ':')+1:]
		if c.State != "running" {
			text += " (" + c.State + ")"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

// learning names the learning server.
func learning(v *overview.View) []line {
	for _, p := range v.Processes {
		if p.Learning {
			return []line{{{dim, "Learning      "}, {plain, p.Addr}}}
		}
	}
	return nil
}

// mixing describes the last MIX.
func mixing(v *overview.View) []line {
	if len(v.Rounds) == 0 {
		return nil
	}
	r := v.Rounds[len(v.Rounds)-1]
	return []line{{
		{dim, "MIX           "},
		{plain, fmt.Sprintf("%d at %s: %d servers, %d examples, %s, %.1f s", r.Version, clock(r.At), len(r.Servers), r.Examples, display.Size(int64(r.Bytes)), r.Took)},
	}}
}

// coordination describes the ensemble.
func coordination(e *activity.Ensemble) []line {
	if e == nil {
		return nil
	}
	l := line{{dim, "Coordination  "}}
	for i, m := range e.Members {
		if i > 0 {
			l = append(l, part{plain, ", "})
		}
		state, mark := m.State, plain
		if state == "away" {
			state, mark = "does not answer", red
		}
		l = append(l, part{mark, strings.TrimSpace(m.Addr + " " + cmp.Or(state, e.Kind))})
	}
	return []line{l}
}

// logged returns up to limit recent log lines, omitting routine ones. The default is ten.
func logged(v *overview.View, limit int) []line {
	if limit <= 0 {
		limit = 10
	}
	var lines []line
	for i := len(v.Log) - 1; i >= 0 && len(lines) < limit; i-- {
		l := v.Log[i]
		if l.Routine {
			continue
		}
		mark := plain
		switch l.Level {
		case "WARN":
			mark = yellow
		case "ERROR", "FATAL":
			mark = red
		}
		lines = append(lines, line{{dim, clock(l.At) + " " + l.Addr + " "}, {mark, l.Text}})
	}
	if len(lines) > 0 {
		lines = append(lines, line{})
	}
	for i, j := 0, len(lines)-1; i < j; i, j = i+1, j-1 {
		lines[i], lines[j] = lines[j], lines[i]
	}
	return lines
}
