package textinput_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
)

// Rows are there as soon as their lines have arrived, and a context ends the wait for more.
func TestPipe(t *testing.T) {
	t.Parallel()
	for _, text := range [][2]string{{"a,b\n1,2\n3,", "4\n"}, {"{\"a\": 1}\n{\"a\":", " 3}\n"}} {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		defer w.Close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		io.WriteString(w, text[0])
		d, err := dataset.Open(ctx, r, dataset.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, more := range []string{text[1], ""} {
			if !d.Await(time.Minute) {
				t.Fatalf("%q: no row", text)
			}
			if row, err := d.Read(); err != nil || len(row.Values) == 0 || d.Await(0) {
				t.Fatalf("%q: %v, %v, or another row", text, row, err)
			}
			io.WriteString(w, more)
		}
		cancel()
		if _, err := d.Read(); !errors.Is(err, context.Canceled) {
			t.Errorf("%q: %v after the end of the context", text, err)
		}
	}
}

func TestPipeWithCarriageReturns(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	io.WriteString(w, "a,b\r1,2\r")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	d, err := dataset.Open(ctx, r, dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if row, err := d.Read(); err != nil || len(row.Values) != 2 {
		t.Errorf("%v, %v", row, err)
	}
}

func TestZstd(t *testing.T) {
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	frames := encoder.EncodeAll([]byte("\"3\"\t4\n"), encoder.EncodeAll([]byte("a\tb\n1\t2\n"), nil))
	if got, err := datasettest.Render(bytes.NewReader(frames), dataset.Options{Name: "t.tsv.zst"}); err != nil || got != "a=1 b=2\na=3 b=4\n" {
		t.Errorf("got %q, %v", got, err)
	}

	long := encoder.EncodeAll([]byte("a,b\n"+strings.Repeat("\"1\",2\n", textinput.SampleSize)), nil)
	if _, err := datasettest.Render(bytes.NewReader(long[:len(long)-6]), dataset.Options{}); err == nil {
		t.Error("a truncated file is read")
	}

	const gigabyteWindow = "\x28\xb5\x2f\xfd\x00\xa0\x01\x00\x00"
	if _, err := datasettest.Render(strings.NewReader(gigabyteWindow), dataset.Options{}); !errors.Is(err, zstd.ErrWindowSizeExceeded) {
		t.Errorf("a large window: %v", err)
	}
}

// The decoder takes a few kilobytes at a time. The rest has arrived all the same, although the pipe is empty.
func TestPipeWithUndecodedLines(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()

	const count = 1500
	text := strings.Repeat("東京,1\n", count)
	io.WriteString(w, text)
	lines, err := textinput.Open(textinput.NewInput(t.Context(), r))
	if err != nil {
		t.Fatal(err)
	}
	lines.Decode(charset.Encoding{})
	if got := lines.Upcoming(); got != text {
		t.Fatalf("%d bytes are upcoming, want %d", len(got), len(text))
	}

	for range 2 {
		for i := range count {
			if !lines.Await(0) {
				t.Fatalf("line %d has not arrived", i+1)
			}
			if line, err := lines.Read(); line != "東京,1" || err != nil {
				t.Fatalf("%q, %v", line, err)
			}
		}
		io.WriteString(w, text)
	}
}

func TestPipeThatPausesWithinACharacter(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	io.WriteString(w, "a\n")
	d, err := dataset.Open(ctx, r, dataset.Options{Format: dataset.Lines})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ want, next string }{{"a", "東京\n\xe5"}, {"東京", "\xa4\xa7\n"}, {"大", ""}} {
		if row, err := d.Read(); err != nil || row.Values[0].Text != step.want {
			t.Fatalf("%v, %v, want %s", row, err, step.want)
		}
		io.WriteString(w, step.next)
	}
}
