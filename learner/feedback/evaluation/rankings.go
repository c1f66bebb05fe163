package evaluation

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Rankings evaluates a recommender. An example is an update whose items the model has ranked before it learned them.
// Its sums are the nDCG of that ranking, and that of a ranking by recent popularity. It detects no drift.
type Rankings struct {
	progress
	latest latest[sums] // each element is one example
}

// NewRankings returns an empty evaluation.
func NewRankings(env engine.Env) *Rankings { return &Rankings{progress: newProgress(env)} }

// Clear forgets everything.
func (r *Rankings) Clear() {
	r.clear()
	r.Restart()
}

// Restart forgets the latest rankings, which came from a model that has been replaced. The totals stay.
func (r *Rankings) Restart() { r.latest = latest[sums]{} }

// Add records the nDCG of both rankings for one update.
func (r *Rankings) Add(model, popular float64) {
	one := sums{examples: 1, first: model, second: popular}
	r.latest.add(one, r.arrive(nil))
	r.add(one)
}

// last evaluates the latest n rankings.
func (r *Rankings) last(n int) (p part) {
	for one := range r.latest.last(n) {
		p.sums.add(*one)
	}
	return p
}

// Append appends the result of get_evaluation.
func (r *Rankings) Append(b []byte) []byte {
	return appendRankings(b, &result{total: part{sums: r.total}, few: r.last(few), many: r.last(many), curve: r.points()})
}

// Respond is like Append, but also appends what Merge needs if the call's arguments ask for it.
func (r *Rankings) Respond(b []byte, args mpack.Reader) []byte {
	return r.respond(b, args, r.Append(nil), r.appendLatest)
}

// Quality returns the metrics for engine.Evaluated.
func (r *Rankings) Quality() []engine.Metric {
	all := r.quality()
	if p := r.last(few); p.examples > 0 {
		all = append(all,
			engine.Metric{Name: "ndcg", Value: p.mean(p.first)},
			engine.Metric{Name: "popularity_ndcg", Value: p.mean(p.second)})
	}
	return all
}

// appendRankings appends [gains…, [gains…] of the short window, [gains…] of the long one, [[until, gains…]…]].
func appendRankings(b []byte, r *result) []byte {
	b = appendGains(mpack.AppendArrayHeader(b, 6), r.total.sums)
	b = appendGains(mpack.AppendArrayHeader(b, 3), r.few.sums)
	b = appendGains(mpack.AppendArrayHeader(b, 3), r.many.sums)

	b = mpack.AppendArrayHeader(b, len(r.curve))
	for _, p := range r.curve {
		b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 4), seconds(p.until))
		b = appendGains(b, p.sums)
	}
	return b
}

// appendGains appends three members of an array: the number of examples, and the mean nDCG of both rankings.
func appendGains(b []byte, s sums) []byte {
	b = mpack.AppendUint(b, s.examples)
	b = mpack.AppendFloat64(b, s.mean(s.first))
	return mpack.AppendFloat64(b, s.mean(s.second))
}

// readRankings reads what appendRankings wrote. It fails for the evaluations of all other engines.
func readRankings(encoded []byte) (*result, error) {
	reader := mpack.NewReader(encoded)
	d := mpack.Decode(&reader)
	d.ArrayOf(6)
	r := &result{total: part{sums: readGains(d)}}
	for _, p := range []*part{&r.few, &r.many} {
		d.ArrayOf(3)
		p.sums = readGains(d)
	}

	r.curve = mpack.List(d, func(d *mpack.Decoder) point {
		d.ArrayOf(4)
		return point{until: int64(d.Float64() * 1e9), sums: readGains(d)}
	})
	return r, d.Err()
}

// readGains reverses appendGains, so that a proxy can add up sums instead of means.
func readGains(d *mpack.Decoder) sums {
	n := d.Uint64()
	return sums{examples: n, first: d.Float64() * float64(n), second: d.Float64() * float64(n)}
}

// areRankings reports whether results of get_evaluation come from recommenders. All are from the
// same service, so the first one decides.
func areRankings(results [][]byte) bool {
	if len(results) == 0 {
		return false
	}
	_, err := readRankings(results[0])
	return err == nil
}

// mergeRankings is Merge for recommenders. lists has the latest examples of each result.
func mergeRankings(out []byte, results, lists [][]byte) ([]byte, error) {
	var sum result
	for _, encoded := range results {
		next, err := readRankings(encoded)
		if err != nil {
			return out, err
		}
		sum.add(next)
	}
	sum.finish()

	if err := sum.mergeWindows(lists, rankingWindows); err != nil {
		return out, err
	}
	return appendRankings(out, &sum), nil
}
