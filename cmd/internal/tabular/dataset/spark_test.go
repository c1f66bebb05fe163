package dataset

import (
	"bytes"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/textinput"
)

func TestEscapesAreRecognized(t *testing.T) {
	long := strings.Repeat("\"one, two\",1\n", textinput.SampleSize/5)
	for _, test := range []struct{ field, want string }{
		{`"said \"no\", and left"`, `said "no", and left`},
		{`"27\""`, `27"`},
		{`"\""`, `"`},
		{`"a\\b\\\"c\\"`, `a\b\"c\`},
		{"\"two\n\\\"lines\\\"\"", "two\n\"lines\""},
		{`"C:\dir\"`, `C:\dir\`},
		{`"\\host\share\\"`, `\\host\share\\`},
		{`"{""a"": ""\""b\""""}"`, `{"a": "\"b\""}`},
		{"\"a\\\"\"\nb\"", "a\\\"\nb"},
		{`a\"b`, `a\"b`},
	} {
		for _, around := range []string{"", long} {
			got, err := render(strings.NewReader("note,n\n"+around+test.field+",2\n"+around), Options{})
			if err != nil || !strings.Contains(got, "note="+test.want+" n=2\n") || strings.Contains(got, "!") {
				t.Errorf("%s after %d bytes: %.80q, %v", test.field, len(around), got, err)
			}
		}
	}
}

func TestBackslashesInStandardCSVRemain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text, want := "note,n\n", ""
		for _, value := range rapid.SliceOfN(rapid.StringMatching(`[\\",a](\n?[\\",a]){0,4}`), 1, 6).Draw(t, "values") {
			text += `"` + strings.ReplaceAll(value, `"`, `""`) + "\",1\n"
			want += "note=" + value + " n=1\n"
		}
		if got, err := render(strings.NewReader(text), Options{Header: "yes", Separator: ','}); err != nil || !strings.HasPrefix(got, want) {
			t.Fatalf("%s is read as %s, %v", text, got, err)
		}
	})
}

func TestInchMarkDoesNotClosePath(t *testing.T) {
	got, err := render(strings.NewReader("note,n\n\"C:\\\",1\nscreen 27\",2\n"), Options{})
	if err != nil || got != "note=C:\\ n=1\nnote=screen 27\" n=2\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestGuessedEscapeIsRevised(t *testing.T) {
	start := "note,n\n" + `"a \"b\" c",1` + strings.Repeat("\nan ordinary row,1", textinput.SampleSize/10)
	for field, want := range map[string]string{`"C:\"`: `C:\`, `"a"", ""b"`: `a", "b`} {
		got, err := render(strings.NewReader(start+"\n"+field+",2\n"), Options{})
		if err != nil || !strings.HasSuffix(got, "note="+want+" n=2\n") {
			t.Errorf("%s is not read as %s: %v", field, want, err)
		}
	}
}

func TestSparkVectors(t *testing.T) {
	type fields struct {
		Type    int8      `parquet:"type"`
		Size    int32     `parquet:"size,optional"`
		Indices []int32   `parquet:"indices,list"`
		Values  []float64 `parquet:"values,list"`
	}
	type row struct {
		V fields `parquet:"v"`
	}
	for _, test := range []struct {
		vector  fields
		learned map[string]bool
		want    string
	}{
		{fields{1, 0, nil, []float64{0, 5, 0}}, nil, "v[0]:0 v[1]:5 v[2]:0\n"},
		{fields{0, 3, []int32{1}, []float64{5}}, nil, "v[0]:0 v[1]:5 v[2]:0\n"},
		{fields{0, 2, nil, nil}, nil, "v[0]:0 v[1]:0\n"},
		{fields{0, 1 << 30, []int32{70312}, []float64{5}}, nil, "v/70312:5\n"},
		{fields{0, 3, []int32{3}, []float64{5}}, nil, "row 1: the indices"},
		{fields{0, 3, []int32{1}, []float64{5}}, map[string]bool{"v/values[0]": true}, "v/type=0 v/size=3 v/indices[0]=1 v/values[0]:5\n! \"v\" seems"},
	} {
		var file bytes.Buffer
		if err := parquet.Write(&file, []row{{test.vector}}); err != nil {
			t.Fatal(err)
		}
		got, err := render(bytes.NewReader(file.Bytes()), Options{Learned: test.learned})
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%v: got %q, want %q", test.vector, got, test.want)
		}
	}
}
