package dataset_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/japanese"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
)

// In Shift-JIS, the second byte of a character can be a backslash, a bar or a brace.
func TestShiftJIS(t *testing.T) {
	shiftJIS, err := charset.Named("shift_jis")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		"商品,n\r\nコーヒー①,1\r\n",
		"商品,n\rりんご,1\rみかん,2\r",
		"品名|n\nポンプ|1\n鋼|2\n",
		"a,n\n\"x\",0\n\"予定表\",1\n\"ソ\\\"ソ\",2\n",
		`{"表": "ソ\"\\", "b": "ボマ"}` + "\n" + `{"表": "ﾃソ"}` + "\n",
		`[{"a": "性能"}, {"a": "ソース"}]`,
		"1 |品 ポンプ\n",
	} {
		want, err := datasettest.Render(strings.NewReader(text), dataset.Options{})
		if err != nil {
			t.Fatal(err)
		}
		file, err := japanese.ShiftJIS.NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		datasettest.Expect(t, strings.NewReader(file), dataset.Options{Encoding: shiftJIS}, want)
		datasettest.Expect(t, strings.NewReader(zipped(file)), dataset.Options{Encoding: shiftJIS}, want)
	}
}

func TestInvalidTextNamesItsLine(t *testing.T) {
	for _, test := range []struct {
		name       string
		options    dataset.Options
		head, line string // the valid lines
		tail       string // has an invalid byte in its last line
	}{
		{name: "CSV", head: "a,b\n", line: "x,1\n", tail: "caf\xe9,2\n"},
		{name: "carriage returns", head: "a,b\r", line: "x,1\r", tail: "caf\xe9,2\r"},
		{name: "quotes", head: "a,b\r\n", line: "\"x\",1\r\n", tail: "\"x\r\ncaf\xe9\",2\r\n"},
		{name: "cut TSV", head: "a\tb\n", line: "1\tx\n", tail: "2\t\xe6\x9d"},
		{name: "skipped title", options: dataset.Options{Skip: 1}, head: "title\na,b\n", line: "x,1\n", tail: "\xe9,2\n"},
		{name: "JSON lines", line: "{\"a\": 1}\n", tail: "{\"a\": \"caf\xe9\"}\n"},
		{name: "cut JSON lines", line: "{\"a\": 1}\n", tail: "{\"a\": \"\xe6\x9d"},
		{name: "between objects", line: "{\"a\": 1}\n", tail: "\xbb{\"a\": 2}\n"},
		{name: "comment in JSON", line: "{\"a\": 1}\n", tail: "# caf\xe9\n"},
		{name: "JSON array", head: "[\n", line: "{\"a\": 1},\n", tail: "{\n\"a\": 1,\n\"b\": \"caf\xe9\"}]\n"},
		{name: "LIBSVM", line: "1 1:2\n", tail: "1 1:3 # caf\xe9\n"},
		{name: "Vowpal Wabbit", line: "1 |a b\n", tail: "1 |a caf\xe9\n"},
		{name: "lines", options: dataset.Options{Format: dataset.Lines}, line: "a text\n", tail: "caf\xe9\n"},
		{name: "fastText", options: dataset.Options{Format: dataset.FastText}, line: "__label__a b\n", tail: "__label__a caf\xe9\n"},
		{name: "document", options: dataset.Options{Format: dataset.Folders}, line: "a text\n", tail: "caf\xe9\n"},
	} {
		test.options.SkipBadLines = true
		for _, rows := range []int{3, 30000} { // within the sample, and beyond it
			text := test.head + strings.Repeat(test.line, rows) + test.tail
			lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\r' || r == '\n' })
			want := fmt.Sprintf("line %d: ", len(lines))

			for _, file := range []string{text, zipped(text)} {
				_, err := datasettest.Render(strings.NewReader(file), test.options)
				if !errors.Is(err, charset.ErrInvalid) || !strings.HasPrefix(err.Error(), want) {
					t.Errorf("%s after %d rows: %v; want %s", test.name, rows, err, want)
				}
			}
		}
	}
}
