package stacked

import (
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// shop makes payments, of which 3 % are frauds, and sends their labels some days late.
type shop struct {
	random *rand.Rand
	today  int
	due    map[int][]payment
	addTo  func(d *datum.Datum, when time.Time, fraud int) // adds the times of a payment
}

type payment struct {
	*datum.Datum
	fraud int
}

func newShop() *shop {
	return &shop{random: rand.New(rand.NewPCG(1, 1)), due: map[int][]payment{}, addTo: func(d *datum.Datum, when time.Time, _ int) {
		d.AddString("time", when.Format(time.DateTime))
	}}
}

// run lets some days pass. Labels take delays[fraud] days, and go to the servers in turn. It returns the mean answer of the last
// server on the worst day: the probability of a fraud, or the estimate.
func (s *shop) run(servers []*learner, days int, delays [2]int) (highest float64) {
	const perDay = 300
	for range days {
		mean := 0.0
		for i := range perDay {
			p, size := payment{Datum: new(datum.Datum)}, s.random.NormFloat64()
			if size+s.random.NormFloat64() > 2.66 {
				p.fraud = 1
			}
			p.AddNum("size", size)
			s.addTo(p.Datum, time.Date(2024, 3, 4+s.today, 0, 0, i*86400/perDay, 0, time.UTC), p.fraud)
			s.due[s.today+delays[p.fraud]] = append(s.due[s.today+delays[p.fraud]], p)
			mean += servers[len(servers)-1].risk(p.Datum) / perDay
		}
		highest = max(highest, mean)

		due := s.due[s.today]
		s.random.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
		for i, p := range due {
			servers[i%len(servers)].learn(p.Datum, p.fraud)
		}
		if len(servers) > 1 {
			mix(servers)
		}
		s.today++
	}
	return highest
}

// risk returns the probability of the label 1, or the estimate.
func (l *learner) risk(d *datum.Datum) float64 {
	l.check(l.Ask(l.read(d), &l.scratch))
	if l.ensemble.regression {
		return l.scratch.Scores[0]
	}
	if place := l.Find([]byte("1")); place >= 0 {
		return l.scratch.Probabilities()[place]
	}
	return 0
}

// copied returns a learner with the model of another, and with what a checkpoint adds if that is wanted.
func (l *learner) copied(checkpoint bool) *learner {
	next := newLearner(l.t, l.options)
	next.counts = l.counts
	commit, err := next.Unpack(new(mpack.NewReader(l.Pack(nil))), engine.FromFile)
	l.check(err)
	commit()
	if checkpoint {
		commit, err = localPart{next.Model}.Unpack(new(mpack.NewReader(localPart{l.Model}.Pack(nil))), engine.FromFile)
		l.check(err)
		commit()
	}
	return next
}

func cluster(t *testing.T, o Options, size int) (servers []*learner) {
	o.Shared = size > 1
	for range size {
		servers = append(servers, newLearner(t, o))
		servers[len(servers)-1].counts = servers[0].counts
	}
	return servers
}

func TestEarlyLabels(t *testing.T) {
	unix := func(d *datum.Datum, when time.Time, _ int) { d.AddNum("time", float64(when.UnixMilli())) }
	for name, c := range map[string]struct {
		Options
		servers int
		addTo   func(*datum.Datum, time.Time, int)
	}{
		"classifier":  {Options{}, 1, nil},
		"regression":  {Options{Regression: true}, 1, nil},
		"three nodes": {Options{Linear: true}, 3, nil},
		"Unix times":  {Options{Linear: true}, 1, unix},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servers, s := cluster(t, c.Options, c.servers), newShop()
			if c.addTo != nil {
				s.addTo = c.addTo
			}
			expectHidden := func(when string, want ...string) {
				t.Helper()
				for _, l := range servers {
					if got := l.ensemble.catalog.hiddenDates(); !slices.Equal(got, want) {
						t.Fatalf("%s, the dates of %q are hidden", when, got)
					}
				}
			}
			s.run(servers, 12, [2]int{0, 0})
			expectHidden("with equal delays")

			s.run(servers, 7, [2]int{6, 0})
			servers[0] = servers[0].copied(false)
			if risk := s.run(servers, 8, [2]int{6, 0}); risk > 0.15 {
				t.Errorf("with early frauds, the mean answer is up to %.2f", risk)
			}
			expectHidden("with early frauds", "time")

			s.run(servers, 14+6*c.servers, [2]int{6, 6})
			expectHidden("with equal delays again")
		})
	}
}

