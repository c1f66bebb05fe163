package timeline

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// site is a timeline with the rows that it follows.
type site struct {
	*Timeline
	rows map[string]map[string]float64
}

// click has the numbers of a user and an item.
type click struct{ user, item int }

func siteOf(clicks []click) site {
	s := site{New(false), map[string]map[string]float64{}}
	s.learn(clicks)
	return s
}

func (s site) learn(clicks []click) {
	for _, c := range clicks {
		user, item := fmt.Sprint(c.user), fmt.Sprint(c.item)
		if s.rows[user] == nil {
			s.rows[user] = map[string]float64{}
		}
		s.rows[user][item] = 1
		s.Learn(Event{User: user, Ratings: []Rating{{item, 1}}}, maps.All(s.rows[user]))
	}
}

func (s site) all(yield func(string, Row) bool) {
	for id, row := range s.rows {
		if !yield(id, maps.All(row)) {
			return
		}
	}
}

func (s site) top(user string, size int) (items []string) {
	q := Query{User: user, Stored: true, Row: maps.All(s.rows[user]), Size: size, Listed: slices.Values([]string{})}
	for _, r := range s.Recommend(q, new(Search)) {
		items = append(items, r.Item)
	}
	return items
}

// steadyClicks returns clicks of 60 users in random order, on items whose popularity never changes.
func steadyClicks() (clicks []click) {
	r := rand.New(rand.NewPCG(1, 1))
	for user := range 60 {
		for item := range 60 {
			if r.IntN(item+12) < 10 {
				clicks = append(clicks, click{user, item})
			}
		}
	}
	r.Shuffle(len(clicks), func(i, j int) { clicks[i], clicks[j] = clicks[j], clicks[i] })
	return clicks
}

func TestAMeaninglessOrderHasNoEffect(t *testing.T) {
	shuffled := siteOf(steadyClicks())
	for name, order := range map[string]func(a, b click) int{
		"user": func(a, b click) int { return cmp.Or(a.user-b.user, a.item-b.item) },
		"item": func(a, b click) int { return a.item - b.item },
	} {
		sorted := siteOf(slices.SortedFunc(slices.Values(steadyClicks()), order))
		for _, user := range []string{"0", "30", "59", "new"} {
			if got, want := sorted.top(user, 5), shuffled.top(user, 5); !slices.Equal(got, want) {
				t.Errorf("sorted by %s, user %s gets %v, and shuffled %v", name, user, got, want)
			}
		}
	}
}

// The users of a table are sorted by their region, each of which has its own items besides the item 0.
func TestTheLastUsersOfATableAreNoTrend(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var clicks []click
	for user := range 300 {
		clicks = append(clicks, click{user, 100*(1+user/40) + r.IntN(9)}, click{user, 0}, click{user, 100*(1+user/40) + r.IntN(9)})
	}

	for _, item := range siteOf(clicks).top("7", 5) {
		if item[0] != '1' {
			t.Errorf("got the item %s, want one of the region 1", item)
		}
	}
}

func TestANewHitOvertakesBestsellers(t *testing.T) {
	s := siteOf(steadyClicks())
	for user := range 120 {
		s.learn([]click{{1000 + user, 997 + user%3}})
	}
	if got := slices.Sorted(slices.Values(s.top("new", 3))); !slices.Equal(got, []string{"997", "998", "999"}) {
		t.Errorf("a new user gets %v", got)
	}
}

// Users stay with a genre for six clicks. The hundreds of an item are its genre.
func TestThePresentInterestCountsMost(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	var clicks []click
	genres := make([]int, 80)
	for step := range 18 {
		for user := range genres {
			if step%6 == 0 {
				genres[user] = 1 + r.IntN(8)
			}
			clicks = append(clicks, click{user, 100*genres[user] + r.IntN(15)})
		}
	}
	for _, item := range []int{107, 101, 105, 103, 104, 102, 106, 203, 201, 202} {
		clicks = append(clicks, click{999, item})
	}

	for _, item := range siteOf(clicks).top("999", 3) {
		if item[0] != '2' {
			t.Errorf("got the item %s, want one of the genre 2", item)
		}
	}
}

func TestALoadedTimelineContinuesAlike(t *testing.T) {
	clicks := steadyClicks()[:400]
	s := siteOf(clicks[:200])
	r := mpack.NewReader(s.Pack(nil))
	s.Timeline = Load(false, ReadStored(mpack.Decode(&r)), s.all, false)
	s.learn(clicks[200:])

	if want := siteOf(clicks); !bytes.Equal(s.Pack(nil), want.Pack(nil)) || s.Bytes() != want.Bytes() {
		t.Error("the timelines differ")
	}
	s.Evict(0, func(string) {})
	if s.Bytes() != 0 || len(s.items.numbers) != 0 {
		t.Errorf("without users, there are %d bytes and %d items", s.Bytes(), len(s.items.numbers))
	}
}

func FuzzStored(f *testing.F) {
	clicks := []click{{1, 1}, {2, 1}, {2, 2}, {3, 3}}
	f.Add(siteOf(clicks).Pack(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := mpack.NewReader(b)
		d := mpack.Decode(&r)
		stored := ReadStored(d)
		if d.Err() != nil {
			return
		}

		s := siteOf(clicks)
		s.Timeline = Load(false, stored, s.all, false)
		s.learn([]click{{3, 1}, {1, 1}})
		if got := s.top("1", 9); len(got) != 2 {
			t.Errorf("got %v, want both other items", got)
		}
	})
}

// Both owners have the event, at different times of their clocks, but MIX has taken the row of only one.
func TestOwnersAgreeOnTheTimeOfAnEvent(t *testing.T) {
	first, second := siteOf([]click{{1, 1}}), siteOf([]click{{2, 2}, {1, 1}})
	want := first.AppendHistory(nil, "1")
	r := mpack.NewReader(want)
	second.Adopt("1", maps.All(first.rows["1"]), []History{ReadHistory(mpack.Decode(&r))})
	if got := second.AppendHistory(nil, "1"); !bytes.Equal(got, want) {
		t.Errorf("got the history %x, want %x", got, want)
	}
}

func TestRemovalsLeaveNoHashes(t *testing.T) {
	s := siteOf([]click{{1, 2}})
	stored := func(name string) bool { return bytes.Contains(s.Pack(nil), mpack.AppendUint(nil, hashOf(name))) }

	s.Follow("1", maps.All(map[string]float64{}))
	if stored("2") {
		t.Error("the hash of the item remains")
	}
	s.Remove("1")
	if stored("1") {
		t.Error("the hash of the user remains")
	}
}
