package predict

import "testing"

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
