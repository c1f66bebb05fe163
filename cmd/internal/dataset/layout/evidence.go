package layout

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// A first row with a gap is a header that leaves a column unnamed, or data with a missing value. If the names are numbers,
// no single field decides that. So this file adds up the evidence for a header, in bits. Each bit halves the chance that a
// row of data would look like the first row.

// convincingBits is the evidence from which a row is taken for a header.
const convincingBits = 2.5

// weighsAsHeader reports whether fields with a gap are more likely names than values.
func weighsAsHeader(fields []string, rows []rowdata.Record) bool {
	return gapEvidence(fields, rows)+contrastEvidence(fields, rows)+seriesEvidence(fields, rows) >= convincingBits
}

// gapEvidence weighs the position of the empty field. pandas and R leave the field above the index empty.
func gapEvidence(fields []string, rows []rowdata.Record) float64 {
	index := profileOf(rows, 0, fields)
	switch {
	case rowdata.IsFilled(fields[0]) || index.numbers+index.texts < len(rows):
		return -6
	case countsFromZero(rows) || labelsBothAxes(fields, rows):
		return math.Inf(1)
	case !index.isIndex(len(rows)):
		return -1
	}
	return 0
}

// countsFromZero reports whether the first column ascends from 0, so that no earlier row can be data.
func countsFromZero(rows []rowdata.Record) bool {
	var index []float64
	for _, x := range rows[:min(len(rows), enoughRows)] {
		index = append(index, numbersAt(x.Fields, []int{0})...)
	}
	return len(index) > 1 && index[0] == 0 && ascend(index)
}

// labelsBothAxes reports whether the first column repeats the fields, as in a matrix of correlations.
func labelsBothAxes(fields []string, rows []rowdata.Record) bool {
	names := fields[1:]
	n := min(len(names), len(rows))
	for i, name := range names[:n] {
		if strings.TrimSpace(name) != firstOf(rows[i:], 0) {
			return false
		}
	}
	return n > 1
}

// contrastEvidence weighs how each field compares with the values below it, and with the other fields.
func contrastEvidence(fields []string, rows []rowdata.Record) float64 {
	const (
		repeatedName = -6
		mostOddities = 6 // The numbers of one row are often unusual together, as totals are.
	)

	var bits, oddities float64
	taken := map[string]bool{}
	for i, field := range fields {
		field = strings.TrimSpace(field)
		if saysNothing(field) {
			continue
		}
		if taken[field] {
			bits += repeatedName
		}
		taken[field] = true

		p := profileOf(rows, i, fields)
		if !isQuantity(field) {
			bits += p.textEvidence(field)
		} else if own := p.quantityEvidence(field); own > 0 {
			oddities += own
		} else {
			bits += own
		}
	}
	return bits + min(oddities, mostOddities)
}

// textEvidence returns the bits of evidence that a text is the name of the column.
func (p profile) textEvidence(text string) float64 {
	switch {
	case p.seen[text]:
		return -4
	case p.numeric():
		return 4
	case p.hasFewValues():
		return 3
	}
	return 0
}

// longFraction matches a number that is measured or computed, because a name would be shorter.
var longFraction = regexp.MustCompile(`^[-+]?\d*[.,]\d{5}`)

// quantityEvidence returns the bits of evidence that a number or a time is the name of the column.
func (p profile) quantityEvidence(field string) float64 {
	kind := kindOfField(field)
	hasKind := p.count(func(value string) bool { return kindOfField(value) == kind }) > 0
	hasEnough := p.numbers+p.texts >= enoughRows
	switch {
	case len(p.seen) == 0:
		return 0
	case longFraction.MatchString(field):
		return -3
	case !hasKind, hasEnough && p.isFarFrom(field):
		return 3
	case hasEnough && !p.resembles(field):
		return 0.5
	case kind == integerField: // Names are integers more often than other quantities.
		return -0.5
	}
	return -1
}

type fieldKind int

const (
	textField fieldKind = iota
	integerField
	quantityField // a number that is no integer, or a time
)

func kindOfField(field string) fieldKind {
	if _, err := strconv.Atoi(field); err == nil {
		return integerField
	}
	if isQuantity(field) {
		return quantityField
	}
	return textField
}

