package dataset

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// render reads everything and returns a line for each row: NAME=TEXT for values of
// unknown type, NAME="TEXT" for texts and NAME:NUMBER for numbers.
func render(r io.Reader, o Options) (string, error) {
	d, err := Open(r, o)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for {
		row, err := d.Read()
		if errors.Is(err, io.EOF) {
			return b.String(), nil
		}
		if err != nil {
			return b.String(), err
		}
		for i, v := range row {
			if i > 0 {
				b.WriteByte(' ')
			}
			b.WriteString(d.Names()[v.Column])
			switch v.Kind {
			case Number:
				fmt.Fprintf(&b, ":%v", v.Number)
			case Text:
				fmt.Fprintf(&b, "=%q", v.Text)
			default:
				b.WriteString("=" + v.Text)
			}
		}
		b.WriteByte('\n')
	}
}

func zipped(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = io.WriteString(z, text) // to memory
	_ = z.Close()
	return b.String()
}

func utf16(text string) string {
	b := []byte{0xff, 0xfe}
	for _, r := range text {
		b = append(b, byte(r), byte(r>>8))
	}
	return string(b)
}

func TestRead(t *testing.T) {
	for _, test := range []struct {
		name, text string
		options    Options
		want       string
	}{
		{"names", "a,b\n1,x\n2,y\n", Options{}, "a=1 b=x\na=2 b=y\n"},
		{"no names", "1,x\n2,y\n", Options{}, "column1=1 column2=x\ncolumn1=2 column2=y\n"},
		{"Windows", "\xef\xbb\xbfa,b\r\n1,x\r\n", Options{}, "a=1 b=x\n"},
		{"Excel", "Preis;Stück\r\n3,50;2\r\n12,25;1\r\n", Options{}, "Preis=3,50 Stück=2\nPreis=12,25 Stück=1\n"},
		{"decimal commas everywhere", "1,5;2,5;3,5\n4,5;5,5;6,5\n", Options{}, "column1=1,5 column2=2,5 column3=3,5\ncolumn1=4,5 column2=5,5 column3=6,5\n"},
		{"Excel's separator", "sep=|\r\na|b\r\n1|2\r\n", Options{}, "a=1 b=2\n"},
		{"Excel's Unicode text", utf16("größe\tname\n1\tЖ\n"), Options{}, "größe=1 name=Ж\n"},
		{"Latin-1", "stra\xdfe,n\nM\xfcnchen,1\n", Options{}, "straße=München n=1\n"},
		{"Windows-1252", "a,n\n5 \x80,1\n", Options{}, "a=5 € n=1\n"},
		{"gzip", zipped("a,b\n1,x\n"), Options{Name: "x.csv.gz"}, "a=1 b=x\n"},
		{"quotes", "a,b\n\"x, \"\"y\"\"\nz\",1\n5\" pipe,2\n", Options{}, "a=x, \"y\"\nz b=1\na=5\" pipe b=2\n"},
		{"missing values", "a,b,c,d,e,f\n1,,NA,nan,?,null\n1,2,3,4,5,6\n", Options{}, "a=1\na=1 b=2 c=3 d=4 e=5 f=6\n"},
		{"equal and empty names", "a,a,,a\n1,2,3,4\n", Options{}, "a=1 a_2=2 column3=3 a_3=4\n"},
		{"ragged rows", "a,b\n1\n1,2,3\n\n4,5\n", Options{}, "a=1\na=1 b=2 column3=3\na=4 b=5\n"},
		{"names without numbers", "family,first\nx,a\nx,b\ny,c\n", Options{}, "family=x first=a\nfamily=x first=b\nfamily=y first=c\n"},
		{"no names without numbers", "x,a\nx,b\ny,c\n", Options{}, "column1=x column2=a\ncolumn1=x column2=b\ncolumn1=y column2=c\n"},
		{"years as names", "name,2023\nx,1\n", Options{Header: "yes"}, "name=x 2023=1\n"},
		{"no names after all", "x,y\n1,2\n", Options{Header: "no"}, "column1=x column2=y\ncolumn1=1 column2=2\n"},
		{"one column", "a\n1\n2\n", Options{}, "a=1\na=2\n"},
		{"tabs", "a\tb\n1,5\t\"x\"\n", Options{Name: "x.tsv"}, "a=1,5 b=x\n"},
		{"JSON", "{\"a\": 1, \"user\": {\"age\": 31, \"tags\": [\"x\"]}}\n\n{\"a\": null, \"b\": \"5\", \"c\": true}", Options{},
			"user/tags[0]=\"x\" a:1 user/age:31\nb=\"5\" c:1\n"},
		{"a JSON array", "[\n{\"a\": 1},\n{\"a\": 2}\n]\n", Options{}, "a:1\na:2\n"},
		{"LIBSVM", "+1 1:0.5 3:1 # comment\n-1 2:2\n", Options{}, "label=+1 1:0.5 3:1\nlabel=-1 2:2\n"},
		{"LIBSVM for ranking", "2 qid:1 1:5\n", Options{}, "label=2 1:5\n"},
		{"VW", "1 |n price:2 old house |s:2 x:3\n-1 0.5 'tag|n new\n| price:1 a b\n", Options{},
			"label=1 n/price:2 n=\"old house\" s/x:6\nlabel=-1 n=\"new\"\nprice:1 text=\"a b\"\n"},
	} {
		got, err := render(strings.NewReader(test.text), test.options)
		if diff := cmp.Diff(test.want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got)\n%s", test.name, err, diff)
		}
	}
}

