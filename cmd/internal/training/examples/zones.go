package examples

import (
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// NoZone is the value of Choices.Zone with which no column gets a zone.
const NoZone = "none"

// zoneEvidence has the zones that agree with the offsets of all times of a column so far.
type zoneEvidence struct {
	started  bool
	named    *time.Location // the zone that the file names; may be nil
	fixed    *time.Location // the offset that all times share; may be nil
	seasonal []*time.Location
}

// add rules out the zones in which a time has another offset.
func (e *zoneEvidence) add(t time.Time) {
	if !e.started {
		e.start(t)
	}

	_, offset := t.Zone()
	differs := func(zone *time.Location) bool {
		if zone == nil {
			return true
		}
		_, own := t.In(zone).Zone()
		return own != offset
	}
	if differs(e.named) {
		e.named = nil
	}
	if differs(e.fixed) {
		e.fixed = nil
	}
	e.seasonal = slices.DeleteFunc(e.seasonal, differs)
}

// start sets the candidates, given the first time.
func (e *zoneEvidence) start(first time.Time) {
	e.started = true
	e.fixed = time.UTC
	if _, offset := first.Zone(); offset != 0 {
		e.fixed, _ = cell.ZoneNamed(first.Format("-07:00"))
	}
	for _, name := range declared.SeasonalZones {
		zone, _ := cell.ZoneNamed(name) // cannot fail, because the program embeds the zones
		e.seasonal = append(e.seasonal, zone)
	}
}

// zone returns the likeliest zone of all times, or nil. Times of one season fit both an offset and a zone with daylight
// saving time, and alternative is then the other of these.
func (e *zoneEvidence) zone() (zone, alternative *time.Location) {
	switch {
	case e.named != nil:
		return e.named, nil
	case e.fixed == time.UTC || len(e.seasonal) == 0:
		return e.fixed, nil
	case e.fixed != nil && slices.Contains(declared.YearRoundOffsets, e.fixed.String()):
		return e.fixed, e.seasonal[0]
	}
	return e.seasonal[0], e.fixed
}

// inferZone returns the result of zoneEvidence.zone for the rows in memory. A time without an offset fits any zone.
func inferZone(t *table.Table, column int, notation cell.DateNotation) (zone, alternative *time.Location) {
	evidence := zoneEvidence{named: t.Zone(column)}
	for _, v := range t.First.Column(column) {
		text := v.Text
		if notation != cell.ISOOnly {
			text, _ = notation.ToISO(text)
		}
		if when, hasOffset, _ := cell.ParseTimeOffset([]byte(text)); hasOffset {
			evidence.add(when)
		}
	}
	return evidence.zone()
}

// chooseZones sets the zones of the columns of times for a new model. Without labels, it infers none: unsupervised
// models only compare instants.
func (s *schema) chooseZones(t *table.Table, chosen string, supervised bool) {
	for i := range s.Columns {
		switch c := &s.Columns[i]; {
		case c.Use != AsTime || chosen == NoZone:
		case chosen != "":
			c.zone, _ = cell.ZoneNamed(chosen) // the command has checked it
		case !supervised:
		case s.stats[i].isUnixTime():
			c.zone = time.UTC
		default:
			c.zone, c.otherZone = inferZone(t, i, c.spelling.Dates)
		}
	}
}

// doubtfulZones returns warnings about the columns whose offset may be that of only one season.
func (s *schema) doubtfulZones() (all []string) {
	for _, c := range s.Columns {
		if c.otherZone != nil && len(all) < display.MaxWarnings {
			all = append(all, fmt.Sprintf("the times in the column %q do not show whether they follow daylight saving time. "+
				"The model converts them to %s; if that is wrong, name their zone, as in --zone %s", display.Cut(c.Name, 40), c.zone, c.otherZone))
		}
	}
	return all
}

// Zone returns the time zone that the configuration declares for a column, or else UTC.
func (k *Knowledge) Zone(key string) *time.Location {
	for _, d := range k.declared {
		if d.Zone != nil && (d.Key == key || d.Key == key[:cell.Base(key)]) {
			return d.Zone
		}
	}
	return time.UTC
}
