package activity

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Visible returns a text of at most about limit bytes, in which characters that
// cannot be printed, such as those that control terminals or the direction of
// text, and line breaks are escaped.
func Visible(text string, limit int) string {
	if len(text) <= limit && !strings.ContainsFunc(text, hidden) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case b.Len() >= limit:
			return b.String() + "…"
		case !hidden(r) || strings.HasPrefix(text[i:], "\uFFFD"):
			b.WriteRune(r)
		case r == utf8.RuneError: // a byte that is not UTF-8
			fmt.Fprintf(&b, `\x%02x`, text[i])
		default:
			quoted := strconv.QuoteRune(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
	}
	return b.String()
}

// VisibleLines is like Visible for a text of several lines. Line breaks and
// indentation stay as they are, and the limit is that of each line.
func VisibleLines(text string, limit int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		rest := strings.TrimLeft(line, " \t")
		indentation := line[:len(line)-len(rest)]
		lines[i] = indentation[:min(len(indentation), limit)] + Visible(rest, limit)
	}
	return strings.Join(lines, "\n")
}

// VisibleJSON returns equivalent JSON without characters that cannot be printed.
func VisibleJSON(text string) string {
	plain := 0
	for plain < len(text) && ' ' <= text[plain] && text[plain] <= '~' {
		plain++
	}
	if !strings.ContainsFunc(text[plain:], hidden) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if !hidden(r) || r == '\n' || r == '\t' {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}

// hidden reports whether a character cannot be printed or may be an invalid
// byte. Unlike unicode.IsPrint, it accepts all spaces.
func hidden(r rune) bool {
	return r == utf8.RuneError || !unicode.IsPrint(r) && !unicode.Is(unicode.Zs, r)
}
