package charset

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"
)

func named(t *testing.T, name string) Encoding {
	t.Helper()
	e, err := Named(name)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// decode returns the text of a file, and checks that it is the same if the bytes arrive one by one.
func decode(t *testing.T, e Encoding, file string) (string, error) {
	t.Helper()
	e = e.OrMarked([]byte(file))
	text, err := io.ReadAll(e.NewReader(bufio.NewReader(strings.NewReader(file))))

	slow, slowErr := io.ReadAll(e.NewReader(bufio.NewReader(iotest.OneByteReader(strings.NewReader(file)))))
	if string(slow) != string(text) || (slowErr == nil) != (err == nil) {
		t.Errorf("%.40q is %.40q, %v, but byte by byte %.40q, %v", file, text, err, slow, slowErr)
	}
	return string(text), err
}

func TestValidText(t *testing.T) {
	const genuine = "a\ufffd\ufffd😀\ufffdé"
	for name, word := range map[string]string{
		"": genuine, "utf8": genuine, "utf-16": genuine, "utf-16be": genuine, "utf-32": genuine, "gb18030": genuine,
		"windows-1250": "Číslo", "cp932": "表", "Shift-JIS": "ﾃｽﾄ", "euc_jp": "男", "ISO-2022-JP": "東京", "gbk": "金额",
		"big5": "功", "latin-1": "é", "IBM037": "é",
	} {
		e, want := named(t, name), strings.Repeat(word+",1\n", 3000)
		files := []string{string(e.encode(want))}
		for _, m := range marked {
			files = append(files, m.mark+string(m.encode(want)))
		}

		for _, file := range files {
			if got, err := decode(t, e, file); got != want || err != nil {
				t.Errorf("%.20q with the encoding %q is %.20q, %v", file, name, got, err)
			}
		}
	}
}

func TestInvalidText(t *testing.T) {
	for _, test := range []struct{ name, encoding, file, before string }{
		{"Latin-1", "", "caf\xe9\n", "caf"},
		{"cut UTF-8", "", "東\xe4\xba", "東"},
		{"named UTF-8", "utf-8", "\ufffd\xff", "\ufffd"},
		{"ASCII", "ASCII", "caf\xe9\n", "caf"},
		{"the mark of UTF-8 overrides the option", "windows-1252", "\ufeffcaf\xe9\n", "caf"},
		{"cut UTF-16", "", "\xff\xfea\x00b", "a"},
		{"half of a surrogate pair", "", "\xfe\xff\xff\xfd\x00a\xd8\x3d\x00b", "\ufffda"},
		{"half of a pair before U+FFFD", "utf-16le", "a\x00\x3d\xd8\xfd\xff", "a"},
		{"beyond Unicode", "utf-32be", "\x00\x00\x00a\x00\x11\x00\x00", "a"},
		{"cut Shift-JIS", "shift_jis", "\x93\x8c\x8b", "東"},
		{"unassigned in Shift-JIS", "shift_jis", "a\x85\x40b", "a"},
		{"Shift-JIS as EUC-JP", "euc-jp", "a\x93\x8c", "a"},
		{"ISO-2022-JP", "iso-2022-jp", "\x1b$BEl\xff", "東"},
		{"GB 18030", "gb18030", "\x84\x31\xa4\x37a\xff", "\ufffda"},
		{"undefined in Windows-1252", "windows-1252", "\xe9\x81", "é"},
		{"late", "windows-1251", strings.Repeat("\xff", 9000) + "\x98", strings.Repeat("я", 9000)},
	} {
		got, err := decode(t, named(t, test.encoding), test.file)
		if got != test.before || !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %.40q, %v; want %.40q and an error", test.name, got, err, test.before)
		}
	}
}

func TestStoredModelGetsUndefinedBytesOfWindows1252(t *testing.T) {
	got, err := decode(t, named(t, "windows-1252").ForStoredModel(), "\x81\x8d\x8f\x90\x9d\x93")
	if want := strings.Repeat("\ufffd", 5) + "“"; got != want || err != nil {
		t.Errorf("%q, %v; want %q", got, err, want)
	}

	for name, file := range map[string]string{"": "\x81", "shift_jis": "\x81", "windows-1250": "\x81", "windows-1252": "\ufeff\x81"} {
		if _, err := decode(t, named(t, name).ForStoredModel(), file); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q with the encoding %q: %v", file, name, err)
		}
	}
}

func TestUnknownNames(t *testing.T) {
	for _, name := range []string{"klingon", "iso-2022-kr", "utf-7", " "} {
		if _, err := Named(name); !errors.Is(err, ErrUnknown) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func FuzzValidator(f *testing.F) {
	for _, text := range []string{"", "plain", "東京😀é", "東\xe4\xba", "a\xffb", "\x80\x80\x80", "é\x80a"} {
		for room := range uint8(14) {
			f.Add([]byte(text), room, false)
			f.Add([]byte(text), room, true)
		}
	}
	f.Fuzz(func(t *testing.T, src []byte, room uint8, atEOF bool) {
		outcome := func(v transform.Transformer) string {
			dst := make([]byte, room)
			written, read, err := v.Transform(dst, src, atEOF)
			return fmt.Sprintf("%q of %d bytes, %v", dst[:written], read, err)
		}
		if got, want := outcome(validator{}), outcome(encoding.UTF8Validator); got != want {
			t.Errorf("%s; want %s", got, want)
		}
	})
}

func BenchmarkValidator(b *testing.B) {
	for name, row := range map[string]string{"ASCII": "5.1,3.5,some text\n", "Japanese": "5.1,東京都の天気\n"} {
		src := []byte(strings.Repeat(row, 150))
		dst := make([]byte, len(src))
		for kind, v := range map[string]transform.Transformer{"own": validator{}, "library": encoding.UTF8Validator} {
			b.Run(name+"/"+kind, func(b *testing.B) {
				b.SetBytes(int64(len(src)))
				for b.Loop() {
					if _, _, err := v.Transform(dst, src, true); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
