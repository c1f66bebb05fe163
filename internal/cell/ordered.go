package cell

import "bytes"

// OrderedDateToISO rewrites a date that needs no notation because it shows its order, such as 2024/12/31 or 31 Dec 2024.
// It returns false for all other texts, including those that are in ISO 8601 already.
func OrderedDateToISO(text []byte) (string, bool) {
	// Models call this for many strings, of which few are dates.
	const shortest, longest = len("1Jan24"), 64
	if len(text) < shortest || len(text) > longest || !bytes.ContainsAny(text, "0123456789") {
		return "", false
	}
	if _, iso := ParseTime(text); iso {
		return "", false
	}

	date, ok := ScanDate(string(text))
	if !ok || date.Order == ISOOnly {
		return "", false
	}
	return date.ISO(date.Order)
}
