package cell

import "testing"

func TestPeriods(t *testing.T) {
	for want, texts := range map[string][]string{
		"2020-01-01": {"2020-01", "2020-1", "2020/01", "2020M01", "2020 Jan", "Jan 2020", "January, 2020", "Jan-2020", "01/2020", "1.2020", "2020年1月", "2020Q1",
			"Jan-20", "Jan '20"},
		"2019-07-01": {"2019Q3", "2019-Q3", "2019 q3", "Q3 2019", "Q3-2019", "Q3/2019", "201907"},
		"1999-01-01": {"1999", "1999年", "Jan-99"},
		"2020-12-28": {"2020-W53", "2020W53"},
		"2020-05-31": {"2020-05-31", "31 May 2020"},
		"": {"", "2020-13", "2020-00", "2019Q0", "2019Q5", "Q3", "Q3 19", "2020-001", "2020-", "999", "3020-01", "2020-01x", "May", "2020.5",
			"2021-W53", "2020-W00", "2020-W05-8", "01-20", "Jan-2"},
	} {
		for _, text := range texts {
			if got, ok := Period.ToISO(text); ok != (want != "") || ok && got != want {
				t.Errorf("%q is %q, %t; want %q", text, got, ok, want)
			}
		}
	}

	for x, want := range map[float64]string{2020: "2020-01-01", 202012: "2020-12-01", 2020.5: "", 1.2020: "", 1600000000: ""} {
		if got, ok := Period.NumberToISO(x); ok != (want != "") || ok && got != want {
			t.Errorf("%v is %q, %t; want %q", x, got, ok, want)
		}
	}
	for text, want := range map[string]bool{"2020-01": true, "Q3 2019": true, "2020": false, "202001": false, "1.2020": false, "2020-05-31": false} {
		if IsPeriod(text) != want {
			t.Errorf("IsPeriod(%q) is %t", text, !want)
		}
	}
}
