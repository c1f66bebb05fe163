package learn

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/unicode"

	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

func inEncoding(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	raw, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

var utf16WithoutMark = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)

func TestNamedEncoding(t *testing.T) {
	for name, test := range map[string]struct {
		encoding  encoding.Encoding
		even, odd string
	}{
		"shift_jis":    {japanese.ShiftJIS, "果物", "野菜"},
		"windows-1251": {charmap.Windows1251, "Москва", "Казань"},
		"utf-16le":     {utf16WithoutMark, "Köln", "Nîmes"},
	} {
		text := labeled(test.even, test.odd)
		folder(t, map[string]string{"utf8.csv": text, "t.csv": inEncoding(t, test.encoding, text)})
		resultOf(t, "", "utf8.csv", "--label", "y")
		want, _ := predicted(t, "", "utf8.jubatus", "utf8.csv")

		warnings := resultOf(t, "", "t.csv", "--label", "y", "--test", "t.csv", "--encoding", name).Warnings
		got, _ := predicted(t, "", "t.jubatus", "t.csv", "--encoding", name)
		if !slices.EqualFunc(got, want, slices.Equal) || len(warnings) > 0 {
			t.Errorf("%s: %q, want %q; the warnings are %q", name, got[:2], want[:2], warnings)
		}
	}
}

func TestInvalidTextSavesNothing(t *testing.T) {
	rows := func(n int) string {
		return repeat("id,x,y", n-1, func(i int) string { return fmt.Sprint(i, ",w", i%5, ",", i%2) })
	}
	folder(t, nil)
	writeFiles(t, map[string]string{
		"good.csv":       rows(40),
		"bad.csv":        rows(40) + "1,caf\xe9,0\n",
		"late.csv":       rows(20000) + "1,caf\xe9,0\n",
		"undefined.csv":  rows(40) + "1,\x81\x8d,0\n",
		"marked.csv":     "\ufeff" + rows(40) + "1,caf\xe9,0\n",
		"wide.csv":       inEncoding(t, utf16WithoutMark, rows(40)),
		"parts/0.csv":    rows(40),
		"parts/1.csv":    rows(9) + "1,caf\xe9,0\n",
		"latin/a/1.txt":  "some words",
		"latin/b/2.txt":  "some words\nof a caf\xe9",
		"wide/a/1.txt":   "some words",
		"wide/b/2.txt":   inEncoding(t, utf16WithoutMark, "other words"),
		"wide/c/3.txt":   "further words",
		"accent/a/1.txt": "some words",
		"accent/b/2.txt": inEncoding(t, utf16WithoutMark, "words of a café"),
	})
	resultOf(t, "", "good.csv", "--label", "y", "--out", "m")
	model := fileText(t, "m.jubatus")

	const learn = "learn --label y --out m --bad-lines skip "
	for args, want := range map[string]string{
		learn + "bad.csv":                                            "bad.csv: line 41: ",
		learn + "late.csv":                                           "late.csv: line 20001: ",
		learn + "bad.csv --encoding shift_jis":                       "bad.csv: line 41: ",
		learn + "undefined.csv --encoding windows-1252":              "undefined.csv: line 41: ",
		learn + "marked.csv --encoding windows-1252":                 "marked.csv: line 41: ",
		learn + "wide.csv":                                           "wide.csv: line 1: ",
		learn + "bad.csv --from m.jubatus":                           "bad.csv: line 41: ",
		learn + "good.csv bad.csv":                                   "bad.csv: line 41: ",
		learn + "parts":                                              "parts/1.csv: line 10: ",
		learn + "good.csv --test late.csv":                           "late.csv: line 20001: ",
		learn + "good.csv --on id --otherwise 0 --outcomes late.csv": "late.csv: line 20001: ",
		"learn --out m latin":                                        "latin/b/2.txt: line 2: ",
		"learn --out m wide":                                         "wide/b/2.txt: line 1: ",
		"learn --out m accent":                                       "accent/b/2.txt: line 1: ",
		"predict m.jubatus late.csv":                                 "late.csv: line 20001: ",
	} {
		code, _, stderr := executeAny("", strings.Fields(args)...)
		if code != 1 || fileText(t, "m.jubatus") != model {
			t.Fatalf("%s: code %d, or the model was replaced\n%s", args, code, stderr)
		}
		expect(t, stderr, want, "--encoding", "shift_jis", "windows-1252")
	}
}

