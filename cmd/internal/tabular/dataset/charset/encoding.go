package charset

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
)

// Encoding chooses the encodings of the text files of one command. They share it, so that a file with little
// evidence is read like the one before. The zero value guesses. It is not safe for concurrent use.
type Encoding struct {
	Given []string   // the names and values in the command's options
	Model Vocabulary // may be nil

	stated *charset // the charset that the user has named, or nil
	last   choice
}

// Vocabulary is the text that a model has learned. The text may be garbled, because releases up to 1.6.0 read Japanese
// files as Windows-1252. Such a model can answer only if these files are still read as Windows-1252.
type Vocabulary interface {
	// Texts returns the names, labels and values that the model lists.
	Texts() []string
	// Familiarity rates how well the model knows a reading. Only the order of the results has a meaning.
	Familiarity(Reading) float64
	// Response is like Familiarity for a model that has only hashes of its text. For other models, it does not call the
	// function rows.
	Response(rows func() []Cells) float64
}

// Cells are the strings and numbers of a row, by the names of their columns.
type Cells map[string]any

// Sample parses a part of a file in the encoding that each method is given.
type Sample interface {
	Names(*Encoding) []string // the names of the columns
	Rows(*Encoding) []Cells
}

// Reading is the sample of a file in one encoding.
type Reading struct {
	Names  []string // the names of the columns
	Values []string // the distinct values of all columns that are not in ASCII
}

// ErrUnknownEncoding is the error of EncodingNamed.
var ErrUnknownEncoding = errors.New("unknown encoding")

// aliases are common names that the registries of x/text lack.
var aliases = map[string]encoding.Encoding{
	"cp932":     japanese.ShiftJIS,
	"cp949":     korean.EUCKR,
	"cp950":     traditionalchinese.Big5,
	"eucjp":     japanese.EUCJP,
	"shiftjis":  japanese.ShiftJIS,
	"utf-8-sig": unicode.UTF8,
	"utf-32":    utf32.UTF32(utf32.LittleEndian, utf32.UseBOM),
	"utf-32le":  utf32.UTF32(utf32.LittleEndian, utf32.UseBOM),
	"utf-32be":  utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
}

// EncodingNamed returns the encoding with a name of the WHATWG or the IANA, or one that guesses if the name is empty.
func EncodingNamed(name string) (*Encoding, error) {
	if name == "" {
		return &Encoding{}, nil
	}

	hyphenated := strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(name))
	for _, spelling := range []string{name, hyphenated, strings.ReplaceAll(hyphenated, "-", "")} {
		web, _ := htmlindex.Get(spelling) // Both are nil after an error.
		registered, _ := ianaindex.IANA.Encoding(spelling)
		for _, e := range []encoding.Encoding{aliases[spelling], web, registered} {
			if e != nil && e != encoding.Replacement {
				return &Encoding{stated: &charset{name, e}}, nil
			}
		}
	}
	return nil, fmt.Errorf("%w %q; examples are utf-8, shift_jis, euc-jp, gbk and windows-1250", ErrUnknownEncoding, rowdata.Short(name))
}

// choice is the charset in which a file is read.
type choice struct {
	*charset
	apparent *charset // the file's real charset, if the file is read garbled to match a model; otherwise nil
}

// choose returns the charset for a sample that is not in UTF-8.
func (e *Encoding) choose(sample string, parsed Sample) choice {
	guess := guessCharset(sample, e.last.charset)
	chosen := choice{charset: guess}
	if all := candidates(sample, guess); len(all) > 1 {
		chosen.charset = e.bestKnown(all, guess, sample, parsed)
	}
	if chosen.charset == western && guess != western {
		chosen.apparent = guess
	}

	e.last = chosen
	return chosen
}

// candidates returns the charsets in which a sample may be read.
func candidates(sample string, guess *charset) []*charset {
	all := []*charset{western}
	for _, c := range []*charset{shiftJIS, eucJP} {
		if c == guess || !strings.Contains(c.decode(sample), replacement) {
			all = append(all, c)
		}
	}
	return all
}

// bestKnown returns the candidate in which the model or the options know the sample's texts best. Without such evidence,
// it returns guess, or Windows-1252 if their texts are garbled.
func (e *Encoding) bestKnown(all []*charset, guess *charset, sample string, parsed Sample) *charset {
	texts := e.Given
	if e.Model != nil {
		texts = slices.Concat(texts, e.Model.Texts())
	}
	listed := map[string]bool{}
	for _, text := range texts {
		listed[text] = true
	}

	best := highest(all, func(c *charset) (hits float64) {
		for _, value := range valuesIn(sample, c) {
			if listed[value] {
				hits++
			}
		}
		return hits
	})
	if best == nil && e.Model != nil {
		best = highest(all, func(c *charset) float64 {
			return e.Model.Familiarity(Reading{Names: parsed.Names(&Encoding{stated: c}), Values: valuesIn(sample, c)})
		})
	}
	if best == nil && e.Model != nil {
		best = highest(all, func(c *charset) float64 {
			return e.Model.Response(func() []Cells { return parsed.Rows(&Encoding{stated: c}) })
		})
	}

	switch {
	case best != nil:
		return best
	case e.last.apparent != nil || areGarbled(texts):
		return western
	}
	return guess
}

// highest returns the first charset with the highest rating, or nil if all have the same.
func highest(all []*charset, rate func(*charset) float64) *charset {
	ratings := make([]float64, len(all))
	for i, c := range all {
		ratings[i] = rate(c)
	}
	if top := slices.Max(ratings); top > slices.Min(ratings) {
		return all[slices.Index(ratings, top)]
	}
	return nil
}

// valuesIn returns the Values of the Reading of a sample in a charset. It ignores the format, because a sample can begin
// anywhere in a file.
func valuesIn(sample string, c *charset) []string {
	endsValue := func(r rune) bool { return strings.ContainsRune(",;|\"\t\r\n", r) }
	return foreignParts(c.decode(invalidLines(sample)), endsValue, maxWords)
}
