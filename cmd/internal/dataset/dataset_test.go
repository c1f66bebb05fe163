package dataset_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/delimited"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

func zipped(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = io.WriteString(z, text) // to memory
	_ = z.Close()
	return b.String()
}

func TestRead(t *testing.T) {
	for _, test := range []struct {
		name, text string
		options    dataset.Options
		want       string
	}{
		{"names", "a,b\n1,x\n2,y\n", dataset.Options{}, "a=1 b=x\na=2 b=y\n"},
		{"no names", "1,x\n2,y\n", dataset.Options{}, "column1=1 column2=x\ncolumn1=2 column2=y\n"},
		{"Windows", "\xef\xbb\xbfa,b\r\n1,x\r\n", dataset.Options{}, "a=1 b=x\n"},
		{"Excel", "Preis;Stück\r\n3,50;2\r\n12,25;1\r\n", dataset.Options{}, "Preis=3,50 Stück=2\nPreis=12,25 Stück=1\n"},
		{"decimal commas everywhere", "1,5;2,5;3,5\n4,5;5,5;6,5\n", dataset.Options{}, "column1=1,5 column2=2,5 column3=3,5\ncolumn1=4,5 column2=5,5 column3=6,5\n"},
		{"Excel's separator", "sep=|\r\na|b\r\n1|2\r\n", dataset.Options{}, "a=1 b=2\n"},
		{"Excel's Unicode text", datasettest.UTF16("größe\tname\n1\tЖ\n"), dataset.Options{}, "größe=1 name=Ж\n"},
		{"gzip", zipped("a,b\n1,x\n"), dataset.Options{Name: "x.csv.gz"}, "a=1 b=x\n"},
		{"quotes", "a,b\n\"x, \"\"y\"\"\nz\",1\n5\" pipe,2\n", dataset.Options{}, "a=x, \"y\"\nz b=1\na=5\" pipe b=2\n"},
		{"missing values", "a,b,c,d,e,f\n1,,NA,nan,?,null\n1,2,3,4,5,6\n", dataset.Options{}, "a=1\na=1 b=2 c=3 d=4 e=5 f=6\n"},
		{"equal and empty names", "a,a,,a\n1,2,3,4\n", dataset.Options{}, "a=1 a_2=2 column3=3 a_3=4\n"},
		{"names without numbers", "family,first\nx,a\nx,b\ny,c\n", dataset.Options{}, "family=x first=a\nfamily=x first=b\nfamily=y first=c\n"},
		{"no names without numbers", "x,a\nx,b\ny,c\n", dataset.Options{}, "column1=x column2=a\ncolumn1=x column2=b\ncolumn1=y column2=c\n"},
		{"years as names", "name,2023\nx,1\n", dataset.Options{Header: "yes"}, "name=x 2023=1\n"},
		{"no names after all", "x,y\n1,2\n", dataset.Options{Header: "no"}, "column1=x column2=y\ncolumn1=1 column2=2\n"},
		{"one column", "a\n1\n2\n", dataset.Options{}, "a=1\na=2\n"},
		{"tabs", "a\tb\n1,5\t\"x\"\n", dataset.Options{Name: "x.tsv"}, "a=1,5 b=x\n"},
		{"JSON", "{\"a\": 1, \"user\": {\"age\": 31, \"tags\": [\"x\"]}}\n\n{\"a\": null, \"b\": \"5\", \"c\": true}", dataset.Options{},
			"user/tags[0]=x a:1 user/age:31\nb=5 c:1\n"},
		{"a JSON array", "[\n{\"a\": 1},\n{\"a\": 2}\n]\n", dataset.Options{}, "a:1\na:2\n"},
		{"LIBSVM", "+1 1:0.5 3:1 # comment\n-1 2:2\n", dataset.Options{}, "label=+1 1:0.5 3:1\nlabel=-1 2:2\n"},
		{"LIBSVM for ranking", "2 qid:1 1:5\n", dataset.Options{}, "label=2 1:5\n"},
		{"VW", "1 |n price:2 old house |s:2 x:3\n-1 0.5 'tag|n new\n| price:1 a b\n", dataset.Options{},
			"label=1 n/price:2 n=\"old house\" s/x:6\nlabel=-1 |importance:0.5 n=\"new\"\nprice:1 text=\"a b\"\n"},
	} {
		got, err := datasettest.Render(strings.NewReader(test.text), test.options)
		if diff := cmp.Diff(test.want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got)\n%s", test.name, err, diff)
		}
	}
}

