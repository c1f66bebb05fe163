package logging

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// appendJSONHead appends the members that all entries have, without the closing
// brace.
func appendJSONHead(b []byte, r slog.Record, source, message string) []byte {
	b = r.Time.AppendFormat(append(b, `{"time":"`...), "2006-01-02T15:04:05.000Z07:00")
	b = append(b, `","level":"`+levelName(r.Level)+`","message":`...)
	b = append(appendString(b, message), `,"source":`...)
	return appendString(b, source)
}

// appendJSONValue appends ,"<key>":<value>. Numbers and truth values are as in
// JSON, and all others are strings of about limit bytes at most.
func appendJSONValue(b []byte, key string, v slog.Value, limit int) []byte {
	b = append(appendString(append(b, ','), key), ':')
	switch v.Kind() {
	case slog.KindBool, slog.KindInt64, slog.KindUint64:
		return append(b, v.String()...)
	case slog.KindFloat64:
		if f := v.Float64(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return append(b, v.String()...)
		}
	}
	return appendString(b, activity.Visible(v.String(), limit))
}

func appendString(b []byte, text string) []byte {
	var encoded bytes.Buffer
	e := json.NewEncoder(&encoded)
	e.SetEscapeHTML(false)
	if err := e.Encode(text); err != nil { // cannot happen for strings
		return append(b, `""`...)
	}
	return append(b, bytes.TrimSuffix(encoded.Bytes(), []byte("\n"))...)
}
