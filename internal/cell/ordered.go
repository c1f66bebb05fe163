package cell

import "bytes"

// FewStrings is how many strings, such as "unknown", a column may begin with and still get dates as times.
const FewStrings = 10

// OrderedDateToISO rewrites a date that needs no notation because it shows its order, such as 2024/12/31 or 31 Dec 2024.
// It returns false for all other texts, including those that are in ISO 8601 already.
func OrderedDateToISO(text []byte) (string, bool) {
	const longest = 64 // spares the copy of a long text
	if _, iso := ParseTime(text); iso || len(text) > longest || !bytes.ContainsAny(text, "0123456789") {
		return "", false
	}

	date, ok := ScanDate(string(text))
	if !ok || date.Order == ISOOnly {
		return "", false
	}
	return date.ISO(date.Order)
}
