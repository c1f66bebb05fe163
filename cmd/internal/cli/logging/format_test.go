package logging

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// Only messages of the program itself can have several lines.
func TestLines(t *testing.T) {
	for text, want := range map[string]string{
		"":                  "",
		"a\n \tb\tc":        "a\n \tb\\tc",
		"日本語\u3000é \uFFFD": "日本語\u3000é \uFFFD",
		"\t\t\"a\": 1\n" + strings.Repeat("x", 2000): "\t\t\"a\": 1\n" + strings.Repeat("x", 1000) + "…",
		"\x1b[31mred\x07\r\x00":                      `\x1b[31mred\a\r\x00`,
		"\u009b31m \u2028 \u202e":                    `\u009b31m \u2028 \u202e`,
		"\x9b31m \xff":                               `\x9b31m \xff`,
		"{\n\"a\": 1\n}":                             "{\n\"a\": 1\n}",
		"x\n2026-12-21 04:51:55,000 1":               `x\n2026-12-21 04:51:55,000 1`,
		"x\n \t2026-12-21":                           `x\n` + " \t2026-12-21",
		"x\n\n2026-12-21":                            "x\n" + `\n2026-12-21`,
	} {
		if got := visible(activity.Lines, text, 1000); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
		if got := visible(t.Context(), text, 1000); strings.Contains(got, "\n") {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

// A value of a client cannot end an entry or reach the terminal.
func TestTextValue(t *testing.T) {
	var b bytes.Buffer
	New(&b).Logger().Warn("m", "a", "x\x1b[0m", "b", "y\nz", "c", "\xff", "d", "é")
	if want := ` m a="x\x1b[0m" b="y\nz" c="\xff" d=é` + "\n"; !strings.HasSuffix(b.String(), want) {
		t.Errorf("%q, want %q at the end", &b, want)
	}
}

func TestJSON(t *testing.T) {
	var b bytes.Buffer
	l := New(&b)
	l.Format = JSON
	log := l.Logger().With("who", "me").WithGroup("g")
	log.Info("hello\n  <there> \x1b\u009b\xff", "n", -3, "share", 0.5, "bad", math.NaN(), "ok", true, "took", time.Second, slog.Group("in", "a\"", "b"))
	if strings.Count(b.String(), "\n") != 1 || strings.ContainsAny(b.String(), "\x1b\u009b") {
		t.Errorf("%q", &b)
	}
	var got map[string]any
	if err := json.Unmarshal(b.Bytes(), &got); err != nil {
		t.Fatalf("%v: %s", err, &b)
	}
	at, source := got["time"].(string), got["source"].(string)
	if _, err := time.Parse("2006-01-02T15:04:05.000Z07:00", at); err != nil || !strings.HasPrefix(source, "format_test.go:") {
		t.Errorf("time %q, source %q", at, source)
	}
	delete(got, "time")
	delete(got, "source")
	want := map[string]any{
		"level": "INFO", "message": `hello\n  <there> \x1b\u009b\xff`, "who": "me",
		"g.n": -3., "g.share": 0.5, "g.bad": "NaN", "g.ok": true, "g.took": "1s", "g.in.a\"": "b",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Whatever a message contains, it is one line of limited length.
func TestOneEntry(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var text, object bytes.Buffer
		message := string(rapid.SliceOf(rapid.OneOf(rapid.Byte(), rapid.SampledFrom([]byte("\n 2026-12-21")))).Draw(t, "message"))
		message = strings.Repeat(message, rapid.SampledFrom([]int{1, 10, 1000}).Draw(t, "times"))
		New(&text).Logger().Info(message, "value", message)
		l := New(&object)
		l.Format = JSON
		l.Logger().Info(message, "value", message)
		for _, b := range [][]byte{text.Bytes(), object.Bytes()} {
			if len(b) > maxLine || bytes.IndexByte(b, '\n') != len(b)-1 || !utf8.Valid(b) || bytes.ContainsFunc(b[:len(b)-1], unicode.IsControl) {
				t.Errorf("not one short line of text: %q", b)
			}
		}
		if !json.Valid(object.Bytes()) {
			t.Errorf("not JSON: %q", &object)
		}
	})
}
