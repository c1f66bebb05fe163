// Package datasettest reads files for the tests of package dataset and of the readers below it.
package datasettest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// Render reads everything and returns a line for each row: NAME=TEXT for values of
// unknown type, NAME="TEXT" for texts and NAME:NUMBER for numbers. The notes follow.
func Render(r io.Reader, o dataset.Options) (string, error) {
	d, err := dataset.Open(context.Background(), r, o)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for {
		row, err := d.Read()
		if errors.Is(err, io.EOF) {
			for _, note := range d.Notes() {
				b.WriteString("! " + note + "\n")
			}
			return b.String(), nil
		}
		if err != nil {
			return b.String(), err
		}
		for i, v := range row.Values {
			if i > 0 {
				b.WriteByte(' ')
			}
			b.WriteString(d.Names()[v.Column])
			switch v.Kind {
			case dataset.Number:
				fmt.Fprintf(&b, ":%v", v.Number)
			case dataset.Text:
				fmt.Fprintf(&b, "=%q", v.Text)
			default:
				b.WriteString("=" + v.Text)
			}
		}
		b.WriteByte('\n')
	}
}

// UTF16 encodes a text in UTF-16 with a byte order mark.
func UTF16(text string) string {
	b := []byte{0xff, 0xfe}
	for _, r := range text {
		b = append(b, byte(r), byte(r>>8))
	}
	return string(b)
}

// Expect checks what Render returns for a file.
func Expect(t *testing.T, file io.Reader, o dataset.Options, want string) {
	t.Helper()
	got, err := Render(file, o)
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got)\n%s", err, diff)
	}
}
