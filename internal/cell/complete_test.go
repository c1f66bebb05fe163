package cell

import (
	"testing"
	"time"
)

// The quick parser accepts only what the layouts do, and gives the same times.
func FuzzParseComplete(f *testing.F) {
	for _, text := range []string{"2024-02-29", "2023-02-29", "2024-05-31 23:59:59", "2024-05-31T24:00:00", "2024-05-31_12:00:00", "2024-05-31T12:00+09"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := parseComplete([]byte(text))
		for _, layout := range []string{time.DateOnly, time.DateTime, "2006-01-02T15:04:05"} {
			want, err := time.Parse(layout, text)
			if err != nil {
				continue
			}
			if isSpelledOut := want.Format(layout) == text; got != want && (ok || isSpelledOut) {
				t.Errorf("%q is %v, want %v", text, got, want)
			}
			return
		}
		if ok {
			t.Errorf("%q is read as %v", text, got)
		}
	})
}
