package declared

import "testing"

func TestFits(t *testing.T) {
	for declaration, values := range map[string]map[string]bool{
		`{"kind": "number"}`: {"38.25": true, " 1e3 ": true, "38,25": false, "38 kg": false, "NA": false},
		`{"kind": "number", "notation": "1.234,5", "unit": "kg"}`: {"38,25": true, "38 kg": true, "38 lb": false},
		`{"kind": "number", "missing": ["-999"]}`:                 {"-998": true, "-999.0": false},
		`{"kind": "time"}`:                    {"2017-12-01": true, "1512086400": true, "01.12.2017": false, "2017/12/01": false},
		`{"kind": "time", "notation": "dmy"}`: {"2017-12-01": true, "01.12.2017": true, "12/31/2017": false},
		`{"kind": "category"}`:                {"38,25": true, "null": false},
	} {
		column, err := parse([]byte(declaration))
		if err != nil {
			t.Fatal(err)
		}
		for text, want := range values {
			if got := column.fits(text); got != want {
				t.Errorf("%s, %q: got %v", declaration, text, got)
			}
		}
	}
}
