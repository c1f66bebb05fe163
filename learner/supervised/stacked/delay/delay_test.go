package delay

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const start, day = 1.7e9, 86400.0

// event is an example with the time at which its label arrives.
type event struct {
	Row
	arrival float64
	batch   uint64
}

// stream describes events that happen at a steady rate.
type stream struct {
	days, perDay int
	class        func(r *rand.Rand, day float64) int
	delay        func(r *rand.Rand, class int, day float64) float64 // in days; nil for none
}

func rare(share float64) func(*rand.Rand, float64) int {
	return func(r *rand.Rand, _ float64) int {
		if r.Float64() < share {
			return 1
		}
		return 0
	}
}

func fixed(days ...float64) func(*rand.Rand, int, float64) float64 {
	return func(_ *rand.Rand, class int, _ float64) float64 { return days[class] }
}

// arrived returns the events whose labels have come by the last day, in that order.
func (s stream) arrived(r *rand.Rand) (list []event) {
	for i := range s.days * s.perDay {
		at := float64(i) / float64(s.perDay)
		e := event{Row: Row{Time: start + at*day, Class: s.class(r, at)}, arrival: at}
		if s.delay != nil {
			e.arrival += s.delay(r, e.Class, at)
		}
		if e.arrival < float64(s.days) {
			list = append(list, e)
		}
	}
	slices.SortStableFunc(list, func(a, b event) int { return cmp.Compare(a.arrival, b.arrival) })
	return list
}

// The ways in which events are sent. Each changes its list.
func oneByOne(*rand.Rand, []event) {}

func shuffled(r *rand.Rand, list []event) {
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
}

func inCalls(r *rand.Rand, list []event) {
	for call := range slices.Chunk(list, 1000) {
		shuffled(r, call)
		for i := range call {
			call[i].batch = uint64(len(call))
		}
	}
}

// inFiles shuffles the events of each ten days, and sends them one by one.
func inFiles(r *rand.Rand, list []event) {
	for file := range slices.Chunk(list, 10000) {
		shuffled(r, file)
	}
}

func byDayAndLabel(_ *rand.Rand, list []event) {
	slices.SortStableFunc(list, func(a, b event) int { return cmp.Or(int(a.arrival)-int(b.arrival), b.Class-a.Class) })
}

// withTypo puts an early event into the future, but not so far that it would count as wild.
func withTypo(_ *rand.Rand, list []event) { list[500].Time += 20 * day }

// counted gives some events their calls.
func counted(list []event) []event {
	var c Call
	for i := range list {
		c.Count(list[i].batch)
		list[i].Call = c
	}
	return list
}

// follow returns after how many events the delays first count as unequal, or -1, and whether they do in the end.
func follow(d *Detector, list []event) (first int, unequal bool) {
	first = -1
	for i, e := range list {
		if v := d.Add(e.Row); v != Open {
			unequal = v == Unequal
		}
		if unequal && first < 0 {
			first = i
		}
	}
	return first, unequal
}

