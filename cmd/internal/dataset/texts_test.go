package dataset_test

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

func TestTexts(t *testing.T) {
	for _, test := range []struct {
		name, text string
		options    dataset.Options
		want       string
	}{
		{"lines", "\xef\xbb\xbfa, b\r\n\r\n# \"c\r\nNA\r\n \r\n", dataset.Options{Format: dataset.Lines}, "text=\"a, b\"\n\ntext=\"# \\\"c\"\ntext=\"NA\"\n\n"},
		{"lines to learn", "a\n\nb", dataset.Options{Format: dataset.Lines, NoFields: true, TextName: "body"}, "body=\"a\"\nbody=\"b\"\n"},
		{"lines like a workbook", "PK\x03\x04 is its magic", dataset.Options{Format: dataset.Lines}, "text=\"PK\\x03\\x04 is its magic\"\n"},
		{"fastText", zipped("__label__NA a\nb __label__1 __label__2\nc\n"), dataset.Options{Format: dataset.FastText},
			"text=\"a\" label=NA\ntext=\"b\" label=1\ntext=\"c\"\n! line 2 (\"b __label__1 __label__2\"): " + string(rowdata.SeveralLabels) + "\n"},
		{"document", datasettest.UTF16("größe,\r\n\r\nb\r\n"), dataset.Options{Format: dataset.Folders}.WithLabel("x"), "text=\"größe,\\n\\nb\" label=x\n"},
	} {
		got, err := datasettest.Render(strings.NewReader(test.text), test.options)
		if diff := cmp.Diff(test.want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got)\n%s", test.name, err, diff)
		}
	}
}

func TestLongDocumentIsCut(t *testing.T) {
	d, err := dataset.Open(t.Context(), strings.NewReader(strings.Repeat("語", dataset.MaxDocument)), dataset.Options{Format: dataset.Folders})
	if err != nil {
		t.Fatal(err)
	}

	row, err := d.Read()
	text := row.Values[0].Text
	if err != nil || utf8.RuneCountInString(text) != dataset.MaxDocument/len("語") || strings.Trim(text, "語") != "" {
		t.Errorf("the text has %d bytes, and begins with %q; %v", len(text), rowdata.Short(text), err)
	}
	if notes := d.Notes(); len(notes) != 1 || !strings.Contains(notes[0], "only the first") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestLateCommasInOneColumn(t *testing.T) {
	const sampled = 100
	lines := ""
	for i := range sampled {
		lines += fmt.Sprintln(strings.Repeat("word ", i%5), "and", i)
	}

	for late, isText := range map[string]bool{"please, wake me": true, "text,label": false} {
		o := dataset.Options{Names: []string{"text", "label"}, Fallback: &dataset.Fallback{Lines: true}}
		d, err := dataset.Open(t.Context(), strings.NewReader(lines+late), o)
		if err != nil {
			t.Fatal(err)
		}
		o.Fallback.Accept(d)

		var row dataset.Row
		for range sampled + 1 {
			row, err = d.Read()
		}
		if isWhole := err == nil && row.Values[0].Text == late; isWhole != isText {
			t.Errorf("%q: got %v, %v", late, row, err)
		}
	}
}