// After other errors in a pipe, learn saves what it has learned.
func TestInvalidTextInPipeSavesNothing(t *testing.T) {
	folder(t, nil)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	text := repeat("x,y", 20000, func(i int) string { return fmt.Sprint("w", i%5, ",", i%2) }) + "caf\xe9,0\n"
	var writing sync.WaitGroup
	defer writing.Wait()
	defer r.Close()
	writing.Go(func() {
		defer w.Close()
		w.WriteString(text)
	})

	code, _, stderr := execute("", fmt.Sprint("/dev/fd/", r.Fd()), "--label", "y", "--out", "m")
	if _, err := os.Stat("m.jubatus"); code != 1 || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("code %d, and the model has the error %v", code, err)
	}
	expect(t, stderr, "line 20002: ", "--encoding")
}

func TestInvalidRecordIsRejected(t *testing.T) {
	folder(t, nil)
	topic := kafkatest.Start(t).Topic(t, 1)
	topic.Write(t, `{"x": 1, "y": "café"}`, "{\"x\": 1, \"y\": \"caf\xe9\"}", `{"x": 2, "y": "tea"}`)

	code, _, stderr := execute("", topic.URL, "--label", "y", "--out", "m")
	if code != 0 {
		t.Fatalf("code %d:\n%s", code, stderr)
	}
	expect(t, stderr, "not valid UTF-8")
	labels, err := openClassifier(t, "m.jubatus").GetLabels(t.Context())
	if err != nil || !maps.Equal(labels, map[string]uint64{"café": 1, "tea": 1}) {
		t.Errorf("learned %v, %v", labels, err)
	}
}

func TestNamesOfFoldersMustBeUTF8(t *testing.T) {
	folder(t, nil)
	writeFiles(t, map[string]string{"t/city=K%F6ln/0.csv": labeled("p", "q"), "t/city=Bonn/0.csv": labeled("p", "q")})
	code, _, stderr := execute("", "t", "--label", "y")
	if code != 1 {
		t.Errorf("code %d", code)
	}
	expect(t, stderr, "city=K%F6ln/0.csv: ", "not valid UTF-8")
}

func TestBinaryFileBeforeTextsIsSkipped(t *testing.T) {
	folder(t, nil)
	for i := range 30 {
		text, label := intent(i)
		writeFiles(t, map[string]string{fmt.Sprint("mails/", label, "/", i): text})
	}
	writeFiles(t, map[string]string{"mails/alarm/0.png": "\x89PNG\r\n\x00\x00" + strings.Repeat("\xc1\xf7", 5000)})

	p := resultOf(t, "", "mails", "--linear")
	if p.Results[0].Learned.Examples != 30 {
		t.Errorf("%+v", p)
	}
	expect(t, strings.Join(p.Warnings, "\n"), "0.png: skipped")
}

// In Shift-JIS, these words have bytes that Windows-1252 leaves undefined: 0x81, 0x8d, 0x8f, 0x90 and 0x9d.
func TestModelOfGarbledText(t *testing.T) {
	file := inEncoding(t, japanese.ShiftJIS, "商品,y\n"+strings.Repeat("コーヒー,高級\n紅茶と水と抔,普通\n", 20))
	garbled, err := charmap.Windows1252.NewDecoder().String(file)
	if err != nil || strings.Count(garbled, "\ufffd") < 100 {
		t.Fatalf("the garbled text is %q, %v", garbled, err)
	}
	folder(t, map[string]string{"t.csv": file, "garbled.csv": garbled})
	resultOf(t, "", "garbled.csv", "--label", "y")

	want, _ := predicted(t, "", "garbled.jubatus", "garbled.csv")
	got, _ := predicted(t, "", "garbled.jubatus", "t.csv", "--encoding", "windows-1252")
	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("%q, want %q", got[:3], want[:3])
	}

	p := resultOf(t, "", strings.Fields("t.csv --label y --from garbled.jubatus --encoding windows-1252")...)
	if learned := p.Results[0].Learned; learned.Examples != 40 || learned.Accuracy != 1 {
		t.Errorf("the continued model has the result %+v", learned)
	}
}

func TestOutcomesHaveTheStatedEncoding(t *testing.T) {
	folder(t, map[string]string{
		"views.csv":  repeat("id,size", 40, func(i int) string { return fmt.Sprint("\xc8", i, ",", i%5) }),
		"clicks.csv": repeat("id,y", 17, func(i int) string { return fmt.Sprint("\xc8", 2*i, ",yes") }),
	})
	code, _, stderr := execute("", strings.Fields("views.csv --label y --outcomes clicks.csv --on id --otherwise no --encoding windows-1250")...)
	if code != 0 || !strings.Contains(stderr, "17 joined") {
		t.Errorf("code %d, %s", code, stderr)
	}
}
