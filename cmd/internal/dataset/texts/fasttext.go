// Package texts recognizes and parses files that have texts instead of a table: one in each line, with or without the
// labels of fastText. It gets lines in UTF-8, and reads no files.
package texts

import "strings"

// labelPrefix begins each label in fastText's format.
const labelPrefix = "__label__"

// ParseFastText divides a line into its labels and its text. As in fastText, a label can be anywhere among the words.
func ParseFastText(line string) (labels []string, text string) {
	var words strings.Builder
	for word := range strings.FieldsSeq(line) {
		if label, ok := strings.CutPrefix(word, labelPrefix); ok && label != "" {
			labels = append(labels, label)
			continue
		}

		if words.Len() > 0 {
			words.WriteByte(' ')
		}
		words.WriteString(word)
	}
	return labels, words.String()
}

// AreFastText reports whether most lines have a label of fastText. A field of CSV that begins like one does not count.
func AreFastText(lines []string) bool {
	labeled := 0
	for _, line := range lines {
		labels, _ := ParseFastText(line)
		if len(labels) > 0 && !strings.ContainsAny(labels[0], `,;|"`) {
			labeled++
		}
	}
	return 2*labeled > len(lines)
}
