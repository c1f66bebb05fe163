package cell

import "strings"

// IsClock reports whether text is a time of day or a duration, such as 14:30, 2:30:05 PM or 36:00:00. It rejects the
// score 2:1, and 59:30, which probably counts minutes.
func IsClock(text string) bool {
	const day = 24 * 60 * 60
	seconds, ok := clockSeconds(text)
	return ok && (seconds <= day || strings.Count(text, ":") == 2)
}

// clockSeconds returns the seconds since midnight of a time of day, or those of a duration that begins with its hours.
func clockSeconds(text string) (float64, bool) {
	s := dateScanner{text}
	hour := s.number()
	if hour.Digits == 0 || len(s.rest) < len(":00") || s.rest[0] != ':' || !isDigit(s.rest[2]) {
		return 0, false
	}

	past, ok := s.pastHour(s.take(":"))
	hours, _, valid := s.halfOfDay(hour.Value)
	return 3600*float64(hours) + past.Seconds(), ok && valid && s.rest == ""
}

// playingSeconds returns the seconds of a duration that leaves out its hours if it has none, as 3:09 does beside 1:02:03.
func playingSeconds(text string) (float64, bool) {
	if strings.Count(text, ":") != 1 {
		return clockSeconds(text)
	}

	s := dateScanner{text}
	minutes := s.number()
	if minutes.Digits == 0 || len(s.rest) < len(":00") || !isDigit(text[len(text)-1]) {
		return 0, false
	}
	seconds, ok := clockSeconds("0:00" + s.rest)
	return 60*float64(minutes.Value) + seconds, ok && s.rest[0] == ':'
}