func TestUnusualValues(t *testing.T) {
	for _, test := range []struct {
		text    string
		options dataset.Options
		want    string
	}{
		{"n,t\n1,\"Nice\" box\n2,x\n", dataset.Options{}, "n=1 t=\"Nice\" box\nn=2 t=x\n"},
		{"n,t\n1,\"say \"hi\" to, Bob\"\n2,x\n3,y\n", dataset.Options{}, "n=1 t=say \"hi\" to, Bob\nn=2 t=x\nn=3 t=y\n"},
		{"n,t\n\"1,099.14\"\t,x\n", dataset.Options{}, "n=1,099.14 t=x\n"},
		{"n, t, y\n1, \"red, dark\" , a\n", dataset.Options{}, "n=1 t=red, dark y=a\n"},
		{"n\tt\n1\t\"Nice\n2\tx\n3\t5 inches\"\n", dataset.Options{}, "n=1 t=\"Nice\nn=2 t=x\nn=3 t=5 inches\"\n"},
		{"n\tt\n1\tx\n2\t\"Nice\n", dataset.Options{}, "n=1 t=x\nn=2 t=\"Nice\n"},
		{"n\tt\n1\t\"two\nlines\"\n2\tx\n", dataset.Options{}, "n=1 t=two\nlines\nn=2 t=x\n"},
		{"n,t\n1,\"Nice\n2,x\n3,5 inches\"\n", dataset.Options{NoQuotes: true}, "n=1 t=\"Nice\nn=2 t=x\nn=3 t=5 inches\"\n"},
		{"n,t\n1,\"Nice\n2,x\n3,y\"\n", dataset.Options{}, "n=1 t=Nice\n2,x\n3,y\n! line 2 (\"1,\\\"Nice\"): " + string(rowdata.RowsInQuotes) + "\n"},
		{"\"a b\" c\n\"x y\" 1\nz 2\n", dataset.Options{}, "a b=x y c=1\na b=z c=2\n"},
		{"a\tb\nr1\t1\tx\nr2\t2\ty\n", dataset.Options{}, "row=r1 a=1 b=x\nrow=r2 a=2 b=y\n! line 1: " + string(rowdata.RowNames) + "\n"},
		{"a,b\n1\n4,5\n6,7\n", dataset.Options{}, "a=1\na=4 b=5\na=6 b=7\n! line 2 (\"1\"): " + string(rowdata.FewerFields) + "\n"},
		{"0,1,y\n5,6,a\n7,8,a\n", dataset.Options{}, "0=5 1=6 y=a\n0=7 1=8 y=a\n"},
		{"2024,y\n5,a\n7,a\n", dataset.Options{}, "2024=5 y=a\n2024=7 y=a\n"},
		{"2024,b\n2023,a\n2022,a\n", dataset.Options{}, "column1=2024 column2=b\ncolumn1=2023 column2=a\ncolumn1=2022 column2=a\n"},
		{"$5,a\n$6,b\n$7,b\n", dataset.Options{}, "column1=$5 column2=a\ncolumn1=$6 column2=b\ncolumn1=$7 column2=b\n"},
		{"text,Y\nhi,a\nho,b\n", dataset.Options{Names: []string{"y"}}, "text=hi Y=a\ntext=ho Y=b\n"},
		{"#,y\n1,#a\n", dataset.Options{}, "#=1 y=#a\n"},
		{"a,b\n", dataset.Options{}, ""},
		{"s,s,k\nl,w,y\n1,2,a\n3,4,a\n", dataset.Options{}, "l=1 w=2 y=a\nl=3 w=4 y=a\n! line 1 (\"s,s,k\"): " + string(rowdata.BeforeTable) + "\n"},
		{"l,w,y\ncm,cm,kind\n1,2,a\n3,4,a\n", dataset.Options{}, "l=1 w=2 y=a\nl=3 w=4 y=a\n! line 2 (\"cm,cm,kind\"): " + string(rowdata.Units) + "\n"},
		{",l,y\nno,cm,-\n0,2,a\n1,4,a\n", dataset.Options{}, "column1=0 l=2 y=a\ncolumn1=1 l=4 y=a\n! line 2 (\"no,cm,-\"): " + string(rowdata.Units) + "\n"},
		{"l,w,y\n-,-,b\n1,2,a\n3,4,a\n", dataset.Options{}, "l=- w=- y=b\nl=1 w=2 y=a\nl=3 w=4 y=a\n"},
		{"name,number\npadded\x00,1000000\n", dataset.Options{}, "name=padded\x00 number=1000000\n"},
		{"n,y\n-999.0,NA\n", dataset.Options{Missing: []string{"-999"}}, "y=NA\n"},

		{`{"a": NaN, "b": -Infinity, "c": "NaN\\", "d": -999, "e": 1}`, dataset.Options{Missing: []string{"-999"}}, "c=NaN\\ e:1\n"},
		{"```json\n[{\"a\": 1}]\n[{\"a\": 2},]\n```", dataset.Options{}, "a:1\na:2\n! line 1 (\"```json\"): skipped as a comment; also line 4\n"},
		{`{"a": {"0": 1, "1": 2}, "b": {"0": "x", "1": null}}`, dataset.Options{}, "b=x a:1\na:2\n"},
		{`{"0": {"a": 1, "b": 2}, "1": {"a": 3, "b": 4}}`, dataset.Options{}, "a:1 b:2\na:3 b:4\n"},
		{`{"a": [1, 3], "b": [2, 4]}`, dataset.Options{}, "a:1 b:2\na:3 b:4\n"},
		{`{"columns": ["a", 5], "index": [0], "data": [[1, 2]]}`, dataset.Options{}, "a:1 5:2\n"},
		{`{"count": 2, "items": [{"a": 1}, {"a": 2}]}`, dataset.Options{}, "a:1\na:2\n! the rows are the objects in \"items\"; the members beside it were skipped\n"},
		{`{"a": [1, 3], "b": [2, 4]} {"c": 1}`, dataset.Options{}, "a[0]:1 a[1]:3 b[0]:2 b[1]:4\nc:1\n"},
		{`{"from": {"x": 1, "y": 2}, "to": {"x": 3, "y": 4}}`, dataset.Options{}, "from/x:1 from/y:2 to/x:3 to/y:4\n"},

		{"# made today\n0\n1\t1:2\t3:4\n", dataset.Options{}, "label=0\nlabel=1 1:2 3:4\n"},
		{"1 row7|f a a:1 |g q:1 |f c a:0.5\nrow8|f city:paris\n1|f:-1 a b\n", dataset.Options{},
			"label=1 f=\"a c\" f/a:1.5 g/q:1\nf/city=\"paris\"\nlabel=1 f/a:-1 f/b:-1\n"},
	} {
		got, err := datasettest.Render(strings.NewReader(test.text), test.options)
		if diff := cmp.Diff(test.want, got); diff != "" || err != nil {
			t.Errorf("%q: %v (-want +got)\n%s", test.text, err, diff)
		}
	}
}

