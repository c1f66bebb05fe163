package declared

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// This file describes what "jubatus learn" can infer. The rest of a guessed declaration is the user's, from an option or an edit.

// SeasonalZones has a zone for each common rule of daylight saving time. Text files name no zone, but their offsets can follow such a rule.
var SeasonalZones = []string{
	"America/New_York", "America/Chicago", "America/Denver", "America/Los_Angeles", "America/Anchorage", "America/Halifax",
	"America/St_Johns", "Europe/London", "Europe/Berlin", "Europe/Athens", "Australia/Sydney", "Australia/Adelaide",
	"Pacific/Auckland", "America/Santiago", "Asia/Jerusalem", "Africa/Cairo",
}

// YearRoundOffsets occur in SeasonalZones, but far more often in places without daylight saving time, such as Brazil and Turkey.
var YearRoundOffsets = []string{"-03:00", "+03:00"}

// ZeroMark is the mark for missing values with which a rare column is declared, so that a 0 in a
// request or in another format means the same as its absence.
const ZeroMark = "0"

// isChosenZone reports whether the guessed zone own was probably edited by a user, given the zone that the model learned with.
func isChosenZone(own, learned *time.Location) bool {
	if isOffset(own) || slices.Contains(SeasonalZones, own.String()) {
		return isAlternative(own, learned)
	}

	// This zone name is never inferred from offsets, but can come from a Parquet file. So it counts only if it looks
	// like a correction: either of UTC, which says nothing about local time, or of a guess based on one season.
	return learned.String() == "UTC" || agreeInOneSeason(own, learned)
}

// isAlternative reports whether "jubatus learn" suggests zone as the alternative to guess, which it inferred from the
// times of one season. The command infers zone itself only if the times prove it.
func isAlternative(zone, guess *time.Location) bool {
	if slices.Contains(YearRoundOffsets, guess.String()) {
		return !isOffset(zone) && agreeInOneSeason(zone, guess)
	}

	isPreferredOffset := zone.String() == "UTC" || slices.Contains(YearRoundOffsets, zone.String())
	return slices.Contains(SeasonalZones, guess.String()) && isOffset(zone) && !isPreferredOffset && agreeInOneSeason(zone, guess)
}

// isOffset reports whether a zone is UTC or a fixed offset from UTC.
func isOffset(zone *time.Location) bool {
	name := zone.String()
	return name == "UTC" || name[0] == '+' || name[0] == '-'
}

// agreeInOneSeason reports whether two zones have the same offset in January or in July. The year is fixed, so that all servers
// decide alike.
func agreeInOneSeason(a, b *time.Location) bool {
	return slices.ContainsFunc([]time.Month{time.January, time.July}, func(month time.Month) bool {
		t := time.Date(2025, month, 15, 0, 0, 0, 0, time.UTC)
		_, first := t.In(a).Zone()
		_, second := t.In(b).Zone()
		return first == second
	})
}

// omitsZeros reports whether a column has ZeroMark, which "jubatus learn" gives to rare columns.
func (e entry) omitsZeros() bool {
	return e.Kind == cell.Number && slices.Contains(e.Missing, ZeroMark)
}

// withChosenMarks returns a model's declaration with the marks for missing values that a user has put into a guess. Whether
// a column omits zeros is inferred, so that stays as the model has learned it.
func withChosenMarks(own, learned entry) *config.Value {
	chosen := slices.Clone(own.Missing)
	if own.omitsZeros() {
		chosen = slices.DeleteFunc(chosen, func(mark string) bool { return mark == ZeroMark })
	}

	_, stated := own.value.Member("missing")
	onlyInferred := own.omitsZeros() && len(chosen) == 0
	if !stated || onlyInferred || learned.value == nil || slices.Equal(own.Missing, learned.Missing) {
		return learned.value
	}
	if learned.omitsZeros() && !slices.Contains(chosen, ZeroMark) && len(chosen) < maxMarks {
		chosen = append(chosen, ZeroMark)
	}

	list, _ := config.Parse([]byte(encode(append([]string{}, chosen...)))) // an array of strings, never null
	return withOption(learned.value, "missing", list)
}
