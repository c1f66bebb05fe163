// Package versions keeps earlier states of a model in files.
//
// A version is a backup of one model, or the model file of a standalone server. Pure functions decide whether a model has changed
// (change.go), from which version it descends (lineage.go) and which versions stay (retain.go). A Store has the files, an
// Archiver adds to them, and remote.go lets other processes read them.
package versions

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// The causes of a version.
const (
	Scheduled = ""
	Clear     = "clear"
	Load      = "load"
	Update    = "update"
	Rollback  = "rollback"
	Restore   = "restore"
	Promote   = "promote"
	Export    = "export"
)

// Entry is the stored description of a version.
type Entry struct {
	Format uint64 `json:"format"`
	activity.Version
	State State `json:"state"`
}

// Merge returns the entries of several lists in ascending order, each once.
func Merge(lists ...[]Entry) []Entry {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.Number, b.Number) })
	return slices.CompactFunc(all, func(a, b Entry) bool { return a.Number == b.Number })
}

// Find returns the entry with a number.
func Find(entries []Entry, number uint64) (Entry, bool) {
	if i := slices.IndexFunc(entries, func(e Entry) bool { return e.Number == number }); i >= 0 {
		return entries[i], true
	}
	return Entry{}, false
}

// Policy says how often versions are kept, and for how long.
type Policy struct {
	Every time.Duration `json:"every"`
	For   time.Duration `json:"for"` // how long versions are kept; 0 keeps none
}

const day = 24 * time.Hour

// Default is the policy of new models.
var Default = Policy{Every: time.Hour, For: 7 * day}

// Keeps reports whether the policy keeps any versions.
func (p Policy) Keeps() bool { return p.For > 0 }

func (p Policy) String() string {
	if !p.Keeps() {
		return "no versions"
	}
	return fmt.Sprintf("a version every %s, for %s", formatDuration(p.Every), formatDuration(p.For))
}

// With returns p changed by the options --keep_every and --keep_for, each empty if not given. Either option turns archiving on,
// unless --keep_for is 0.
func (p Policy) With(every, span string) (_ Policy, err error) {
	if every == "" && span == "" {
		return p, nil
	}
	p = Policy{cmp.Or(p.Every, Default.Every), cmp.Or(p.For, Default.For)}
	if every != "" {
		if p.Every, err = ParseDuration(every); err == nil && p.Every < time.Second {
			err = errors.New("it is at least 1s; --keep_for 0 keeps no versions")
		}
		if err != nil {
			return p, fmt.Errorf("--keep_every: %w", err)
		}
	}
	if span != "" {
		if p.For, err = ParseDuration(span); err != nil {
			return p, fmt.Errorf("--keep_for: %w", err)
		}
	}
	return p, nil
}

// ParseDuration is like time.ParseDuration for lengths that are not negative, and also reads whole days, such as 7d.
func ParseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if digits, ok := strings.CutSuffix(text, "d"); ok {
		var days uint64
		days, err = strconv.ParseUint(digits, 10, 16)
		d = time.Duration(days) * day
	}
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%.100q is not a length of time, such as 30m, 12h or 7d", text)
	}
	return d, nil
}

// formatDuration reverses ParseDuration.
func formatDuration(d time.Duration) string {
	switch {
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	case d%time.Minute == 0:
		return fmt.Sprintf("%dm", d/time.Minute)
	}
	return d.String()
}
