package layout

import (
	"regexp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// A subheader is a further row of the header: the questions of a survey, or the units and statistics of a logger.
// Dropping data is worse than learning such a row, so a row needs evidence beyond being unlike the others.

const (
	maxSubheaders = 5
	enoughRows    = 5 // the fewest rows that show that a column has ids
)

// countSubheaders returns how many of the rows below a header belong to it.
func countSubheaders(header []string, rows []rowdata.Record) int {
	for i, x := range rows[:min(len(rows), 2)] {
		if len(x.Fields) > 0 && importID.MatchString(x.Fields[0]) {
			return i + 1
		}
	}
	if len(rows) > 1 && namesAnswers(header, rows[0].Fields, rows[1:]) {
		return 1
	}

	// The longest header is tried first, because a subheader among the rows would hide what the columns have.
	for n := withoutQuantities(header, rows); n > 0; n-- {
		body := rows[n:]
		hasValue := func(x rowdata.Record) bool { return contrastOf(x.Fields, body).values > 0 }
		if contrastOf(rows[n-1].Fields, body).showsSubheader(n > 1) && !slices.ContainsFunc(rows[:n], hasValue) {
			return n
		}
	}
	return 0
}

// importID matches a field in the last row of a header from Qualtrics.
var importID = regexp.MustCompile(`^\{["']ImportId["']:`)

// withoutQuantities returns how many of the first rows have no number or time, and so could be subheaders. It never counts
// the last row.
func withoutQuantities(header []string, rows []rowdata.Record) (n int) {
	for n < min(len(rows)-1, maxSubheaders) {
		fields := rows[n].Fields
		if len(fields) != len(header) || slices.Equal(fields, header) || slices.ContainsFunc(fields, isQuantity) {
			break
		}
		n++
	}
	return n
}

// namesAnswers reports whether fields are the second row of an export from SurveyMonkey. That row lacks the respondent's
// id, and repeats one word above several questions. Above a check box, it has the only value of the column.
func namesAnswers(header, fields []string, rows []rowdata.Record) bool {
	if len(fields) != len(header) || len(fields) == 0 || rowdata.IsFilled(fields[0]) {
		return false
	}

	ids := profileOf(rows, 0, fields)
	unseen := map[string]int{}
	var hasValue, repeatsWord, completesHeader bool
	for i, field := range fields {
		field = strings.TrimSpace(field)
		switch p := profileOf(rows, i, fields); {
		case saysNothing(field), p.seen[field] && len(p.seen) == 1 && p.numbers+p.texts < len(rows):
		case p.seen[field] || isQuantity(field):
			hasValue = true
		default:
			unseen[field]++
			repeatsWord = repeatsWord || unseen[field] > 1 && p.hasFewValues()
			completesHeader = completesHeader || !rowdata.IsFilled(header[i]) && p.hasFewValues()
		}
	}

	// A single "Response" beside ordinary values may be an answer itself.
	loneResponse := unseen["Response"] == 1 && !hasValue
	inEnglish := unseen["Open-Ended Response"] > 0 || unseen["Response"] > 1 || loneResponse

	// In other languages, only the shape of the row shows it.
	unlikeRespondents := ids.hasIDs(len(rows)) && !hasValue
	hasCaptions := repeatsWord || completesHeader
	return inEnglish || unlikeRespondents && hasCaptions
}

// contrast is how the fields of a row compare with the columns below them.
type contrast struct {
	values     int      // the number of fields whose value also occurs in the column below
	captions   []string // texts above numbers or times
	newTexts   int      // texts above other texts
	questions  int      // the newTexts that are questions above a few categories
	lacksKey   bool     // whether the row lacks an id or a time that the other rows have
	namesTimes bool     // whether the row is complete, with a caption above times
}

// contrastOf compares fields, none of which is a quantity, with some rows.
func contrastOf(fields []string, rows []rowdata.Record) (c contrast) {
	complete := rowdata.CountFilled(fields) == len(fields)
	for i, field := range fields {
		field = strings.TrimSpace(field)
		p := profileOf(rows, i, fields)
		times := p.hasTimes(len(rows))
		isKey := times || i == 0 && p.hasIDs(len(rows)) // A row of data would have its time or its id.
		c.lacksKey = c.lacksKey || isKey

		switch {
		case saysNothing(field):
		case p.seen[field]:
			c.values++
		case times || p.numeric():
			c.captions = append(c.captions, field)
			c.namesTimes = c.namesTimes || times && complete
		case isQuestion(field) && p.hasFewValues() && p.count(isQuestion) == 0:
			c.questions++
			c.newTexts++
		default:
			c.newTexts++
		}
	}
	return c
}

// showsSubheader reports whether a row is a subheader, given that none of its fields is a value of its column. follows is
// whether another such row precedes it.
func (c contrast) showsSubheader(follows bool) bool {
	different := len(slices.Compact(slices.Sorted(slices.Values(c.captions))))
	namesOthers := c.questions > 0 || c.newTexts > 2 // A text in place of a time is not enough, because it may be a remark.
	switch {
	case c.questions > 1, c.namesTimes && namesOthers:
		return true
	case c.newTexts > 0: // The row could be a name and the reasons why its numbers are missing.
		return different > 3 || c.lacksKey && different > 1 || c.lacksKey && follows && different > 0
	}
	return c.lacksKey && different > 0 || different > 2 || follows && len(c.captions) > 1
}

func isQuestion(text string) bool {
	return strings.HasSuffix(text, "?") || strings.HasSuffix(text, "？")
}

// count returns the number of the column's distinct values for which has is true.
func (p profile) count(has func(string) bool) (n int) {
	for value := range p.seen {
		if has(value) {
			n++
		}
	}
	return n
}

// hasTimes reports whether the column has a time in nearly all rows, given their number.
func (p profile) hasTimes(rows int) bool {
	return 10*(p.numbers+p.texts) > 9*rows && 10*p.count(dateLike.MatchString) > 9*len(p.seen)
}

// hasIDs reports whether the column has a distinct integer or time in each row, given the number of rows.
func (p profile) hasIDs(rows int) bool { return rows >= enoughRows && p.numeric() && p.isIndex(rows) }

// hasFewValues reports whether the values repeat so often that a new one is a surprise.
func (p profile) hasFewValues() bool { return 4*len(p.seen) < p.numbers+p.texts }
