package predict

import (
	"encoding/csv"
	"strings"
	"testing"
)

func TestFormulas(t *testing.T) {
	for field, want := range map[string]bool{
		"=1+1": true, "+A1": true, "-1+cmd|x": true, "@SUM(A1)": true, "\t=1": true, "＝1": true,
		"": false, "a=b": false, "-1.5e3": false, "-$1,200": false, "-": false, "é": false,
	} {
		if isFormula(field) != want {
			t.Errorf("%q: want %t", field, want)
		}
	}
}

// A line is only copied if dividing and writing it would give the same.
func FuzzVerbatim(f *testing.F) {
	for _, seed := range []string{"a,-1.5,,é", "a,=1", "a, b", `\.,a`, "a\rb,c", "-,+1,@a", "a,\u00a0b", "＝1,2", `a"b,c`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		var text strings.Builder
		o := output{csv: csv.NewWriter(&text)}
		o.writeRecord(strings.Split(line, ","))
		o.csv.Flush()
		if !strings.Contains(line, "\n") && isVerbatim(line) && text.String() != line+"\n" {
			t.Errorf("%q is written as %q", line, &text)
		}
	})
}
