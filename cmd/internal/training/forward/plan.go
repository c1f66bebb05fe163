package forward

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Options say how rows are learned and tested.
type Options struct {
	Share   float64 // the share of the rows that are tested; 0 for no test
	Most    int     // the maximum number of tested rows, which are then a sample; 0 for no limit
	Shuffle bool    // whether the rows are learned in random order
	Keep    bool    // whether the rows are not sorted

	Labels []string // those of the rows, if they are for a classifier

	// Print, unless nil, returns a hash of a row's values. It orders the rows that have the same time before they are
	// shuffled, so that the result does not depend on their order in the file.
	Print func(row int) uint64
}

// Plan says which rows are learned and tested, by their indexes.
type Plan struct {
	Learned []int   // all rows, in the order in which they are learned
	Before  int     // how many of them are learned before the test
	Tested  []int   // in the order of their times
	Reach   float64 // the time from the start of the test to its middle
}

// Pick returns the rows with some indexes.
func Pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for place, i := range indexes {
		picked[place] = all[i]
	}
	return picked
}

// DefaultTest returns the test of some rows with times, unless the user chooses one. It saves time with a sample, which is
// larger for a classifier, because a label may be rare.
func DefaultTest(rows int, typ string) (o Options) {
	const usual, fewestRows, fewestTested = 0.2, 50, 20
	if rows >= fewestRows {
		o.Share = max(usual, fewestTested/float64(rows))
	}
	o.Most = 5000
	if typ == "classifier" {
		o.Most = 40000
	}
	return o
}

// LastRows plans a test with the last of some rows that have no times. Its model has learned all others.
func LastRows(rows int, o Options) Plan {
	p := Plan{Learned: indexes(rows), Before: rows - tested(rows, o.Share)}
	p.Tested = slices.Clone(p.Learned[p.Before:])
	if o.Shuffle {
		shuffle(p.Learned[:p.Before])
		shuffle(p.Learned[p.Before:])
	}
	return p
}

// LatestRows plans a test with the rows that have the latest times. Rows without a time count as the earliest.
func LatestRows(times []float64, o Options) Plan {
	order := indexes(len(times))
	if !o.Keep {
		sortByTime(order, times)
	}
	all := order
	if o.Labels != nil {
		order = order[:len(order)-earlyRows(order, times, o.Labels)]
	}

	cut := cutBetweenTimes(order, times, len(order)-tested(len(order), o.Share))
	if o.Shuffle && o.Print != nil {
		sortTies(order[:cut], times, o.Print)
		sortTies(order[cut:], times, o.Print)
	}

	p := Plan{Learned: all, Before: cut}
	later := len(order) - cut
	p.Tested = Pick(order[cut:], rowdata.Sample(later, cmp.Or(o.Most, later)))
	if len(p.Tested) > 0 {
		p.Reach = times[p.Tested[len(p.Tested)/2]] - times[order[cut-1]]
	}
	if o.Shuffle {
		newest := order[len(order)-1]
		shuffle(order[:cut])
		p.Before -= keptBack(cut, later)
		shuffle(order[p.Before:])
		if early := all[len(order):]; len(early) > 0 {
			p.Learned = insertEarly(order, len(order)-later/2, early, newest)
		}
	}
	return p
}

// keptBack returns how many of the earlier rows are learned after the test, among the later ones. A model that ended with
// the later rows alone would lose some of what it knows about other seasons. In a small table, the model still remembers
// all rows, and the test needs each of them.
func keptBack(earlier, later int) int {
	const smallTable = 2000
	return max(min(earlier/2, 2*later, earlier-smallTable), 0)
}

// tested returns the number of rows in a share. Unless that is 0, both the test and the rest get a row.
func tested(rows int, share float64) int {
	if share == 0 {
		return 0
	}
	return min(max(int(math.Round(float64(rows)*share)), 1), rows-1)
}

// sortByTime sorts some rows. Those with the same time keep their order, which is reversed if the file begins with the newest.
func sortByTime(order []int, times []float64) {
	if direction(times, 0.75) < 0 {
		slices.Reverse(order)
	}
	if slices.IsSortedFunc(order, func(a, b int) int { return cmp.Compare(times[a], times[b]) }) {
		return
	}

	type entry struct {
		time       float64
		place, row int
	}
	entries := make([]entry, len(order))
	for place, row := range order {
		entries[place] = entry{times[row], place, row}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.time, b.time), a.place-b.place) })
	for place, e := range entries {
		order[place] = e.row
	}
}

// cutBetweenTimes moves a cut to the nearest place between two times, because the rows of one day say much about each other.
// It stays if the test would become more than twice or less than half as large.
func cutBetweenTimes(order []int, times []float64, cut int) int {
	rows := len(order)
	isBetween := func(at int) bool { return times[order[at-1]] != times[order[at]] }
	for distance := 0; distance <= rows-cut && cut < rows; distance++ {
		if earlier := cut - distance; 2*earlier >= cut && isBetween(earlier) {
			return earlier
		}
		if later := cut + distance; 2*distance <= rows-cut && isBetween(later) {
			return later
		}
	}
	return cut
}

// sortTies sorts each run of rows with the same time by their hashes.
func sortTies(order []int, times []float64, hash func(row int) uint64) {
	hashes := map[int]uint64{}
	for len(order) > 0 {
		n := 1
		for n < len(order) && cmp.Compare(times[order[n]], times[order[0]]) == 0 {
			n++
		}
		if n > 1 {
			for _, row := range order[:n] {
				hashes[row] = hash(row)
			}
			slices.SortFunc(order[:n], func(a, b int) int { return cmp.Compare(hashes[a], hashes[b]) })
		}
		order = order[n:]
	}
}

func indexes(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// shuffle puts rows in a random but reproducible order.
func shuffle(rows []int) {
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
}
