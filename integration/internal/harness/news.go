package harness

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// The original's results on 20 Newsgroups with TutorialConfig, on the kind of machine named in docs/performance.md.
const (
	NewsRight     = 5343 // correct answers out of NewsTested
	NewsTolerance = 15
	NewsTrained   = 11314
	NewsTested    = 7532
	// The original takes 14.5 s on idle processors, and up to 31 s on shared
	// ones. The goal is a fifth of that.
	NewsCPU = 5800 * time.Millisecond
)

// Documents yields the labels and texts of the first n documents in a list. It
// converts the files from Latin-1 to UTF-8.
func Documents(t testing.TB, files map[string][]byte, list string, n int) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		lines := bufio.NewScanner(bytes.NewReader(files[list]))
		for i := 0; i < n && lines.Scan(); i++ {
			label, name, ok := strings.Cut(lines.Text(), ",")
			text, found := files[path.Clean(name)]
			if !ok || !found {
				t.Fatalf("%s: no file for %q", list, lines.Text())
			}
			if !yield(label, utf8FromLatin1(text)) {
				return
			}
		}
	}
}

func utf8FromLatin1(text []byte) []byte {
	b := make([]byte, 0, len(text)+len(text)/8)
	for _, c := range text {
		b = append(b, string(rune(c))...)
	}
	return b
}

// NewsFiles returns the files of 20 Newsgroups, which all tests share.
func NewsFiles(t testing.TB) map[string][]byte {
	t.Helper()
	need.Long(t)
	archive := need.Data(t, "20news-bydate.tar.gz")
	news.once.Do(func() { news.files, news.err = Untar(archive) })
	if news.err != nil {
		t.Fatal(news.err)
	}
	return news.files
}

var news struct {
	once  sync.Once
	files map[string][]byte
	err   error
}

// Untar returns the files of a compressed archive.
func Untar(name string) (map[string][]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	files := map[string][]byte{}
	archive := tar.NewReader(z)
	for {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if h.Typeflag != tar.TypeReg {
			continue
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", name, h.Name, err)
		}
		files[path.Clean(h.Name)] = text
	}
}
