// Package display formats tables, sizes, numbers, texts and warnings for people.
package display

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Cut returns at most n characters of a text from a file, in one line and without
// characters that control a terminal.
func Cut(text string, n int) string {
	text = activity.Visible(strings.ToValidUTF8(text[:min(len(text), 4*n+4)], ""), 8*n+8)
	if r := []rune(text); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return text
}

// Count formats a number of rows.
func Count(n int) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Size formats a number of bytes, in at most six characters below a terabyte.
func Size(bytes int64) string {
	if bytes <= 999e3 {
		return fmt.Sprintf("%d kB", (bytes+999)/1000)
	}
	n, unit := float64(bytes)/1e6, "MB"
	if n >= 999.5 {
		n, unit = n/1e3, "GB"
	}
	if n < 9.95 {
		return fmt.Sprintf("%.1f %s", n, unit)
	}
	return fmt.Sprintf("%.0f %s", n, unit)
}

// Number returns the shortest text for a number.
func Number(x float64) string { return string(cell.AppendNumber(nil, x)) }

// Round rounds a number to six significant digits.
func Round(x float64) float64 {
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 6, 64), 64)
	if err != nil { // the largest numbers can become infinite
		return x
	}
	return rounded
}

// MaxWarnings limits the warnings of one kind, and the names in a warning.
const MaxWarnings = 10

// Warn writes warnings about a file.
func Warn(w io.Writer, file string, warnings ...string) {
	for _, text := range warnings {
		fmt.Fprintf(w, "warning: %s: %s\n", Cut(file, 200), activity.Visible(text, 2000))
	}
}

// Likewise returns the suffix for a warning that also applies to more places.
func Likewise(more int) string {
	if more == 0 {
		return ""
	}
	return fmt.Sprintf("; also %s more", Count(more))
}

// Some lists the first few names, for a message.
func Some(names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), MaxWarnings)] {
		quoted = append(quoted, fmt.Sprintf("%q", Cut(name, 40)))
	}
	if more := len(names) - MaxWarnings; more > 0 {
		quoted = append(quoted, fmt.Sprintf("and %s more", Count(more)))
	}
	return strings.Join(quoted, ", ")
}

// JSON returns a string or a finite number in JSON.
func JSON(v any) string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.Encode(v) //nolint:errcheck // into memory
	return strings.TrimSuffix(b.String(), "\n")
}