func TestVerdicts(t *testing.T) {
	frauds := rare(0.02)
	nights := func(_ *rand.Rand, day float64) int { return int(3*day) % 3 / 2 }
	eras := func(_ *rand.Rand, day float64) int { return int(day / 8) }
	monthly := func(_ *rand.Rand, day float64) int { return int(day) % 10 / 2 }
	ranks := func(r *rand.Rand, _ float64) int { return r.IntN(5) }
	three := func(r *rand.Rand, _ float64) int {
		return [200]int{0: 2, 1: 1, 2: 1, 3: 1, 4: 1, 5: 1, 6: 1, 7: 1}[r.IntN(200)]
	}
	anyDelay := func(r *rand.Rand, _ int, _ float64) float64 { return 3 * r.ExpFloat64() }
	conversions := func(r *rand.Rand, class int, _ float64) float64 { return float64(class) * 3 * r.ExpFloat64() }
	someEarly := func(r *rand.Rand, class int, _ float64) float64 {
		if class == 1 && r.Float64() < 0.3 {
			return 1
		}
		return 7
	}

	type way = func(*rand.Rand, []event)
	live := []way{oneByOne, inCalls, withTypo}
	for name, c := range map[string]struct {
		stream
		ways    []way
		unequal bool
	}{
		"equal delays":          {stream{40, 1000, frauds, fixed(7, 7)}, append(live, shuffled), false},
		"equal random delays":   {stream{40, 1000, frauds, anyDelay}, live, false},
		"runs of labels":        {stream{40, 1000, nights, nil}, append(live, shuffled), false},
		"dates decide":          {stream{40, 1000, eras, nil}, append(live, shuffled), false},
		"a trend in each file":  {stream{40, 1000, monthly, nil}, []way{inFiles}, false},
		"early frauds":          {stream{40, 1000, frauds, fixed(7, 1)}, append(live, byDayAndLabel, shuffled), true},
		"some early frauds":     {stream{40, 1000, frauds, someEarly}, live, true},
		"hours sooner":          {stream{10, 4000, rare(0.2), fixed(0.25, 0)}, []way{oneByOne, withTypo}, true},
		"late frauds":           {stream{40, 1000, frauds, fixed(0, 7)}, append(live, byDayAndLabel), true},
		"late conversions":      {stream{40, 1000, rare(0.05), conversions}, live, true},
		"the target is a delay": {stream{40, 1000, ranks, fixed(1, 2, 3, 4, 5)}, live, true},
		"the rarest is early":   {stream{40, 1000, three, fixed(7, 7, 1)}, live, true},
	} {
		for way, send := range c.ways {
			for seed := range uint64(2) {
				r := rand.New(rand.NewPCG(seed, 0))
				list := c.arrived(r)
				send(r, list)
				first, unequal := follow(new(Detector), counted(list))
				if unequal != c.unequal || (first >= 0) != c.unequal {
					t.Errorf("%s, way %d, seed %d: unequal is %v in the end, and first after %d of %d rows", name, way, seed, unequal, first, len(list))
				}
			}
		}
	}
}

// After an import, early frauds are noticed before the first slow label arrives.
func TestNoticedBeforeTheSlowLabel(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	list := stream{21, 1000, rare(0.02), func(_ *rand.Rand, class int, day float64) float64 {
		if day < 15 || class == 1 {
			return 0
		}
		return 7
	}}.arrived(r)
	if first, _ := follow(new(Detector), counted(list)); first < 15000 || first > 15020 {
		t.Errorf("it is noticed after %d rows, of which 15,000 were imported", first)
	}
}

func TestOutageWithinARunIsNoDelay(t *testing.T) {
	list := stream{10, 1000, func(*rand.Rand, float64) int { return 0 }, nil}.arrived(nil)
	for i := 8950; i < 9050; i++ {
		list[i].Class = 1
	}
	for i := 9000; i < len(list); i++ {
		list[i].Time += day
	}
	if first, _ := follow(new(Detector), counted(list)); first >= 0 {
		t.Errorf("the delays count as unequal after %d rows", first)
	}
}

// A shuffled file with only a new label looks like early labels at first.
func TestThinTailFills(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	list := stream{30, 1000, func(_ *rand.Rand, day float64) int { return int(day / 20) }, nil}.arrived(r)
	shuffled(r, list[20000:])
	if first, unequal := follow(new(Detector), counted(list)); first < 0 || unequal {
		t.Errorf("unequal is %v in the end, and first after %d rows", unequal, first)
	}
}