// No expert sees a hidden date: neither its number nor its month, in a query or in a row from before, nor the counts of a history.
func TestHiddenDatesHaveNoEffect(t *testing.T) {
	l := newLearner(t, withHistory(Options{}))
	l.learnFrom(stolenCards(), 1000)
	c := new(l.ensemble.context())
	l.risk(purchase(900, 7, 1))
	dated := l.scratch.features.inputs
	dated = deep.Inputs{Columns: slices.Clone(dated.Columns), Numbers: slices.Clone(dated.Numbers), Categories: slices.Clone(dated.Categories)}
	shown := slices.Clone(l.ensemble.network.Answer(&l.scratch.pass, c, layers.Current))

	l.dates.hide(&l.ensemble.catalog, l.ensemble.catalog.numbers["time"], true)
	const fiveWeeks = 5 * 7 * 24 * 60
	l.risk(purchase(900+fiveWeeks, 7, 1))
	later := l.scratch.answers[0][0]
	l.risk(purchase(900, 7, 1))
	if now := l.scratch.answers[0][0]; later != now {
		t.Errorf("the linear model answers %v, and %v five weeks later", now, later)
	}
	for _, n := range l.scratch.features.numbers {
		if isCount(n.Key.Name) {
			t.Errorf("the experts see %s", n.Key.Name)
		}
	}

	c = new(l.ensemble.context())
	want := slices.Clone(l.ensemble.network.Answer(&l.scratch.pass, c, layers.Current))
	l.scratch.pass.Set(c, &dated)
	got := l.ensemble.network.Answer(&l.scratch.pass, c, layers.Current)
	if math.Abs(got[0]-want[0]) > 1e-4 || math.Abs(shown[0]-want[0]) < 1e-3 {
		t.Errorf("the network answers %v to an earlier row, and %v without its date. It answered %v before", got, want, shown)
	}
}

func TestCheckpointHasTheDelays(t *testing.T) {
	l, s := newLearner(t, Options{Linear: true}), shopWith(timeColumn, countdown)
	s.run([]*learner{l}, 8, [2]int{0, 0})
	s.run([]*learner{l}, 4, [2]int{6, 0})
	restored := l.copied(true)
	if len(l.dates.clocks) != 2 || !reflect.DeepEqual(restored.dates, l.dates) {
		t.Errorf("the checkpoint has %v, want %v", restored.dates, l.dates)
	}
	if c := &restored.ensemble.catalog; !c.columns[c.numbers["countdown"]].watched {
		t.Error("the countdown is no longer watched")
	}
}

// Frauds come from new accounts, so the date of the sign-up looks like that of an early label.
func TestDateOfSignUpIsKept(t *testing.T) {
	l, s := newLearner(t, Options{Linear: true}), newShop()
	s.addTo = func(d *datum.Datum, when time.Time, fraud int) {
		d.AddString("time", when.Format(time.DateTime))
		d.AddString("joined", when.AddDate(0, 0, (fraud-1)*(5+s.random.IntN(10))).Format(time.DateTime))
	}
	s.run([]*learner{l}, 30, [2]int{0, 0})
	if hidden := l.ensemble.catalog.hiddenDates(); hidden != nil {
		t.Errorf("the dates of %q are hidden", hidden)
	}
}
