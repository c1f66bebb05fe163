package calibration

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Threshold describes the examples for which a label had at least a given probability.
type Threshold struct {
	Probability float64 `json:"probability"`
	Share       float64 `json:"share"`     // these examples' share of all examples
	Precision   float64 `json:"precision"` // the share of these examples that had the label
	Recall      float64 `json:"recall"`    // these examples' share of all examples that had the label
	Examples    float64 `json:"examples"`  // the number of these examples; older ones count less
}

// Table is the result of get_thresholds. It begins with the probability 0, and ends with the highest one that examples reach.
type Table []Threshold

// fewestExamples is the number of examples below which a threshold or a label has faded away.
const fewestExamples = 0.1

func (t *tally) table(label string) (table Table) {
	h := t.labels[label]
	if h == nil || h.examples < fewestExamples {
		return nil
	}
	positives := 0.0
	for _, hits := range slices.Backward(h.hits[:]) {
		positives += float64(hits)
	}
	if positives == 0 || t.weight == 0 {
		return nil
	}

	hits, flagged := 0.0, 0.0
	for bin := bins - 1; bin >= 0; bin-- {
		hits += float64(h.hits[bin])
		flagged += float64(h.hits[bin]) + float64(h.misses[bin])
		share := min(flagged/t.weight, 1)
		if bin == 0 {
			flagged, share = max(t.weight, hits), 1
		}

		complete := bin == 0 || bin >= t.floor
		if examples := share * t.answers; complete && examples >= fewestExamples {
			table = append(table, Threshold{lowestIn(bin), share, min(hits/flagged, 1), hits / positives, examples})
		}
	}
	slices.Reverse(table)
	return table
}

// AveragePrecision returns the mean of the precisions at which the examples of the label are found.
func (t Table) AveragePrecision() float64 {
	sum, found := 0.0, 0.0
	for _, x := range slices.Backward(t) {
		sum += float64((x.Recall - found) * x.Precision)
		found = x.Recall
	}
	return sum
}

// Append appends the table as the result of get_thresholds.
func (t Table) Append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(t))
	for _, x := range t {
		b = mpack.AppendArrayHeader(b, 5)
		for _, number := range [...]float64{x.Probability, x.Share, x.Precision, x.Recall, x.Examples} {
			b = mpack.AppendFloat64(b, number)
		}
	}
	return b
}

// MergeTables appends the thresholds of a cluster, given the results of its servers. The servers have the
// same answers, apart from those since the last MIX. So the counts are averaged instead of added.
func MergeTables(out []byte, results [][]byte) ([]byte, error) {
	if len(results) == 1 {
		return append(out, results[0]...), nil
	}

	var mean tally
	for _, result := range results {
		d := mpack.Decode(new(mpack.NewReader(result)))
		one := readTable(d)
		if err := d.Err(); err != nil {
			return out, err
		}
		mean.add(&one, 1/float64(len(results)))
	}
	return mean.table("").Append(out), nil
}

// readTable returns a tally whose label "" has the table that a decoder reads.
func readTable(d *mpack.Decoder) (t tally) {
	h := histogramOf(&t, "")
	previous := 0
	for i, n := 0, d.Array(); i < n && d.Err() == nil; i++ {
		d.ArrayOf(5)
		x := Threshold{readSum(d), readSum(d), readSum(d), readSum(d), readSum(d)}
		require(d, x.Precision <= 1)
		hits := x.Precision * x.Examples

		// Half a step keeps rounding errors from changing the bin.
		bin := binOf(math.Log(x.Probability/(1-x.Probability)) + 0.5/binsPerUnit)
		h.hits[bin], h.misses[bin] = float32(hits), float32(x.Examples-hits)
		switch i {
		case 0:
			t.answers, t.weight, h.examples = x.Examples, x.Examples, hits
			continue
		case 1:
			t.floor = bin
		}

		// The previous row has counted these examples, too.
		h.hits[previous] = max(h.hits[previous]-h.hits[bin], 0)
		h.misses[previous] = max(h.misses[previous]-h.misses[bin], 0)
		previous = bin
	}
	return t
}