// Two slow labels with equal delays do not show that a rare one has stopped being early.
func TestRareLabelIsAwaited(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	classes := func(r *rand.Rand, _ float64) int { return max(r.IntN(2), [200]int{0: 2}[r.IntN(200)]) }
	list := stream{40, 1000, classes, fixed(7, 7, 1)}.arrived(r)
	var d Detector
	first, _ := follow(&d, counted(list)[:10000])
	if first < 0 {
		t.Fatal("the early label is not noticed")
	}
	for i, e := range list[10000:] {
		if d.Add(e.Row) == Equal {
			t.Fatalf("the delays count as equal after %d more rows", i)
		}
	}
}

func TestDelaysBecomeEqual(t *testing.T) {
	for _, send := range []func(*rand.Rand, []event){oneByOne, inCalls} {
		r := rand.New(rand.NewPCG(1, 0))
		list := stream{45, 1000, rare(0.02), func(_ *rand.Rand, class int, day float64) float64 {
			if day < 20 && class == 1 {
				return 1
			}
			return 7
		}}.arrived(r)
		send(r, list)

		// The second half is followed by a stored copy.
		var d Detector
		if _, unequal := follow(&d, counted(list)[:10000]); !unequal {
			t.Fatal("the early frauds are not noticed")
		}
		from := mpack.Decode(new(mpack.NewReader(d.Append(nil))))
		stored := Read(from)
		if from.Err() != nil || stored != d {
			t.Fatalf("the stored detector differs (%v)", from.Err())
		}
		last := Open
		for _, e := range list[10000:] {
			last = cmp.Or(stored.Add(e.Row), last)
		}
		if last != Equal {
			t.Errorf("the last verdict is %v", last)
		}
	}
}

// The latest row of an import is a fraud, and other rows of its call follow it.
func TestNoticedAfterAShuffledImport(t *testing.T) {
	list := stream{16, 1000, rare(0.1), nil}.arrived(rand.New(rand.NewPCG(1, 0)))
	list[14999].Class = 1
	list[14990], list[14999] = list[14999], list[14990]
	list[14999].Class = 0
	frauds := slices.DeleteFunc(slices.Clone(list[15000:]), func(e event) bool { return e.Class == 0 })
	if first, _ := follow(new(Detector), counted(append(list[:15000], frauds...))); first < 15000 || first > 15020 {
		t.Errorf("it is noticed after %d rows, of which 15,000 were imported", first)
	}
}

// The file of a model has had early frauds, too. Their delays vary, so only the slow label shows that time advances.
func TestResumedDetectorForgetsAWrongAssumption(t *testing.T) {
	list := stream{36, 500, rare(0.05), func(r *rand.Rand, class int, _ float64) float64 {
		return []float64{20, 10 * r.Float64()}[class]
	}}.arrived(rand.New(rand.NewPCG(1, 0)))
	list = slices.DeleteFunc(list, func(e event) bool { return e.arrival < 33 })

	d := Resume(start, start+33*day, []float64{6500, 700})
	if first, _ := follow(&d, counted(list)); first < 0 || first > 1000 {
		t.Errorf("it is noticed after %d rows", first)
	}
}

func TestOlderExamplesDoNotEndATail(t *testing.T) {
	for seed := range uint64(10) {
		followTailByOlderExamples(t, rand.New(rand.NewPCG(seed, 1)))
	}
}

func followTailByOlderExamples(t *testing.T, random *rand.Rand) {
	var d Detector
	var call Call
	add := func(time float64, class int) Verdict {
		call.Count(0)
		return d.Add(Row{Time: time, Class: class, Call: call})
	}
	older := func() Verdict { return add(1e6*random.Float64(), random.IntN(5)/4) }

	for range 2000 {
		older()
	}
	verdict := add(1e6, 0) // the last example with the slow label
	for i := range 100 {
		verdict = add(1e6+2500*float64(i+1), 1)
	}
	if verdict != Unequal {
		t.Fatalf("the tail gets the verdict %v", verdict)
	}
	for range 5000 {
		if older() == Equal {
			t.Fatal("the delays count as equal, although the slow label has not caught up")
		}
	}
}
