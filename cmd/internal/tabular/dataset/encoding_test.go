package dataset

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
)

func encoded(t *testing.T, c *charset, text string) string {
	t.Helper()
	raw, err := c.NewEncoder().String(text)
	if err != nil {
		t.Fatalf("%q in %s: %v", rowdata.Short(text), c.name, err)
	}
	return raw
}

// readsAs checks that a file has the rows of a text in UTF-8, and returns its notes.
func readsAs(t *testing.T, file, text string, o Options) string {
	t.Helper()
	got, err := render(strings.NewReader(file), o)
	rows, notes, _ := strings.Cut(got, "! ")

	o.Encoding = nil
	want, _ := render(strings.NewReader(text), o)
	if err != nil || rows != want || want == "" {
		t.Errorf("%v: the rows end with %q, want %q", err, rows[max(len(rows)-80, 0):], want[max(len(want)-80, 0):])
	}
	return notes
}

func TestCharsetOfFewWords(t *testing.T) {
	const japanese = "東京 大阪 山田 男,女 はい りんご ソ 表示 ポンプ 気温(℃) 100円 1月5日 Tシャツ iPhoneケース ｺｰﾋｰ ﾔﾏﾀﾞ,ﾀﾛｳ ｶ)ﾐﾂﾋﾞｼ ＡＢＣ ○,× 果物,野菜"
	const european = "straße München 5€ don’t l’école Škoda Œufs °C µg/m³ W/m²·K AÇÃO ação Größe GRÖßE PÄÄ créée £5–£10 ££££ •••• —— §§ " +
		"1990’s “A”|x ±½ ¿Él ÅÄÖ Þórður ÞÓRÐUR rock’n’roll élève ÉTÉ ½–¾ Nº «É» 5‰|x ‚ja‘|x it´s CAFÉ® ÄÖÜäöüß ¤5"
	for c, texts := range map[*charset]string{shiftJIS: japanese, eucJP: japanese, western: european} {
		for text := range strings.FieldsSeq(texts) {
			if got := guessCharset(encoded(t, c, text), nil); got != c {
				t.Errorf("%s in %s is taken for %s", text, c.name, got.name)
			}
		}
	}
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
		for _, c := range []*charset{shiftJIS, eucJP} {
			notes := readsAs(t, encoded(t, c, text), text, Options{})
			if !strings.Contains(notes, "read as "+c.name) || strings.Count(notes, "\n") != 1 {
				t.Errorf("%q in %s has the notes %q", rowdata.Short(text), c.name, notes)
			}
		}
	}
}

func TestGuessesAreNamed(t *testing.T) {
	long := "a,n\n" + strings.Repeat("東", sample/2) + ",1\n"
	for _, test := range []struct{ file, text, note string }{
		{"stra\xdfe,n\nM\xfcnchen,1\n", "straße,n\nMünchen,1\n", `the file is not in UTF-8, and is read as Windows-1252, as in "straße"`},
		{"a,n\n5 \x80,1\n", "a,n\n5 €,1\n", "Windows-1252"},
		{"a,n\n東京,1\np\xeache,2\né,3\n", "a,n\n東京,1\npêche,2\né,3\n", "some lines are not in UTF-8, and are read as Windows-1252"},
		{"a,n\ncafé,1\n\x93\x8c\x8b\x9e,2\né,3\n", "a,n\ncafé,1\n東京,2\né,3\n", "some lines are not in UTF-8, and are read as Shift-JIS"},
		{"a,n\nx\x81,1\n", "a,n\nx\ufffd,1\n", "line 2: " + string(rowdata.Undecodable)},
		{long, long, ""},
	} {
		notes := readsAs(t, test.file, test.text, Options{})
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
		e, err := EncodingNamed(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"a,n\n" + word + ",1\n", `{"a": "` + word + `"}`} {
			for _, file := range []string{encoded(t, e.stated, text), "\ufeff" + text, utf16(text)} {
				if notes := readsAs(t, file, text, Options{Encoding: e}); notes != "" {
					t.Errorf("%s: %s", name, notes)
				}
			}
		}
	}

	notes := readsAs(t, "a,n\né,1\n", "a,n\nÃ©,1\n", Options{Encoding: &Encoding{stated: western}})
	if !strings.Contains(notes, "seems to be in UTF-8") {
		t.Errorf("a file in UTF-8 has the notes %q", notes)
	}
	for _, name := range []string{"klingon", "iso-2022-kr", "utf-7"} {
		if _, err := EncodingNamed(name); !errors.Is(err, ErrUnknownEncoding) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAmbiguousFileIsReadLikeTheOneBefore(t *testing.T) {
	o := Options{Encoding: &Encoding{}}
	for _, text := range []string{"a,n\n女性,1\n", "a,n\n男,1\n"} {
		readsAs(t, encoded(t, shiftJIS, text), text, o)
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
	d, err := Open(t.Context(), r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(w, encoded(t, shiftJIS, "東京,2\n")+"\x93")
	for _, want := range []string{"x", "東京"} {
		if row, err := d.Read(); err != nil || row.Values[0].Text != want {
			t.Fatalf("%v, %v, want %s", row, err, want)
		}
	}
}