func TestErrors(t *testing.T) {
	const skip = ". --bad-lines skip leaves out such lines"
	for _, test := range []struct{ name, text, want string }{
		{"x.csv", " \n", "the file is empty"},
		{"x.xls", "\xd0\xcf\x11\xe0\x00", "the file is not text; save spreadsheets as xlsx or CSV, and extract archives first. " +
			"For UTF-16 without a byte order mark, add --encoding utf-16le or utf-16be"},
		{"x.csv", "a,b\n1,\"" + strings.Repeat(strings.Repeat("x", 1023)+"\n", rowdata.MaxRecord/1000), "line 2: " + delimited.ErrOpenQuote.Error() + skip},
		{"x.csv", "a,b\n1,x\n2,\"y\n3,z\n4,\"w\"\n", "line 3: " + delimited.ErrOpenQuote.Error() + skip},
		{"x.csv", "a,b\n1,x\n\n2,y,z\n3,x\n", "line 4: there are 3 fields, but the table has 2 columns. A value with ',' needs quotes; --separator sets another separator" + skip},
		{"x.vw", "1 |a " + strings.Repeat("x", 2*rowdata.MaxRecord), "line 1: a row has more than 16 MB"},
		{"x.json", `{} {"a": "` + strings.Repeat("x", rowdata.MaxRecord), "line 1: a row has more than 16 MB"},
		{"x.json", "{\"a\":\n1}\n{\"a\": x}\n", "line 3: not JSON: invalid character 'x' looking for beginning of value"},
		{"x.json", "{\"a\": \"x}\n{\"a\": \"y\"}\n", "line 1: not JSON: a string has no end"},
		{"x.json", "[{\"a\": 1},\n", "line 2: not JSON: the file ends too early"},
		{"x.json", "5", "line 1: not a JSON object"},
		{"x.svm", "1 1:x", `line 1: the value of "1" is not a number: "x"`},
		{"x.svm", "1 1:nan", `line 1: the value of "1" is not a finite number`},
		{"x.svm", "1 x y", `line 1: "x" is not INDEX:VALUE`},
		{"x.vw", "1 a:2", `line 1: there is no | in "1 a:2"`},
		{"x.vw", "1 |a:b c", `line 1: the scale of the namespace "a" is not a number: "b"`},
		{"x.csv.gz", "\x1f\x8bx", "decompress: unexpected EOF"},
		{"x.csv.gz", withoutTrailer(zipped("a,b\n1,2\n")), "line 3: unexpected EOF"},
	} {
		if _, err := datasettest.Render(strings.NewReader(test.text), dataset.Options{Name: test.name}); err == nil || err.Error() != test.want {
			t.Errorf("%s, %.20q: %v, want %s", test.name, test.text, err, test.want)
		}
	}
	if _, err := dataset.Open(context.Background(), strings.NewReader("x"), dataset.Options{Format: "xls"}); err == nil {
		t.Error("opened an unknown format")
	}
}

