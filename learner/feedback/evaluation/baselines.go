package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The predictors that are compared.
const (
	byModel    = iota
	byUsual    // always answers the most frequent label, or the mean target
	byPrevious // predicts the previous example's label or target
	predictors
)

// baselines compares a model with the trivial predictors, and counts the answers on which its metrics are based.
type baselines struct {
	// compared counts the examples that all predictors have answered. For each predictor, first and second have
	// the same terms as in the type sums, but only for these examples, so that their means are comparable.
	compared      float64
	first, second [predictors]float64

	// Each example is either answered or unanswered by the model. weights adds up the size of each answered example's
	// stratum, so it equals answered unless some were sampled.
	answered, unanswered float64
	weights              float64

	coverage coverage // only set for a regression

	// A bandit sets only this field.
	pulls pullSums
}

// coverage counts the 90 % ranges that were checked, and those that contained the target.
type coverage struct{ ranges, right float64 }

// count counts an example. weight is the size of its stratum.
func (b *baselines) count(answered bool, weight int32) {
	if !answered {
		b.unanswered++
		return
	}
	b.answered++
	b.weights += float64(weight)
}

// sampleSize returns the effective number of answers, by Kish's formula: (Σw)² / Σw² for the sizes w of the strata.
// A stratum adds 1 to answered and w to weights for each of its w examples.
func (b *baselines) sampleSize() float64 { return b.answered * b.answered / max(b.weights, 1) }

func (b *baselines) add(o *baselines) {
	b.compared += o.compared
	b.unanswered += o.unanswered
	b.answered += o.answered
	b.weights += o.weights
	b.coverage.ranges += o.coverage.ranges
	b.coverage.right += o.coverage.right
	b.pulls.add(o.pulls)
	for i := range predictors {
		b.first[i] += o.first[i]
		b.second[i] += o.second[i]
	}
}

// keys returns the keys in the field baselines for the means of the first and the second sums, indexed by predictor.
func (k kind) keys() (first, second []string) {
	if k == answers {
		return []string{"model_accuracy", "most_frequent_accuracy", "previous_accuracy"}, nil
	}
	return []string{"model_mae", "mean_mae", "previous_mae"}, []string{"model_rmse", "mean_rmse", "previous_rmse"}
}

// appendBaselines appends the field baselines. It has no means if no example was compared.
func (k kind) appendBaselines(out []byte, b *baselines) []byte {
	if k == rewards {
		return b.pulls.append(out)
	}

	var first, second []string
	if b.compared > 0 {
		first, second = k.keys()
	}

	size := 3 + len(first) + len(second)
	if b.coverage.ranges > 0 {
		size += 2
	}

	out = mpack.AppendMapHeader(out, size)
	put := func(key string, x float64) { out = mpack.AppendFloat64(mpack.AppendRaw(out, key), x) }
	put("compared", b.compared)
	for i, key := range first {
		put(key, b.first[i]/b.compared)
	}
	for i, key := range second {
		put(key, math.Sqrt(b.second[i]/b.compared))
	}
	put("unanswered", b.unanswered)
	put("sample_size", b.sampleSize())
	if c := b.coverage; c.ranges > 0 {
		put("ranges", c.ranges)
		put("within_90", c.right/c.ranges)
	}
	return out
}

// readBaselines reverses appendBaselines, so that a proxy can add up sums instead of means. examples is the size of the part.
func (k kind) readBaselines(d *mpack.Decoder, examples uint64) baselines {
	field := map[string]float64{}
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		key := d.String()
		field[key] = d.Float64()
	}
	if k == rewards {
		return baselines{pulls: pullSumsOf(field)}
	}

	b := baselines{compared: field["compared"], unanswered: field["unanswered"]}
	b.coverage = coverage{field["ranges"], field["within_90"] * field["ranges"]}
	b.answered = float64(examples) - b.unanswered
	if size := field["sample_size"]; size > 0 {
		b.weights = b.answered * b.answered / size
	}

	first, second := k.keys()
	for i, key := range first {
		b.first[i] = field[key] * b.compared
	}
	for i, key := range second {
		b.second[i] = field[key] * field[key] * b.compared
	}
	return b
}
