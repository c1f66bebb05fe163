package dataset

import (
	"path/filepath"
	"regexp"
	"strings"
)

var extensions = map[string]Format{
	".csv": CSV, ".tsv": TSV, ".tab": TSV, ".json": JSON, ".jsonl": JSON, ".ndjson": JSON,
	".libsvm": LIBSVM, ".svm": LIBSVM, ".svmlight": LIBSVM, ".vw": VW,
}

var (
	svmLine  = regexp.MustCompile(`^[-+.,\w]+([ \t]+\w+:[-+.\w]+)+[ \t]*(#.*)?$`)
	svmLabel = regexp.MustCompile(`^[-+.\d]+$`) // a row in which all is 0
	vwLine   = regexp.MustCompile(`^(([-+.\d]+(,[-+.\d]+)*\s+){1,3}[^\s|]*\s*|[-+.\d]*|'\S*\s*)\|.* `)
)

// guessFormat returns the format of a file with a name and first lines.
func guessFormat(name string, start *lines) Format {
	if f, ok := extensions[filepath.Ext(strings.TrimSuffix(strings.ToLower(name), ".gz"))]; ok {
		return f
	}
	for {
		line, err := start.read()
		switch line = strings.TrimSpace(line); {
		case err != nil:
			return CSV
		case line == "" || isComment(line) || svmLabel.MatchString(line):
		case line[0] == '{' || line[0] == '[':
			return JSON
		case svmLine.MatchString(line):
			return LIBSVM
		case vwLine.MatchString(line):
			return VW
		default:
			return CSV
		}
	}
}

// separators are the characters that can separate fields, the least frequent ones
// in other text first.
const separators = "\t;|, "

// guessSeparator returns the separator that divides the first lines into the same
// number of fields. With decimal commas, several do: the rarer one is right.
func guessSeparator(r records, start []byte) byte {
	best, top := byte(','), 0.0
	for _, r.separator = range []byte(separators) {
		all := r.sample(start)
		width, same := usualWidth(all), 0
		for _, x := range all {
			if width > 1 && len(x.fields) == width {
				same++
			}
		}
		share := float64(same) / float64(max(len(all), 1))
		if share > top+0.1 && (r.separator != ' ' || top < 0.5 && share > 0.8) { // texts have blanks, too
			best, top = r.separator, share
		}
	}
	return best
}

// usualWidth returns the most frequent number of fields, and of several the largest.
func usualWidth(all []record) (width int) {
	counts := map[int]int{}
	for _, x := range all {
		n := len(x.fields)
		if counts[n]++; n > 0 && (width == 0 || counts[n] > counts[width] || counts[n] == counts[width] && n > width) {
			width = n
		}
	}
	return width
}
