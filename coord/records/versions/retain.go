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

// Retain returns those of some ascending entries that the policy keeps.
//
// A version stands for the model until the next one, so its age counts from then, and the last one never expires.
// The latest ones of the schedule and of commands all stay. Each earlier one stays if it was the model at a multiple
// of the interval for its age. With the default policy, that is an hour during the first day, and then a day.
func (p Policy) Retain(entries []Entry, now time.Time) (kept []Entry) {
	if !p.Keeps() {
		return nil
	}

	ends := endsOf(entries, now)
	ages := agesOf(ends, now)
	later := map[bool]int{} // by whether they were scheduled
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

// endsOf returns until when each of some ascending entries has stood for the model. That is the time of the next one, unless
// the clock has gone back in between. The end is maxTime if neither a later entry nor now is after the entry.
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

// Disk is the size of a disk, and its free bytes. Some file systems have no size.
type Disk struct {
	Free  int64 `json:"free"`
	Total int64 `json:"total"`
}

// share is the part of a disk that versions may use.
const share = 5

// room returns the bytes that versions may have, of which some are stored. They leave more free than saves and checkpoints
// do, and room for the next checkpoints of a model of some size. A twentieth of the free space matters to no journal.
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
			if rank == 1 { // the largest model so far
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

// LastSize returns that of the last of some entries, or 0.
func LastSize(entries []Entry) int64 {
	if len(entries) == 0 {
		return 0
	}
	return entries[len(entries)-1].Size
}

// ample reports whether fit is certain to keep everything, given the total and the largest size of the stored versions,
// and further entries.
func (d Disk) ample(total, largest int64, further []Entry) bool {
	for _, e := range further {
		total += e.Size
		largest = max(largest, e.Size)
	}
	return total <= d.room(0, largest)
}