// rowdata.MaxColumns limits the columns that a file can make a Reader allocate.
func TestTooManyColumns(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	var b strings.Builder
	for i := range rowdata.MaxColumns + 1 {
		if i%100000 == 0 {
			b.WriteString("\n1")
		}
		fmt.Fprintf(&b, " %d:1", i)
	}
	for format, text := range map[dataset.Format]string{dataset.LIBSVM: b.String(), dataset.CSV: strings.Repeat("a,", rowdata.MaxColumns) + "\n1,2\n"} {
		if _, err := datasettest.Render(strings.NewReader(text), dataset.Options{Format: format, Header: "yes"}); !errors.Is(err, rowdata.ErrColumns) {
			t.Errorf("%s: %v, want %v", format, err, rowdata.ErrColumns)
		}
	}
}

func FuzzRead(f *testing.F) {
	for i, text := range []string{
		"a,b\n1,x\n", "a;b\n1,5;x\n", "sep=;\r\n\"a\nb\";2", "{\"a\": {\"b\": [1]}}", "[{\"a\": 1}]",
		"1 1:2 # x", "1 2 'x|a:2 b:3 c |d", "\xff\xfea\x00,\x00b\x00", zipped("a\tb\n"), "\xef\xbb\xbf\x80,\x81",
		"t\n\na,b\n-,\n1,\"x\n2,y\"\n", `{"a":{"0":NaN,"1":2},"b":{"0":1,"1":2}}`,
	} {
		f.Add([]byte(text), uint8(i))
	}
	f.Add(workbook(f), uint8(0))
	f.Add(columns(f), uint8(0))
	formats := append(dataset.Formats(), "")
	f.Fuzz(func(t *testing.T, text []byte, format uint8) {
		d, err := dataset.Open(t.Context(), bytes.NewReader(text), dataset.Options{Format: formats[int(format)%len(formats)], Fallback: &dataset.Fallback{Lines: true}})
		for err == nil {
			var row dataset.Row
			row, err = d.Read()
			for _, v := range row.Values {
				if v.Column < 0 || int(v.Column) >= len(d.Names()) || v.Kind == dataset.Number && v.Number-v.Number != 0 || !utf8.ValidString(v.Text) {
					t.Fatalf("%+v of %d columns", v, len(d.Names()))
				}
			}
		}
	})
}

func BenchmarkRead(b *testing.B) {
	row := "5.1,3.5,1.4,0.2,12,some text,\"a, quoted one\",x\n"
	for _, test := range []struct {
		format dataset.Format
		row    string
	}{
		{dataset.CSV, row}, {dataset.JSON, `{"a": 5.1, "b": 3.5, "c": 1.4, "d": 0.2, "text": "some text", "user": {"age": 5}}` + "\n"},
		{dataset.LIBSVM, "1 1:5.1 2:3.5 3:1.4 4:0.2 5:12\n"}, {dataset.VW, "1 |n a:5.1 b:3.5 c:1.4 |t some more text\n"},
	} {
		text := strings.Repeat(test.row, 10000)
		b.Run(string(test.format), func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			b.ReportAllocs()
			for b.Loop() {
				d, err := dataset.Open(context.Background(), strings.NewReader(text), dataset.Options{Format: test.format})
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

// withoutTrailer cuts the checksum and the length off the end of a gzip file.
func withoutTrailer(file string) string { return file[:len(file)-8] }
