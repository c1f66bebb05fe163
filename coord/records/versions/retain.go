package versions

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file decides which versions stay.

// tier is how many versions stay at one interval, and the factor by which the next interval is longer.
const tier = 24

// Retain returns those of the ascending entries that the policy keeps.
//
// A version represents the model until the next version, so its age counts from then, and the last never expires. The latest
// scheduled versions and the latest ones of commands all stay. An older version stays if it represented the model at a multiple
// of the interval for its age. With the default policy, that is an hour during the first day, and then a day.
func (p Policy) Retain(entries []Entry, now time.Time) (kept []Entry) {
	if !p.Keeps() {
		return nil
	}

	ends := endsOf(entries, now)
	ages := agesOf(ends, now)
	later := map[bool]int{} // counts newer entries, by whether they were scheduled
	for i, e := range slices.Backward(entries) {
		scheduled := e.Cause == Scheduled
		wasAtMultiple := ends[i].Truncate(p.interval(ages[i])).After(e.Time)
		if i == len(entries)-1 || ages[i] < p.For && (later[scheduled] < tier || wasAtMultiple) {
			kept = append(kept, e)
		}
		later[scheduled]++
	}
	slices.Reverse(kept)
	return kept
}

// endsOf returns, for each of the ascending entries, until when it represented the model. That is the time of the next entry,
// unless the clock has gone back in between. The end is maxTime if neither a later entry nor now is after the entry.
func endsOf(entries []Entry, now time.Time) []time.Time {
	ends := make([]time.Time, len(entries))
	for i, e := range entries {
		later := entries[i+1:]
		next := slices.IndexFunc(later, func(other Entry) bool { return !other.Time.Before(e.Time) })
		switch {
		case next >= 0:
			ends[i] = later[next].Time
		case now.Before(e.Time):
			ends[i] = maxTime
		default:
			ends[i] = now
		}
	}
	return ends
}

// agesOf returns the ages of ascending entries with the given ends. Where a clock was wrong, their order decides: one that ends
// in the future is as old as the next one, and none is older than the one before it.
func agesOf(ends []time.Time, now time.Time) []time.Duration {
	ages := make([]time.Duration, len(ends))
	var age time.Duration
	for i, end := range slices.Backward(ends) {
		if !end.After(now) {
			age = now.Sub(end)
		}
		ages[i] = age
	}

	for i := 1; i < len(ages); i++ {
		ages[i] = min(ages[i], ages[i-1])
	}
	return ages
}

// interval returns the time between the versions of an age.
func (p Policy) interval(age time.Duration) time.Duration {
	step := max(p.Every, time.Second)
	for age/tier >= step {
		step *= tier
	}
	return step
}

// Disk is the size of a disk, and its free bytes. Total is 0 on file systems that report no size.
type Disk struct {
	Free  int64 `json:"free"`
	Total int64 `json:"total"`
}

// share limits versions to 1/share of a disk.
const share = 5

// room returns how many bytes all versions may take, given that they take stored bytes now. They leave more space free than saves
// and checkpoints do, plus two checkpoints of model bytes each. They may always take a twentieth of the available space.
func (d Disk) room(stored, model int64) int64 {
	available := stored + d.Free
	return min(d.Total/share, max(available-min(d.Total/10, 2<<30)-2*model, available/20))
}

// fit returns the entries that a disk has room for, by history. stored is the size of the versions on it.
// Each history keeps its last version before any keeps a second, and so on.
func fit(histories map[string][]Entry, d Disk, stored int64) map[string][]Entry {
	if d.Total == 0 {
		return histories
	}
	room := d.room(stored, 0)
	ids := slices.SortedFunc(maps.Keys(histories), func(a, b string) int {
		return cmp.Or(cmp.Compare(LastSize(histories[a]), LastSize(histories[b])), cmp.Compare(a, b))
	})
	kept, used := map[string][]Entry{}, int64(0)
	for rank := 1; len(ids) > 0; rank++ {
		ids = slices.DeleteFunc(ids, func(id string) (complete bool) {
			all := histories[id]
			if rank > len(all) {
				return true
			}
			next, left := all[len(all)-rank:], room
			if rank == 1 { // ids are sorted by size, so this is the largest model so far
				left = min(room, d.room(stored, next[0].Size))
			}
			if used+next[0].Size > left {
				return true
			}
			kept[id], used, room = next, used+next[0].Size, left
			return false
		})
	}
	return kept
}

// LastSize returns the size of the last entry, or 0 if there is none.
func LastSize(entries []Entry) int64 {
	if len(entries) == 0 {
		return 0
	}
	return entries[len(entries)-1].Size
}

// ample reports whether fit is certain to keep all stored versions and the further entries. total and largest are the total size
// of the stored versions and the size of the largest.
func (d Disk) ample(total, largest int64, further []Entry) bool {
	for _, e := range further {
		total += e.Size
		largest = max(largest, e.Size)
	}
	return total <= d.room(0, largest)
}
