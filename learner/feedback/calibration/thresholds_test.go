package calibration

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func nameOf(place int) string { return fmt.Sprint(place) }

func answerTo(right int, weight float64, scores ...float64) *Answer {
	var a Answer
	a.Set([]byte(nameOf(right)), weight, scores, nameOf)
	return &a
}

// drawn returns the scores of some labels, of which "0" is rare, their probabilities, and a label that follows from these.
func drawn(r *rand.Rand, labels int) (scores, p []float64, right int) {
	sum := 0.0
	for i := range labels {
		scores = append(scores, 1.5*r.NormFloat64()+3*float64(min(i, 1)))
		sum += math.Exp(scores[i])
	}
	rest := r.Float64()
	for i, score := range scores {
		p = append(p, math.Exp(score)/sum)
		if rest >= 0 {
			right, rest = i, rest-p[i]
		}
	}
	return scores, p, right
}

func teach(t *Thresholds, seed uint64, n int) {
	r := rand.New(rand.NewPCG(seed, 0))
	for range n {
		scores, _, right := drawn(r, 2)
		t.Add(answerTo(right, 1, scores...))
	}
}

var roughly = cmpopts.EquateApprox(1e-4, 1e-6)

// Each row has the metrics of the weighted answers with at least its probability.
func TestTableCountsAnswers(t *testing.T) {
	for _, labels := range []int{2, 3, 6} {
		type example struct {
			p, weight float64
			rare      bool
		}
		var all []example
		var direct, journaled Thresholds
		r := rand.New(rand.NewPCG(1, 2))
		for range 3000 {
			scores, p, right := drawn(r, labels)
			weight := float64(1 + 4*min(right, 1))
			all = append(all, example{p[0], weight, right == 0})
			direct.Add(answerTo(right, weight, scores...))
			journaled.AddEncoded(answerTo(right, weight, scores...).Append(nil))
		}

		table := direct.Table("0")
		if len(table) < 20 || table[0].Probability != 0 || !slices.Equal(table, journaled.Table("0")) {
			t.Fatalf("%d labels: the table is %v", labels, table)
		}
		for _, got := range table {
			var total, positives, flagged, hits float64
			for _, x := range all {
				total += x.weight
				if x.p >= got.Probability {
					flagged += x.weight
				}
				if x.rare {
					positives += x.weight
				}
				if x.rare && x.p >= got.Probability {
					hits += x.weight
				}
			}
			want := Threshold{got.Probability, flagged / total, hits / flagged, hits / positives, 3000 * flagged / total}
			if diff := cmp.Diff(want, got, roughly); diff != "" {
				t.Errorf("%d labels: %s", labels, diff)
			}
		}
	}
}

func TestAveragePrecision(t *testing.T) {
	var r Thresholds
	for i, right := range []int{0, 1, 0, 1, 1} {
		r.Add(answerTo(right, 1, float64(-i), 0))
	}
	if got, want := r.Table("0").AveragePrecision(), (1+2.0/3)/2; math.Abs(got-want) > 1e-9 {
		t.Errorf("the average precision is %v, want %v", got, want)
	}
}

// The window is as long as it takes to have 100 examples of the rare label, and earlier answers fade.
func TestWindow(t *testing.T) {
	for every, want := range map[int]float64{2: shortestWindow, 100: 10000, 2000: longestWindow} {
		var record Thresholds
		for i := range 250000 {
			right := min(i%every, 1)
			score := float64(1 - 2*right)
			if i < 20000 {
				score = -score
			}
			record.Add(answerTo(right, 1, score, 0))
		}
		table := record.Table("0")
		if got := table[0].Examples; math.Abs(got/want-1) > 0.05 || table[len(table)-1].Precision < 0.15 {
			t.Errorf("with a label in every %d rows, the window is %v, want %v; the last row is %v", every, got, want, table[len(table)-1])
		}
	}
}

func TestLabelsAreBounded(t *testing.T) {
	var record Thresholds
	long := Answer{label: make([]byte, maxName+1), weight: 1}
	record.Add(&long)
	for label := range 2 * maxLabels {
		record.Add(answerTo(label, 1, 0, 0))
	}
	if n := len(record.own.labels); n != maxLabels || record.Table(string(long.label)) != nil {
		t.Errorf("%d labels are kept", n)
	}
	if record.Delete([]byte("1")); record.Table("1") != nil || record.Table("0") == nil {
		t.Error("Delete has not removed exactly its label")
	}
}

type mixable interface {
	Record
	engine.Mixable
	engine.Requeuer
}

// mix is a MIX whose result lacks the diff of the server with the index late. between runs before the servers get the result.
func mix(t *testing.T, servers []mixable, late int, between func()) {
	t.Helper()
	fold := servers[0].NewFold()
	for i, s := range servers {
		if i == late {
			s.Diff(nil)
			s.Requeue()
		} else if err := engine.FoldDiff(fold, s); err != nil {
			t.Fatal(err)
		}
	}
	between()
	for _, s := range servers {
		if ok, err := s.Put(new(mpack.NewReader(fold.Append(nil)))); !ok {
			t.Fatal(err)
		}
	}
}

func load(t *testing.T, to Record, packed []byte, from engine.Source) {
	t.Helper()
	commit, err := to.Unpack(new(mpack.NewReader(packed)), from)
	if err != nil {
		t.Fatal(err)
	}
	commit()
}

