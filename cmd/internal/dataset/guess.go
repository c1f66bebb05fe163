package dataset

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
)

var extensions = map[string]Format{
	".csv": CSV, ".tsv": TSV, ".tab": TSV, ".json": JSON, ".jsonl": JSON, ".ndjson": JSON,
	".libsvm": LIBSVM, ".svm": LIBSVM, ".svmlight": LIBSVM, ".vw": VW,
}

var (
	svmLine  = regexp.MustCompile(`^[-+.,\w]+([ \t]+\w+:[-+.\w]+)+[ \t]*(#.*)?$`)
	svmLabel = regexp.MustCompile(`^[-+.\d]+$`) // a row with only a label, whose features are all 0
	vwLine   = regexp.MustCompile(`^(([-+.\d]+(,[-+.\d]+)*\s+){1,3}[^\s|]*\s*|[-+.\d]*|'\S*\s*)\|.* `)
)

// Uncompressed returns the name of a file without the extension of its compression.
func Uncompressed(name string) string {
	switch ext := filepath.Ext(name); ext {
	case ".gz", ".zst", ".zstd":
		return strings.TrimSuffix(name, ext)
	}
	return name
}

func extension(name string) string { return filepath.Ext(Uncompressed(strings.ToLower(name))) }

// documentation is the result of typeOf for a file that describes a table.
const documentation = "documentation"

var documentationName = regexp.MustCompile(`(?i)^(readme|licen[cs]e|notice)(\.txt)?$|\.(md|rst|html|pdf)$`)

// typeOf returns the format of a file in a folder, documentation, or else its extension.
func typeOf(path string) string {
	switch ext := extension(path); {
	case isParquet(path):
		return string(Parquet)
	case documentationName.MatchString(filepath.Base(path)):
		return documentation
	case ext == ".xlsx":
		return string(XLSX)
	default:
		return cmp.Or(string(extensions[ext]), ext)
	}
}

// isParquet reports whether a file has the extension or the start of Parquet. Hive writes no extension.
func isParquet(path string) bool {
	if info, err := os.Stat(path); filepath.Ext(path) == ".parquet" || err != nil || !info.Mode().IsRegular() {
		return filepath.Ext(path) == ".parquet"
	}
	f, err := os.Open(path)
	if err != nil {
		return filepath.Ext(path) == "" // an unreadable file may be a part, whose error must then be reported
	}
	defer f.Close()
	start, _ := io.ReadAll(io.LimitReader(f, 4))
	return string(start) == "PAR1"
}

// guessFormat returns the format of a file with a name and first lines.
func guessFormat(name string, start *textinput.Lines) Format {
	if f, ok := extensions[extension(name)]; ok {
		return f
	}
	for {
		line, err := start.Read()
		switch line = strings.TrimSpace(line); {
		case err != nil:
			return CSV
		case line == "" || rowdata.IsComment(line) || svmLabel.MatchString(line):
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
