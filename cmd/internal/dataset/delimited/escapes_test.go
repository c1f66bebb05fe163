package delimited_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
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
			got, err := datasettest.Render(strings.NewReader("note,n\n"+around+test.field+",2\n"+around), dataset.Options{})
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
		if got, err := datasettest.Render(strings.NewReader(text), dataset.Options{Header: "yes", Separator: ','}); err != nil || !strings.HasPrefix(got, want) {
			t.Fatalf("%s is read as %s, %v", text, got, err)
		}
	})
}

func TestInchMarkDoesNotClosePath(t *testing.T) {
	got, err := datasettest.Render(strings.NewReader("note,n\n\"C:\\\",1\nscreen 27\",2\n"), dataset.Options{})
	if err != nil || got != "note=C:\\ n=1\nnote=screen 27\" n=2\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestGuessedEscapeIsRevised(t *testing.T) {
	start := "note,n\n" + `"a \"b\" c",1` + strings.Repeat("\nan ordinary row,1", textinput.SampleSize/10)
	for field, want := range map[string]string{`"C:\"`: `C:\`, `"a"", ""b"`: `a", "b`} {
		got, err := datasettest.Render(strings.NewReader(start+"\n"+field+",2\n"), dataset.Options{})
		if err != nil || !strings.HasSuffix(got, "note="+want+" n=2\n") {
			t.Errorf("%s is not read as %s: %v", field, want, err)
		}
	}
}
