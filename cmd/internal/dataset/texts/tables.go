package texts

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file distinguishes lines of text from the rows of a table. It errs toward tables, because a malformed table
// must remain an error.

// Known is what a table would have if it were meant for a model.
type Known struct {
	Names  []string // the names of the model's columns
	Labels []string
}

// punctuation has the separators of fields that sentences have, too.
const punctuation = ",;|"

var (
	// tightSeparator matches punctuation as in a table: without a space after it, and not within a number.
	tightSeparator = regexp.MustCompile(`\D[,;|]\S|[,;|][^\s\d]`)
	quotedField    = regexp.MustCompile(`"[,;|]\S|[,;|]"\S`)
	startOfJSON    = regexp.MustCompile(`^\s*(\{|\[\s*($|[\[\]{"]))`)
)

// AreTable reports whether the first lines of a file, none of which is blank, are more likely a table or JSON than texts.
func (k Known) AreTable(lines []string) bool {
	if len(lines) == 0 {
		return false
	}
	if startOfJSON.MatchString(lines[0]) || slices.ContainsFunc(lines[:min(len(lines), maxTitles+1)], k.IsHeader) {
		return true
	}

	rows := 0
	bySeparators := map[int]int{} // the lines with each number of tight separators
	for _, line := range lines {
		if k.hasFields(line) {
			rows++
		} else if n := len(tightSeparator.FindAllStringIndex(line, -1)); n > 0 {
			bySeparators[n]++
		}
	}

	alike := 0
	for _, n := range bySeparators {
		alike = max(alike, n)
	}
	return len(lines) > 1 && 2*(rows+alike) > len(lines)
}

// HaveFields reports whether one of some lines is a header, or has a field that no sentence would have.
func (k Known) HaveFields(lines []string) bool {
	return slices.ContainsFunc(lines, k.IsHeader) || slices.ContainsFunc(lines, k.hasFields)
}

// maxTitles is how many lines can be above a header.
const maxTitles = 3

// IsHeader reports whether a line has a known name as a field, or no other words than such names.
func (k Known) IsHeader(line string) bool {
	isName := func(field string) bool {
		return field != "" && slices.ContainsFunc(k.Names, func(name string) bool { return strings.EqualFold(name, field) })
	}
	isOther := func(word string) bool { return !isName(word) }
	return slices.ContainsFunc(fieldsOf(line), isName) || !slices.ContainsFunc(strings.Fields(line), isOther)
}

// hasFields reports whether a line has tabs, a field in quotes, or a label or a number as a field of its own.
func (k Known) hasFields(line string) bool {
	if strings.Contains(strings.TrimSpace(line), "\t") || quotedField.MatchString(line) {
		return true
	}

	isAnswer := func(field string) bool { return isNumber(field) || slices.Contains(k.Labels, field) }
	if fields := fieldsOf(line); len(fields) > 1 {
		return slices.ContainsFunc(fields, isAnswer)
	}

	words, answers := strings.Fields(line), 0
	for _, word := range words {
		if isAnswer(word) {
			answers++
		}
	}
	return len(words) > 1 && 2*answers >= len(words)
}

// fieldsOf divides a line at all separators but spaces.
func fieldsOf(line string) []string {
	fields := strings.FieldsFunc(line, func(r rune) bool { return r == '\t' || strings.ContainsRune(punctuation, r) })
	for i, field := range fields {
		fields[i] = strings.Trim(field, ` "`)
	}
	return fields
}

// isNumber reports whether a field is a number. Words such as "infinity" are not numbers.
func isNumber(field string) bool {
	_, err := strconv.ParseFloat(field, 64)
	return err == nil && strings.ContainsAny(field, "0123456789")
}
