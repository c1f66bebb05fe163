package cell

import (
	"strings"
	"time"
)

// ScanDate divides a text such as "31.12.24", "Tue, Dec 31st, 2024 1:30 PM" or "2024年12月31日 13時" into its fields. It does not check
// that the day exists, which may depend on their order.
func ScanDate(text string) (d WrittenDate, ok bool) {
	const shortest, longest = len("1/1/24"), 64
	if len(text) < shortest || len(text) > longest {
		return d, false
	}

	s := dateScanner{text}
	if s.name(weekdayNames) > 0 {
		s.skip("., ")
	}
	if !s.date(&d) {
		return d, false
	}
	s.bracketedWeekday()

	s.skip("., ")
	if s.rest == "" {
		return d, true
	}
	s.take("T", "at ", "- ", ":")
	ok = s.clock(&d) && s.offset(&d)
	return d, ok && s.rest == ""
}

// dateScanner consumes a text. A regular expression would take longer than learning the row.
type dateScanner struct{ rest string }

var (
	monthNames   = strings.Fields("january february march april may june july august september october november december")
	weekdayNames = strings.Fields("monday tuesday wednesday thursday friday saturday sunday")
)

// date consumes three fields with their separators.
func (s *dateScanner) date(d *WrittenDate) bool {
	var separators [2]string
	for i := range d.Fields {
		if month := s.name(monthNames); month > 0 {
			d.Fields[i].Value = month
		} else if d.Fields[i] = s.number(); d.Fields[i].Digits == 0 {
			return false
		}
		if i < len(separators) {
			separators[i] = s.separator()
		}
	}

	switch {
	case separators == [2]string{"年", "月"} || separators == [2]string{"년", "월"}:
		d.Order = YearFirst
		return s.take("日", "일") != ""
	case d.Fields[0].Digits == 4:
		d.Order = YearFirst
	case d.Fields[0].Digits == 0:
		d.Order = MonthFirst
	case d.Fields[1].Digits == 0:
		d.Order = DayFirst
	}

	// All-numeric dates must use the same separator twice; otherwise lists and amounts would parse as dates.
	named := d.Fields[0].Digits == 0 || d.Fields[1].Digits == 0
	marked := separators[0] == "/" || separators[0] == "-" || separators[0] == "."
	return d.Fields[2].Digits > 0 && (named || marked && separators[0] == separators[1])
}

// separator consumes what is between two fields, and returns its mark, if it has one.
func (s *dateScanner) separator() string {
	mark := s.take("/", "-", ".", "年", "月", "년", "월", "st", "nd", "rd", "th")
	s.skip(", ")
	return mark
}

// bracketedWeekday consumes a weekday in brackets, such as (木).
func (s *dateScanner) bracketedWeekday() {
	ahead := *s
	ahead.skip(" ")
	if ahead.take("(", "（") == "" {
		return
	}

	named := ahead.name(weekdayNames) > 0 || ahead.take("月", "火", "水", "木", "金", "土", "日") != ""
	if named && ahead.take(")", "）") != "" {
		*s = ahead
	}
}

// clock consumes a time of day. 24:00 is the end of the day, as meters and weather stations write it.
func (s *dateScanner) clock(d *WrittenDate) bool {
	hour := s.number()
	mark := s.take(":", ".", "時")
	past, ok := s.pastHour(mark)
	if !ok || hour.Digits == 0 || hour.Digits > 2 {
		return false
	}

	hours, hasHalf, ok := s.halfOfDay(hour.Value)
	if !ok || !hasHalf && mark == "" {
		return false
	}

	d.hasClock = true
	d.clock = time.Duration(hours)*time.Hour + past
	return d.clock <= 24*time.Hour
}

// halfOfDay consumes AM or PM if one follows, and returns an hour on the 24-hour clock.
func (s *dateScanner) halfOfDay(hour int) (hours int, found, ok bool) {
	s.skip(" \u00a0\u202f")
	switch s.take("am", "a.m.", "pm", "p.m.") {
	case "":
		return hour, false, true
	case "am", "a.m.":
		return hour % 12, true, hour <= 12
	}
	return hour%12 + 12, true, hour <= 12
}

// pastHour consumes the minutes and seconds that follow the mark after an hour.
func (s *dateScanner) pastHour(mark string) (past time.Duration, ok bool) {
	var minute, second DateField
	switch mark {
	case "":
		return 0, true
	case "時":
		minute = s.number()
		if s.take("分") != "" {
			second = s.number()
			s.take("秒")
		}
	default:
		if minute = s.number(); minute.Digits == 0 {
			return 0, false
		}
		if s.take(mark) != "" {
			second = s.number()
			past = s.fraction()
		}
	}

	past += time.Duration(minute.Value)*time.Minute + time.Duration(second.Value)*time.Second
	return past, minute.Value < 60 && second.Value < 60
}

// fraction consumes fractional seconds, if present.
func (s *dateScanner) fraction() time.Duration {
	if s.take(".", ",") == "" {
		return 0
	}
	f := s.number()
	return time.Duration(f.Value) * time.Second / time.Duration(powersOfTen[f.Digits])
}

// offset consumes a UTC offset, if present.
func (s *dateScanner) offset(d *WrittenDate) bool {
	s.skip(" ")
	if d.offset = zoneOffsets[strings.ToUpper(s.rest)]; d.offset != "" {
		s.rest = ""
		return true
	}
	if s.take("Z", "UTC", "GMT") != "" {
		d.offset = "Z"
	}
	sign := s.take("+", "-")
	if sign == "" {
		return true
	}

	first := s.number()
	hours, minutes := first.Value, 0
	if first.Digits == 4 {
		hours, minutes = first.Value/100, first.Value%100
	} else if s.take(":") != "" {
		minutes = s.number().Value
	}
	if first.Digits == 0 || hours > 14 || minutes > 59 {
		return false
	}

	seconds := int32(3600*hours + 60*minutes)
	if sign == "-" {
		seconds = -seconds
	}
	d.offset = string(AppendOffset(nil, seconds))
	if onlyZone.MatchString(s.rest) { // the offset disambiguates the zone name
		s.rest = ""
	}
	return true
}

// number consumes up to nine digits.
func (s *dateScanner) number() (f DateField) {
	for f.Digits < min(len(s.rest), 9) && isDigit(s.rest[f.Digits]) {
		f.Value = 10*f.Value + int(s.rest[f.Digits]-'0')
		f.Digits++
	}
	s.rest = s.rest[f.Digits:]
	return f
}

// name consumes one of names, or a prefix of at least three letters. It returns the 1-based index of the match, or 0.
func (s *dateScanner) name(names []string) int {
	n := 0
	for n < len(s.rest) && s.rest[n]|0x20-'a' < 26 {
		n++
	}
	if n < 3 {
		return 0
	}

	for i, name := range names {
		if n <= len(name) && strings.EqualFold(s.rest[:n], name[:n]) {
			s.rest = s.rest[n:]
			return i + 1
		}
	}
	return 0
}

// take consumes and returns the first of texts that matches the input, ignoring case. It returns "" if none matches.
func (s *dateScanner) take(texts ...string) string {
	for _, text := range texts {
		if len(text) <= len(s.rest) && strings.EqualFold(s.rest[:len(text)], text) {
			s.rest = s.rest[len(text):]
			return text
		}
	}
	return ""
}

// skip consumes any run of the given characters.
func (s *dateScanner) skip(characters string) { s.rest = strings.TrimLeft(s.rest, characters) }
