package ratings

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// Rating is a row of a table.
type Rating struct {
	User, Item string
	Value      float64
	Time       float64 // NaN if it is not known
}

// Log has ratings in the order in which they are learned.
type Log struct {
	Ratings []Rating
	// Unordered says why the order is not that of the events, or is empty. The ratings are then grouped by user.
	Unordered string
}

// sortedLog sorts ratings by time. Those with the same time keep their order.
func sortedLog(all []Rating) Log {
	slices.SortStableFunc(all, func(a, b Rating) int { return cmp.Compare(a.Time, b.Time) })
	return Log{Ratings: all}
}

// logOf keeps the order of ratings, unless it cannot be that of their events.
func logOf(all []Rating) Log {
	l := Log{all, whyUnordered(all)}
	if l.Unordered == "" {
		return l
	}

	// The users are shuffled, because similar ones are often adjacent, which would look like a trend.
	places := map[string]uint64{}
	random := rand.New(rand.NewPCG(5, 6))
	for _, r := range all {
		places[r.User] = random.Uint64()
	}
	slices.SortStableFunc(all, func(a, b Rating) int { return cmp.Compare(places[a.User], places[b.User]) })
	return l
}

// whyUnordered returns the value of Log.Unordered for the rows of a table.
func whyUnordered(all []Rating) string {
	later, earlier := 0, 0
	for i := 1; i < len(all); i++ {
		if all[i].Time > all[i-1].Time {
			later++
		} else if all[i].Time < all[i-1].Time {
			earlier++
		}
	}

	switch {
	case later > 0 && earlier == 0:
		return ""
	case grouped(all, func(r Rating) string { return r.User }):
		return "grouped by user"
	case grouped(all, func(r Rating) string { return r.Item }):
		return "grouped by item"
	}
	return ""
}

// grouped reports whether some ratings share a key, and nearly all keys have only one run of ratings.
func grouped(all []Rating, key func(Rating) string) bool {
	const keysPerException = 50
	seen := map[string]bool{}
	runs := 0
	for i, r := range all {
		if i == 0 || key(r) != key(all[i-1]) {
			seen[key(r)] = true
			runs++
		}
	}

	returns, continuations := runs-len(seen), len(all)-runs
	return continuations > 0 && returns*keysPerException <= min(len(seen), continuations)
}

// together reports whether two successive ratings belong to one event.
func (l Log) together(a, b Rating) bool {
	return a.User == b.User && (l.Unordered != "" || a.Time == b.Time)
}

// Learner is a recommender that takes ratings. It must not keep the datum.
type Learner interface {
	UpdateRow(ctx context.Context, user string, ratings client.Datum) error
}

// Teach gives a recommender one event after the other. It calls step after each rating.
func (l Log) Teach(ctx context.Context, to Learner, step func()) error {
	single := []client.Datum{{}} // most events have one rating, and share this memory
	for rest := l.Ratings; len(rest) > 0; {
		n := 1
		for n < len(rest) && l.together(rest[n-1], rest[n]) {
			n++
		}

		data := single
		if n == 1 {
			clear(single[0])
			single[0][rest[0].Item] = rest[0].Value
		} else {
			data = dataOf(rest[:n])
		}

		user := rest[0].User
		for _, d := range data {
			if err := to.UpdateRow(ctx, user, d); err != nil {
				return err
			}
		}
		for range n {
			step()
		}
		rest = rest[n:]
	}
	return nil
}

// dataOf returns the data for some ratings of a user. An item that repeats with another or an unknown time goes into a
// further datum, so that it counts again.
func dataOf(ratings []Rating) (data []client.Datum) {
	const atOnce = 1 << 16 // items per datum, which is below a datum's limit
	type place struct {
		datum int
		time  float64
	}

	places := map[string]place{}
	for _, r := range ratings {
		last, seen := places[r.Item]
		at := last.datum
		if seen && last.time != r.Time {
			at++
		}
		for at < len(data) && len(data[at]) == atOnce {
			at++
		}

		if at == len(data) {
			data = append(data, client.Datum{})
		}
		data[at][r.Item] = r.Value
		places[r.Item] = place{at, r.Time}
	}
	return data
}
