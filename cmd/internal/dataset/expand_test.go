package dataset

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestFoldersLikePatterns(t *testing.T) {
	// The working directory looks like a pattern, too.
	root := filepath.Join(t.TempDir(), `[a] \b %d #1 実験`)
	for _, name := range []string{
		"[2027] trials/a.csv", "[2027] trials/[old]/b.csv", "[open/a.csv", `back\slash/a.csv`,
		"x1/a.csv", "x2/a.csv", "x[12]/notes.txt",
		"y1/a.csv", "y[1]/a.csv", "z1.csv", "z[1].csv",
	} {
		path := filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("a\n1\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(root)

	for _, test := range []struct {
		name    string
		want    []string
		skipped string
	}{
		{name: "[2027] trials/*.csv", want: []string{"[2027] trials/a.csv"}},
		{name: "[2027] trials/[ab].csv", want: []string{"[2027] trials/a.csv"}},
		{name: "[2027] trials/[old]/*", want: []string{"[2027] trials/[old]/b.csv"}},
		{name: "[2027] trials/**/b.csv", want: []string{"[2027] trials/[old]/b.csv"}},
		{name: `\[2027\] trials/?.csv`, want: []string{"[2027] trials/a.csv"}},
		{name: "[open/*.csv", want: []string{"[open/a.csv"}},
		{name: `back\slash/*.csv`, want: []string{`back\slash/a.csv`}},
		{name: "x[0-9]/*.csv", want: []string{"x1/a.csv", "x2/a.csv"}},
		{name: "x[12]/*.csv", want: []string{"x1/a.csv", "x2/a.csv"}},
		{name: "y[1]/*.csv", want: []string{"y[1]/a.csv"}, skipped: "y1/a.csv"},
		{name: "z[1].csv", want: []string{"z[1].csv"}},
		{name: "[2027] trials/*.json"},
		{name: "[2027] trials/missing/*.csv"},
	} {
		for _, dir := range []string{"", root + "/"} {
			l, err := Expand([]string{dir + test.name}, Options{})
			if err != nil {
				if test.want != nil || !errors.Is(err, fs.ErrNotExist) {
					t.Errorf("%s: %v", dir+test.name, err)
				}
				continue
			}

			var got []string
			for _, part := range l.Parts {
				got = append(got, strings.TrimPrefix(part.Path, dir))
			}
			notes := strings.Join(l.Notes(), "\n")
			notesAreRight := strings.Contains(notes, test.skipped) && (notes == "") == (test.skipped == "")
			if !slices.Equal(got, test.want) || !notesAreRight {
				t.Errorf("%s: got %q and %q, want %q and a note of %q", dir+test.name, got, notes, test.want, test.skipped)
			}
		}
	}
}