func TestErrors(t *testing.T) {
	for _, test := range []struct{ name, text, want string }{
		{"x.csv", " \n", "the file is empty"},
		{"x.xlsx", "PK\x03\x04\x14\x00", "the file is not text; save spreadsheets as CSV, and extract archives first"},
		{"x.csv", "a,b\n1,\"" + strings.Repeat("x\n", maxRecord), "row 2: the row is too long; is a quote missing?"},
		{"x.vw", "1 |a " + strings.Repeat("x", maxRecord), "row 1: the row is too long; is a quote missing?"},
		{"x.json", `{"a": "` + strings.Repeat("x", maxRecord), "row 1: the row is too long; is a quote missing?"},
		{"x.json", "{\"a\": 1}\n{\"a\": x}\n", "row 2: not JSON: invalid character 'x' looking for beginning of value"},
		{"x.json", "5", "row 1: not a JSON object"},
		{"x.svm", "1 1:x", `row 1: the value of "1" is not a number: "x"`},
		{"x.svm", "1 x y", `row 1: "x" is not INDEX:VALUE`},
		{"x.vw", "1 a:2", `row 1: there is no | in "1 a:2"`},
		{"x.vw", "1 |a:b c", `row 1: the scale of the namespace "a" is not a number: "b"`},
		{"x.csv.gz", "\x1f\x8bx", "decompress: unexpected EOF"},
	} {
		if _, err := render(strings.NewReader(test.text), Options{Name: test.name}); err == nil || err.Error() != test.want {
			t.Errorf("%s, %.20q: %v, want %s", test.name, test.text, err, test.want)
		}
	}
	if _, err := Open(strings.NewReader("x"), Options{Format: "xls"}); err == nil {
		t.Error("opened an unknown format")
	}
}

// maxColumns limits the columns that a file can make a Reader allocate.
func TestTooManyColumns(t *testing.T) {
	need.Sequential(t)
	var b strings.Builder
	for i := range maxColumns + 1 {
		if i%100000 == 0 {
			b.WriteString("\n1")
		}
		fmt.Fprintf(&b, " %d:1", i)
	}
	for format, text := range map[Format]string{LIBSVM: b.String(), CSV: strings.Repeat("a,", maxColumns) + "\n1,2\n"} {
		if _, err := render(strings.NewReader(text), Options{Format: format, Header: "yes"}); !errors.Is(err, errColumns) {
			t.Errorf("%s: %v, want %v", format, err, errColumns)
		}
	}
}

func FuzzRead(f *testing.F) {
	for i, text := range []string{
		"a,b\n1,x\n", "a;b\n1,5;x\n", "sep=;\r\n\"a\nb\";2", "{\"a\": {\"b\": [1]}}", "[{\"a\": 1}]",
		"1 1:2 # x", "1 2 'x|a:2 b:3 c |d", "\xff\xfea\x00,\x00b\x00", zipped("a\tb\n"), "\xef\xbb\xbf\x80,\x81",
	} {
		f.Add([]byte(text), uint8(i))
	}
	formats := append(Formats(), "")
	f.Fuzz(func(t *testing.T, text []byte, format uint8) {
		d, err := Open(bytes.NewReader(text), Options{Format: formats[int(format)%len(formats)]})
		for err == nil {
			var row []Value
			row, err = d.Read()
			for _, v := range row {
				if v.Column < 0 || int(v.Column) >= len(d.Names()) || v.Kind == Number && v.Number-v.Number != 0 || !utf8.ValidString(v.Text) {
					t.Fatalf("%+v of %d columns", v, len(d.Names()))
				}
			}
		}
	})
}

func BenchmarkRead(b *testing.B) {
	row := "5.1,3.5,1.4,0.2,12,some text,\"a, quoted one\",x\n"
	for _, test := range []struct {
		format Format
		row    string
	}{
		{CSV, row}, {JSON, `{"a": 5.1, "b": 3.5, "c": 1.4, "d": 0.2, "text": "some text", "user": {"age": 5}}` + "\n"},
		{LIBSVM, "1 1:5.1 2:3.5 3:1.4 4:0.2 5:12\n"}, {VW, "1 |n a:5.1 b:3.5 c:1.4 |t some more text\n"},
	} {
		text := strings.Repeat(test.row, 10000)
		b.Run(string(test.format), func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			b.ReportAllocs()
			for b.Loop() {
				d, err := Open(strings.NewReader(text), Options{Format: test.format})
				for err == nil {
					_, err = d.Read()
				}
				if !errors.Is(err, io.EOF) {
					b.Fatal(err)
				}
			}
		})
	}
}
