package skew

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// This file formats the parts of findings.

var plurals = map[cell.Kind]string{
	cell.Number: "numbers", cell.Category: "strings", cell.Text: "texts", cell.Time: "times", cell.Set: "arrays",
	cell.Vector: "vectors", cell.Binary: "bytes", cell.Ignored: "values that the declaration drops",
}

func quote(text string) string { return fmt.Sprintf("%.40q", text) }

// printable quotes a key if it has special characters, so that it cannot forge a line of the log.
func printable(key string) string {
	if quoted := strconv.Quote(key); len(quoted) != len(key)+2 {
		return quoted
	}
	return key
}

// some lists the first three different texts.
func some(texts []string) string {
	var listed []string
	for i := 0; i < len(texts) && len(listed) < 3; i++ {
		if text := quote(texts[i]); !slices.Contains(listed, text) {
			listed = append(listed, text)
		}
	}
	return strings.Join(listed, ", ")
}

func span(low, high float64) string {
	if low == high {
		return "only " + number(low)
	}
	return number(low) + " to " + number(high)
}

func count(n float64) string { return humanize.Comma(int64(n)) }

// number rounds to three digits, or to an integer if that has more.
func number(x float64) string {
	if size := math.Abs(x); size >= 100 && size < 1e15 {
		return count(math.Round(x))
	}
	return strconv.FormatFloat(x, 'g', 3, 64)
}
