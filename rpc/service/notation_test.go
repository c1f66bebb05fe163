package service

import "testing"

func TestParseType(t *testing.T) {
	for _, text := range []string{"string", "uint64", "datum", "[[estimate_result]]", "{string: {string: [double]}}"} {
		parsed, err := parseType(text)
		if err != nil || parsed.String() != text {
			t.Errorf("%s became %v, error %v", text, parsed, err)
		}
	}
	for _, text := range []string{"", "[", "[]", "[string", "{string: }", "{int32: string}", "a b", "Datum", "[string]]"} {
		if parsed, err := parseType(text); err == nil {
			t.Errorf("%q became %s", text, parsed)
		}
	}
}
