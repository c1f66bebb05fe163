package learn

import (
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/width"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// quote quotes a text for the shell if it needs that.
func quote(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool {
		return !(r == '.' || r == '/' || r == ':' || r == '-' || r == '_' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z')
	}) && text != "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// writeTable writes lines with aligned columns.
func writeTable(w io.Writer, lines [][]string) {
	widths := make([]int, len(lines[0]))
	for _, line := range lines {
		for i, cell := range line {
			widths[i] = max(widths[i], columns(cell))
		}
	}
	for _, line := range lines {
		var b strings.Builder
		for i, cell := range line {
			b.WriteString("  " + cell + strings.Repeat(" ", widths[i]-columns(cell)))
		}
		fmt.Fprintln(w, strings.TrimRight(b.String(), " "))
	}
}

// columns returns the width of a text in a terminal.
func columns(text string) (n int) {
	for _, r := range text {
		if k := width.LookupRune(r).Kind(); k == width.EastAsianWide || k == width.EastAsianFullwidth {
			n++
		}
		n++
	}
	return n
}

// cut returns at most n characters of a text from a file, in one line and without
// characters that control a terminal.
func cut(text string, n int) string {
	text = activity.Visible(strings.ToValidUTF8(text[:min(len(text), 4*n+4)], ""), 8*n+8)
	if r := []rune(text); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return text
}

// count formats a number of rows.
func count(n int) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}
