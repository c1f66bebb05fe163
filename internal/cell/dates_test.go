package cell

import (
	"encoding/json"
	"os"
	"testing"
)

// dateCases returns texts, each with a notation and its ISO 8601, which is empty if it is no date.
func dateCases(t testing.TB) (cases [][3]string) {
	text, err := os.ReadFile("testdata/dates.json")
	if err == nil {
		err = json.Unmarshal(text, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}

	return append(cases, [][3]string{
		{"2024-12-31 13:05", "dmy", "2024-12-31 13:05"},
		{"12/31/2024", "dmy", ""},
		{"2024/12/31", "", ""},
		{"31.12.2024 24:01", "dmy", ""},
		{"31.12.2024 13:05 PM", "dmy", ""},
		{"31.12.9999 24:00", "dmy", ""},
		{"20241231", "ymd", "2024-12-31T00:00:00"},
		{"202412311305", "ymd", "2024-12-31T13:05:00"},
		{"1710101010", "ymd", ""},
		{"45657", "excel", "2024-12-31T00:00:00"},
		{"45657,08333", "excel", "2024-12-31T02:00:00"},
		{"1710101010", "excel", ""},
		{"1/2/2024", "excel", ""},
		{"45657", "dmy", ""},
	}...)
}

func TestToISO(t *testing.T) {
	for _, c := range dateCases(t) {
		notation, _ := DateNotationNamed(c[1])
		if got, ok := notation.ToISO(c[0]); ok != (c[2] != "") || ok && got != c[2] {
			t.Errorf("%q in %q is %q, %v; want %q", c[0], c[1], got, ok, c[2])
		}
	}
}

// Commands send the result of ToISO, so it must be a time, and must stay the same when a server applies any notation to it.
func FuzzToISO(f *testing.F) {
	for _, c := range dateCases(f) {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, text string) {
		for notation := range Excel + 1 {
			iso, ok := notation.ToISO(text)
			for other := ISOOnly; ok && other <= Excel; other++ {
				if again, isTime := other.ToISO(iso); !isTime || again != iso {
					t.Fatalf("%q in %q is %q, and that in %q is %q, %v", text, notation, iso, other, again, isTime)
				}
			}
		}
	})
}