// Each answer counts once on all servers, also if it arrives during a MIX, if its diff is late, or if a server joins.
func TestThresholdsMix(t *testing.T) {
	var a, b, joiner, restarted, alone Thresholds
	for seed := range uint64(3) {
		teach(&alone, seed, 500)
	}
	teach(&a, 0, 500)
	teach(&b, 1, 500)
	mix(t, []mixable{&a, &b}, 1, func() { teach(&a, 2, 500) })
	load(t, &joiner, a.Pack(nil), engine.FromPeer)
	load(t, &restarted, b.Pack(nil), engine.FromFile)

	servers := []mixable{&a, &restarted, &joiner}
	mix(t, servers, -1, func() {})
	for _, s := range servers {
		if diff := cmp.Diff(alone.Table("0"), s.(*Thresholds).Table("0"), roughly); diff != "" || !bytes.Equal(s.Pack(nil), a.Pack(nil)) {
			t.Errorf("the servers differ from each other, or from a single one: %s", diff)
		}
	}
}

func TestMergeTables(t *testing.T) {
	var a, b, both Thresholds
	teach(&a, 0, 900)
	teach(&b, 1, 300)
	teach(&both, 0, 900)
	teach(&both, 1, 300)
	merged, err := MergeTables(nil, [][]byte{a.Table("0").Append(nil), Table{}.Append(nil), b.Table("0").Append(nil)})
	if err != nil {
		t.Fatal(err)
	}

	got := mpack.List(mpack.Decode(new(mpack.NewReader(merged))), func(d *mpack.Decoder) (x Threshold) {
		d.Tuple(&x.Probability, &x.Share, &x.Precision, &x.Recall, &x.Examples)
		x.Examples *= 3
		return x
	})
	if diff := cmp.Diff(both.Table("0"), Table(got), roughly); diff != "" {
		t.Error(diff)
	}
}

// A model without a record is what release 1.9.0 writes, and what follows a model is left to its reader.
func TestModel(t *testing.T) {
	var record, loaded Thresholds
	model, other := Model{Record: &record}, Model{Record: &loaded}
	bare := model.Pack(nil)
	teach(&record, 0, 100)
	rest := mpack.AppendUint(mpack.AppendArrayHeader(nil, 1), 1)

	for _, packed := range [][]byte{model.Pack(nil), bare} {
		r := mpack.NewReader(slices.Concat(packed, rest))
		commit, err := other.Unpack(&r, engine.FromFile)
		if err != nil {
			t.Fatal(err)
		}
		if commit(); !bytes.Equal(other.Pack(nil), packed) || !bytes.Equal(r.Rest(), rest) {
			t.Errorf("%q is loaded as %q, and leaves %q", packed, other.Pack(nil), r.Rest())
		}
	}

	later := bytes.Replace(model.Pack(nil), []byte(marker+"\x01"), []byte(marker+"\x02"), 1)
	if _, err := other.Unpack(new(mpack.NewReader(later)), engine.FromFile); err == nil || len(bare) != 1 {
		t.Errorf("a later version is accepted, or an empty record is written: %q", bare)
	}
}

// Whatever a decoder accepts can be asked, and stored again.
func FuzzDecode(f *testing.F) {
	var thresholds Thresholds
	var errors Errors
	teach(&thresholds, 0, 20)
	observe(&errors, 0, 50)
	for _, seed := range [][]byte{
		thresholds.Pack(nil), thresholds.Diff(nil), thresholds.Table("0").Append(nil), answerTo(0, 1, 1, 2, 3).Append(nil),
		errors.Pack(nil), errors.Diff(nil), {0x92, 0x90, 0x91, 0xc0},
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, input []byte) {
		var thresholds Thresholds
		var errors Errors
		for _, record := range []mixable{&thresholds, &errors} {
			if commit, err := record.Unpack(new(mpack.NewReader(input)), engine.FromFile); err == nil {
				commit()
			}
			_, _ = record.Put(new(mpack.NewReader(input)))
		}
		thresholds.AddEncoded(input)
		errors.AddEncoded(input)
		_, _ = MergeTables(nil, [][]byte{input, input})
		_, _ = ReadLevels(mpack.NewReader(input))

		for label, precision := range thresholds.AveragePrecisions() {
			if !(0 <= precision && precision < 1.001) {
				t.Errorf("%q has the average precision %v", label, precision)
			}
		}
		if r := errors.Range(1); !(r.Low <= r.High) {
			t.Errorf("the range is %v", r)
		}
		load(t, new(Errors), errors.Pack(nil), engine.FromFile)
	})
}

func BenchmarkAnswer(b *testing.B) {
	for _, labels := range []int{2, 4, 10, 77} {
		b.Run(fmt.Sprint(labels), func(b *testing.B) {
			r := rand.New(rand.NewPCG(1, 2))
			var names []string
			for place := range labels {
				names = append(names, nameOf(place))
			}
			all := make([][]float64, 1024)
			for i := range all {
				all[i], _, _ = drawn(r, labels)
				all[i][r.IntN(labels)] += 8 // as from a trained model
			}

			var record Thresholds
			var a Answer
			label := []byte("1")
			for i := 0; b.Loop(); i++ {
				a.Set(label, 1, all[i%len(all)], func(place int) string { return names[place] })
				record.Add(&a)
			}
		})
	}
}