// isFarFrom reports whether a field is a number that is further from the column's numbers than twice their range.
func (p profile) isFarFrom(field string) bool {
	low, high := math.Inf(1), math.Inf(-1)
	for value := range p.seen {
		if x, ok := plainNumber(value); ok {
			low, high = min(low, x), max(high, x)
		}
	}

	x, ok := plainNumber(field)
	columnHasNumbers := low <= high
	margin := 2 * (high - low)
	far := x < low-margin || x > high+margin
	return ok && columnHasNumbers && far
}

// plainNumber parses a number with either decimal mark.
func plainNumber(field string) (float64, bool) {
	x, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(field), ",", ".", 1), 64)
	return x, err == nil && !math.IsNaN(x) && !math.IsInf(x, 0)
}

// seriesPatterns are the patterns that numbers follow if they are names. bits is the evidence if n numbers fit a pattern.
// seriesEvidence lowers it if rows of data fit, too.
var seriesPatterns = []struct {
	fits func(numbers []float64) bool
	bits func(n float64) float64
}{
	{func(x []float64) bool { return len(x) > 2 && ascend(x) }, log2Factorial},
	{haveEqualSteps, func(n float64) float64 { return 4 * (n - 2) }},
	{func(x []float64) bool { return len(x) > 1 && ascend(x) && areRound(x) }, func(n float64) float64 { return 2 * n }},
	{arePositions, func(n float64) float64 { return 3 * n }},
	{areYears, func(n float64) float64 { return 5 * n }},
}

// seriesEvidence weighs the patterns that the numbers among the fields follow.
func seriesEvidence(fields []string, rows []rowdata.Record) (bits float64) {
	var columns []int
	for i, field := range fields {
		if _, ok := plainNumber(field); ok {
			columns = append(columns, i)
		}
	}
	numbers := numbersAt(fields, columns)

	for _, pattern := range seriesPatterns {
		if !pattern.fits(numbers) {
			continue
		}

		fitting := 0.0
		for _, x := range rows {
			if pattern.fits(numbersAt(x.Fields, columns)) {
				fitting++
			}
		}
		bits += min(pattern.bits(float64(len(numbers))), math.Log2(float64(len(rows))/fitting))
	}
	return bits
}

// numbersAt returns the numbers that a row has in some columns.
func numbersAt(fields []string, columns []int) (numbers []float64) {
	for _, i := range columns {
		if i >= len(fields) {
			break
		}
		if x, ok := plainNumber(fields[i]); ok {
			numbers = append(numbers, x)
		}
	}
	return numbers
}

func ascend(numbers []float64) bool {
	for i := 1; i < len(numbers); i++ {
		if numbers[i] <= numbers[i-1] {
			return false
		}
	}
	return true
}

func haveEqualSteps(numbers []float64) bool {
	if len(numbers) < 3 {
		return false
	}

	step := numbers[1] - numbers[0]
	for i := 2; i < len(numbers); i++ {
		if math.Abs(numbers[i]-numbers[i-1]-step) > 1e-6*math.Abs(step) {
			return false
		}
	}
	return step != 0
}

// areRound reports whether the last digit of each number is 0 or 5.
func areRound(numbers []float64) bool {
	for _, scale := range []float64{1, 10, 100} {
		isMultiple := func(of float64) bool {
			return !slices.ContainsFunc(numbers, func(x float64) bool { return math.Abs(math.Remainder(scale*x, of)) > 1e-6 })
		}
		if isMultiple(1) {
			return isMultiple(5)
		}
	}
	return false
}

// arePositions reports whether the numbers are 0, 1, 2 and so on, as pandas names the columns of a matrix.
func arePositions(numbers []float64) bool {
	for i, x := range numbers {
		if x != float64(i) {
			return false
		}
	}
	return len(numbers) > 0
}

func areYears(numbers []float64) bool {
	return len(numbers) > 0 && !slices.ContainsFunc(numbers, func(x float64) bool { return !isYear(strconv.FormatFloat(x, 'f', -1, 64)) })
}

func log2Factorial(n float64) float64 {
	logarithm, _ := math.Lgamma(n + 1)
	return logarithm / math.Ln2
}
