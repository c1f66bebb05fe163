package logging

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
)

const maxLine = 1 << 10

// visible returns a message as both formats log it: on one line, without characters that control a terminal, and
// with a length of about limit at most. Only messages that are logged with activity.Lines may have several lines,
// and then the limit applies to each line.
func visible(ctx context.Context, message string, limit int) string {
	if !activity.HasLines(ctx) {
		return activity.Visible(message, limit)
	}
	return entry.ReplaceAllString(activity.VisibleLines(message, limit), `\n$1`)
}

// entry matches a line that could be taken for the beginning of an entry.
var entry = regexp.MustCompile(`\n([\t\p{Zs}]*\d{4}-\d\d-\d\d)`)

// appendTextHead appends "<date> <time>,<ms> <thread> <LEVEL> [<file>:<line>] <message>".
func appendTextHead(b []byte, r slog.Record, source, message string) []byte {
	b = r.Time.AppendFormat(b, "2006-01-02 15:04:05.000")
	b[len(b)-4] = ','
	return fmt.Appendf(b, " %d %-5s [%s] %s", threadID(), levelName(r.Level), source, message)
}

// appendTextValue appends " <key>=<value>".
func appendTextValue(b []byte, key, value string, limit int) []byte {
	b = append(append(append(b, ' '), key...), '=')
	text := activity.Visible(value, limit)
	switch {
	case text != "" && text == value && !strings.ContainsAny(text, " \"="):
		return append(b, text...)
	case len(value) > limit:
		return append(strconv.AppendQuote(b, value[:limit]), "…"...)
	default:
		return strconv.AppendQuote(b, value)
	}
}
