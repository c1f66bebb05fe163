package delimited_test

import (
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Each form of a table gives the rows of the clean one, and notes that begin with these texts.
func TestForms(t *testing.T) {
	const head, body = "n,color,y\n", "1,red,a\n2,blue,b\n3,red,a\n"
	const want = "n=1 color=red y=a\nn=2 color=blue y=b\nn=3 color=red y=a\n"
	with := func(separator string) string { return strings.ReplaceAll(head+body, ",", separator) }
	for _, test := range []struct {
		text    string
		options dataset.Options
		notes   []string
	}{
		{strings.ReplaceAll(head+body, "\n", "\r"), dataset.Options{}, nil},
		{with("   "), dataset.Options{}, nil},
		{with(" , "), dataset.Options{}, nil},
		{with(":"), dataset.Options{Separator: ':'}, nil},
		{head + "  \n" + body + ",,\n,,\n", dataset.Options{NoFields: true}, nil},
		{head + "  \n" + body + ",,\n,,\n\n", dataset.Options{}, []string{"line 6: " + string(rowdata.EmptyEnd)}},
		{head + strings.ReplaceAll(body, "\n", ",\n"), dataset.Options{}, nil},
		{"Sales report\n\n" + head + body, dataset.Options{}, []string{`line 1 ("Sales report"): skipped before the table`}},
		{"Sales, by color\nExported:,2024-05-01\n" + head + body, dataset.Options{}, []string{`line 1 ("Sales, by color"): skipped before the table; also line 2`}},
		{"Report,,\n,,\n" + head + body, dataset.Options{}, []string{`line 1 ("Report,,")`}},
		{"Size,Looks,\n" + head + body, dataset.Options{}, []string{`line 1 ("Size,Looks,")`}},
		{"# 5\" pipes, all\n" + head + body + "# end\n", dataset.Options{}, []string{"line 1", `line 6 ("# end"): skipped as a comment`}},
		{"```csv\n" + head + body + "```\n", dataset.Options{}, []string{"line 1", "line 6"}},
		{"a,b,c\n" + head + body, dataset.Options{Skip: 1}, nil},
		{head + "kg,,\n" + body, dataset.Options{}, []string{`line 2 ("kg,,"): skipped as units`}},
		{head + body[:8] + "\ufeff" + head + body[8:], dataset.Options{}, []string{"line 3: skipped, because it repeats the names"}},
		{head + body + "4,red, dark,a\n5,\"x,a\n", dataset.Options{SkipBadLines: true}, []string{`line 5 ("4,red, dark,a"): skipped, because it is malformed; also line 6`}},
	} {
		got, err := datasettest.Render(strings.NewReader(test.text), test.options)
		rows, notes, _ := strings.Cut(got, "! ")
		if err != nil || rows != want || strings.Count(got, "! ") != len(test.notes) {
			t.Errorf("%q: %v\n%s", test.text, err, got)
			continue
		}
		for i, note := range test.notes {
			if !strings.HasPrefix(strings.Split(notes, "! ")[i], note) {
				t.Errorf("%q: notes %q, want %q", test.text, notes, note)
			}
		}
	}
}

func TestEmptyRows(t *testing.T) {
	for text, want := range map[string]string{
		"a,b\n1,2\n,\n\n\"\",\"\"\n3,4\n\n\n": "a=1 b=2\n\n\na=3 b=4\n",
		"a\tb\n\t\n1\t2\n":                    "\na=1 b=2\n",
		"a\n1\n\n2\n\"\"\n3\n\"\"\n\n":        "a=1\n\na=2\n\na=3\n\n",
	} {
		datasettest.Expect(t, strings.NewReader(text), dataset.Options{}, want)
		datasettest.Expect(t, strings.NewReader(text), dataset.Options{NoFields: true}, strings.Join(strings.FieldsFunc(want, func(r rune) bool { return r == '\n' }), "\n")+"\n")
	}
}

func TestTSVWithOtherSeparator(t *testing.T) {
	for text, want := range map[string]string{
		"a,b\n1,x\n2,y\n":                   "commas seem to separate its fields. If so, add --separator ','",
		"a;b\n1,5;x\n2,5;y\n":               "--separator ';'",
		"a|b\n1|x\n2|y\n":                   "--separator '|'",
		"a   b\n1   x\n2   y\n":             "--separator ' '",
		"a,b\tc\n1,2\tx\n3,4\ty\n":          "",
		"price\n1,5\n2,5\n3,5\n":            "",
		"full name\nAda King\nAlan Kay\n":   "",
		"text\nyes, it is\nno, it is not\n": "",
	} {
		got, err := datasettest.Render(strings.NewReader(text), dataset.Options{Name: "rows.tsv"})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
		if _, err := datasettest.Render(strings.NewReader(text), dataset.Options{Name: "rows.tsv", Separator: '\t'}); err != nil {
			t.Errorf("%q with tabs: %v", text, err)
		}
	}
}
