package xlsx

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// numberFormat is what the format of a cell says about its number. The zero value is a plain number.
type numberFormat struct {
	date     bool // the number counts days, and is a time of day if it is less than 1
	duration bool // the number is a duration in days
	percent  bool
	digits   int // the length to which a code such as 01234 is padded with zeros
}

// builtinFormat returns a format that workbooks refer to without defining it (ECMA-376, part 1, 18.8.30).
func builtinFormat(id int) numberFormat {
	switch {
	case id == 9, id == 10, id == 67, id == 68:
		return numberFormat{percent: true}
	case id == 46, id == 79:
		return numberFormat{duration: true}
	}
	return numberFormat{date: 14 <= id && id <= 22 || 27 <= id && id <= 36 || id == 45 || id == 47 || 50 <= id && id <= 58 || 71 <= id && id <= 81}
}

var (
	// formatToken matches the parts of a format code whose characters have no meaning of their own:
	// literal text, padding, anything in brackets, "general", and the fraction of a second.
	formatToken = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|s\.0+`)
	elapsed     = regexp.MustCompile(`^\[(h+|m+|s+)\]$`)
)

// customFormat classifies a format code by the first of its sections that shows the value.
func customFormat(code string) (f numberFormat) {
	code = formatToken.ReplaceAllStringFunc(strings.ToLower(code), func(token string) string {
		f.duration = f.duration || elapsed.MatchString(token)
		return map[byte]string{'g': "#", 's': "s"}[token[0]]
	})
	switch code, _, _ = strings.Cut(strings.TrimLeft(code, "; "), ";"); {
	case f.duration:
	case !strings.ContainsAny(code, "0#?"):
		f.date = strings.ContainsAny(code, "ymdhsega") // e and g are eras, a is a weekday
	case strings.Contains(code, "%"):
		f.percent = true
	case strings.Trim(code, "0") == "" && len(code) <= maxCode:
		f.digits = len(code)
	}
	return f
}

const (
	maxCode = 32      // digits to which a code is padded
	maxDays = 2958466 // the end of the year 9999
)

// text returns the field for the stored value of a numeric cell, with all its digits. ambiguous reports whether the field
// is a plain number such as 1.125, whose point could be taken for a separator of thousands.
func (f numberFormat) text(stored string, from1904 bool) (text string, ambiguous bool) {
	x, ok := cell.Point.Parse(stored)
	switch {
	case !ok:
		return stored, false
	case f.date && math.Abs(x) < maxDays:
		return dateText(x, from1904), false
	case f.percent:
		return percentText(x), false
	case f.duration && math.Abs(x) < maxDays:
		x = math.Round(x*rowdata.SecondsPerDay*1000) / 1000
	case strings.Trim(stored, "0123456789") == "":
		return strings.Repeat("0", max(f.digits-len(stored), 0)) + stored, false
	}
	text = string(cell.AppendNumber(nil, x))
	other, ok := cell.Comma.Parse(text)
	return text, ok && other != x
}

// dateText returns the date or the time of day for a number of days, to the millisecond.
func dateText(days float64, from1904 bool) string {
	ms, epoch := int64(math.Round(days*rowdata.SecondsPerDay*1000)), time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	switch {
	case 0 <= days && days < 1:
		return rowdata.TimeOfDay(time.UnixMilli(ms))
	case from1904:
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	case 0 < days && days < 60: // Excel counts a 29 February 1900
		epoch = epoch.AddDate(0, 0, 1)
	}
	return rowdata.LocalTime(time.UnixMilli(epoch.UnixMilli() + ms))
}

// percentText returns 64% for 0.64. That is read as 0.64 again, except by a model whose column has the unit %. Three
// decimals get a fourth, so that the point cannot be taken for a separator of thousands.
func percentText(x float64) string {
	x, _ = strconv.ParseFloat(strconv.FormatFloat(100*x, 'g', 15, 64), 64) // rounds away the error of the multiplication
	text := strconv.FormatFloat(x, 'f', -1, 64)
	if _, decimals, _ := strings.Cut(text, "."); len(decimals) == 3 {
		text += "0"
	}
	return text + "%"
}
