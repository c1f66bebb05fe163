package charset_test

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/textinput"
)

func named(t *testing.T, name string) *charset.Encoding {
	t.Helper()
	e, err := charset.EncodingNamed(name)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// readsAs checks that a file has the rows of a text in UTF-8, and returns its notes.
func readsAs(t *testing.T, file, text string, o dataset.Options) string {
	t.Helper()
	got, err := datasettest.Render(strings.NewReader(file), o)
	rows, notes, _ := strings.Cut(got, "! ")

	o.Encoding = nil
	want, _ := datasettest.Render(strings.NewReader(text), o)
	if err != nil || rows != want || want == "" {
		t.Errorf("%v: the rows end with %q, want %q", err, rows[max(len(rows)-80, 0):], want[max(len(want)-80, 0):])
	}
	return notes
}

func TestJapaneseFiles(t *testing.T) {
	long := strings.Repeat("x", 1000)
	for _, text := range []string{
		"商品,n\r\nコーヒー①,1\r\n",
		"商品,n\rりんご,1\rみかん,2\r",
		"a,n\n1,東京",
		"a,n\n店,1\nﾃｽ,2\n店,3\nりんご,4\n", // Some lines are valid UTF-8.
		"品名|n\nポンプ|1\n鋼|2\n",
		"a,n\n\"予定表\",1\n\"ソ\"\"ソ\",2\n",
		"a,n\n\"x\",0\n\"予定表\",1\n\"ソ\\\"ソ\",2\n",
		`{"表": "ソ\"\\", "b": "ボマ"}` + "\n" + `{"表": "ﾃソ"}` + "\n" + `{"b": "店"}` + "\n",
		`[{"a": "性能"}, {"a": "ソース"}]`,
		"1 |品 ポンプ\n",
		"a,n\n" + strings.Repeat(long+",1\n", 70) + "男,2\n女,3\n",
		strings.Repeat(`{"a": "`+long+"\"}\n", 70) + `{"a": "表"}` + "\n" + `{"a": "りんご"}`,
	} {
		for _, name := range []string{"Shift-JIS", "EUC-JP"} {
			notes := readsAs(t, named(t, name).Encode(t, text), text, dataset.Options{})
			if !strings.Contains(notes, "read as "+name) || strings.Count(notes, "\n") != 1 {
				t.Errorf("%q in %s has the notes %q", rowdata.Short(text), name, notes)
			}
		}
	}
}

func TestGuessesAreNamed(t *testing.T) {
	long := "a,n\n" + strings.Repeat("東", textinput.SampleSize/2) + ",1\n"
	for _, test := range []struct{ file, text, note string }{
		{"stra\xdfe,n\nM\xfcnchen,1\n", "straße,n\nMünchen,1\n", `the file is not in UTF-8, and is read as Windows-1252, as in "straße"`},
		{"a,n\n5 \x80,1\n", "a,n\n5 €,1\n", "Windows-1252"},
		{"a,n\n東京,1\np\xeache,2\né,3\n", "a,n\n東京,1\npêche,2\né,3\n", "some lines are not in UTF-8, and are read as Windows-1252"},
		{"a,n\ncafé,1\n\x93\x8c\x8b\x9e,2\né,3\n", "a,n\ncafé,1\n東京,2\né,3\n", "some lines are not in UTF-8, and are read as Shift-JIS"},
		{"a,n\nx\x81,1\n", "a,n\nx\ufffd,1\n", "line 2: " + string(rowdata.Undecodable)},
		{long, long, ""},
	} {
		notes := readsAs(t, test.file, test.text, dataset.Options{})
		if !strings.Contains(notes, test.note) || test.note == "" && notes != "" {
			t.Errorf("%q has the notes %q, want %q", rowdata.Short(test.text), notes, test.note)
		}
	}
}

func TestStatedEncoding(t *testing.T) {
	for name, word := range map[string]string{
		"windows-1250": "Číslo", "cp932": "表", "Shift-JIS": "ﾃｽﾄ", "euc_jp": "男", "ISO-2022-JP": "東京", "gbk": "金额",
		"big5": "功", "latin-1": "é", "IBM037": "é", "utf-16be": "é", "utf-32": "é", "utf8": "é",
	} {
		e := named(t, name)
		for _, text := range []string{"a,n\n" + word + ",1\n", `{"a": "` + word + `"}`} {
			for _, file := range []string{e.Encode(t, text), "\ufeff" + text, datasettest.UTF16(text)} {
				if notes := readsAs(t, file, text, dataset.Options{Encoding: e}); notes != "" {
					t.Errorf("%s: %s", name, notes)
				}
			}
		}
	}

	notes := readsAs(t, "a,n\né,1\n", "a,n\nÃ©,1\n", dataset.Options{Encoding: named(t, "Windows-1252")})
	if !strings.Contains(notes, "seems to be in UTF-8") {
		t.Errorf("a file in UTF-8 has the notes %q", notes)
	}
	for _, name := range []string{"klingon", "iso-2022-kr", "utf-7"} {
		if _, err := charset.EncodingNamed(name); !errors.Is(err, charset.ErrUnknownEncoding) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAmbiguousFileIsReadLikeTheOneBefore(t *testing.T) {
	o := dataset.Options{Encoding: &charset.Encoding{}}
	for _, text := range []string{"a,n\n女性,1\n", "a,n\n男,1\n"} {
		readsAs(t, named(t, "Shift-JIS").Encode(t, text), text, o)
	}
	readsAs(t, "a,n\ndon\x92t,1\n", "a,n\ndon’t,1\n", o)
}

// The choice does not wait for more rows, and ignores a character that has arrived in part.
func TestEncodingOfPipe(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()

	io.WriteString(w, "a,n\nx,1\n")
	d, err := dataset.Open(t.Context(), r, dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(w, named(t, "Shift-JIS").Encode(t, "東京,2\n")+"\x93")
	for _, want := range []string{"x", "東京"} {
		if row, err := d.Read(); err != nil || row.Values[0].Text != want {
			t.Fatalf("%v, %v, want %s", row, err, want)
		}
	}
}
