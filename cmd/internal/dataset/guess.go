package dataset

import (
	"bytes"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

var extensions = map[string]Format{
	".csv": CSV, ".tsv": TSV, ".tab": TSV, ".json": JSON, ".jsonl": JSON, ".ndjson": JSON,
	".libsvm": LIBSVM, ".svm": LIBSVM, ".svmlight": LIBSVM, ".vw": VW,
}

var (
	svmLine = regexp.MustCompile(`^[-+.,\w]+( +\w+:[-+.\w]+)+ *(#.*)?$`)
	vwLine  = regexp.MustCompile(`^[-+.\d ]*('\S*)? *\|.* `)
)

// guessFormat returns the format of a file with a name and a start.
func guessFormat(name string, start []byte) Format {
	name = strings.TrimSuffix(strings.ToLower(name), ".gz")
	if f, ok := extensions[filepath.Ext(name)]; ok {
		return f
	}
	text := bytes.TrimSpace(start)
	if text[0] == '{' || text[0] == '[' {
		return JSON
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	switch line = bytes.TrimSpace(line); {
	case svmLine.Match(line):
		return LIBSVM
	case vwLine.Match(line):
		return VW
	default:
		return CSV
	}
}

// separators are the characters that can separate fields, the least frequent ones
// in other text first.
const separators = "\t;|,"

// guessSeparator returns the separator that divides the first lines into the same
// number of fields. With decimal commas, several do: the rarer one is right.
func guessSeparator(start []byte) rune {
	best, top := ',', 0.0
	for _, separator := range separators {
		counts := make(map[int]int)
		all, most := 0, 0
		table := newTable(bytes.NewReader(start), separator)
		for all < 100 {
			record, err := table.Read()
			if err != nil || all > 0 && len(start) == sample && table.InputOffset() == sample {
				break // the last line may be incomplete
			}
			all++
			if n := len(record); n > 1 {
				counts[n]++
				most = max(most, counts[n])
			}
		}
		if share := float64(most) / float64(max(all, 1)); share > top+0.1 {
			best, top = separator, share
		}
	}
	return best
}

// hasHeader reports whether the first of some records has the names of the columns:
// it has no numbers, but the others do, or its values do not occur again although
// others do.
func hasHeader(records [][]string) bool {
	first, rest := records[0], records[1:]
	for _, field := range first {
		if isNumber(field) {
			return false
		}
	}
	repeated := false
	for i, name := range first {
		if name = strings.TrimSpace(name); cell.Missing(name) {
			continue
		}
		numbers, texts, again := 0, 0, false
		seen := make(map[string]bool)
		for _, record := range rest {
			if i >= len(record) || cell.Missing(strings.TrimSpace(record[i])) {
				continue
			}
			if isNumber(record[i]) {
				numbers++
			} else {
				texts++
			}
			again = again || strings.TrimSpace(record[i]) == name
			repeated = repeated || seen[record[i]]
			seen[record[i]] = true
		}
		switch {
		case again:
			return false
		case numbers > 9*texts:
			return true
		}
	}
	return repeated
}

// isSubset reports whether all fields are names.
func isSubset(fields, names []string) bool {
	known := make(map[string]bool, len(names))
	for _, name := range names {
		known[name] = true
	}
	return !slices.ContainsFunc(fields, func(field string) bool { return !known[strings.TrimSpace(field)] })
}

// isNumber reports whether a field is a number, perhaps with a decimal comma.
func isNumber(field string) bool {
	_, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(field), ",", ".", 1), 64)
	return err == nil && !cell.Missing(strings.TrimSpace(field))
}
