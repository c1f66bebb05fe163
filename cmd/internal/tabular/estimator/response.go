package estimator

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/charset"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// A model of hashes shows no text that it has learned, and any text can hit a learned hash by chance. So it is also asked
// about decoys: the same rows with characters that it cannot know. It knows a text if it recognizes that better than the decoys.

const (
	decoys = 9 // for each row

	// The real rows must exceed the mean of the decoys by this many standard deviations.
	significance = 4
	// A smaller excess may come from rounding, if the decoys get equal answers.
	leastExcess = 1e-9
)

func (v vocabulary) Response(rows func() []charset.Cells) float64 {
	cfg, err := config.Parse(v.known.Config)
	if err != nil || !hasHashes(cfg) {
		return 0
	}

	sums := make([]float64, 1+decoys)
	for _, row := range rows() {
		recognitions, err := v.recognitions(withDecoys(row))
		if err != nil || len(recognitions) != len(sums) {
			return 0
		}
		for i, x := range recognitions {
			sums[i] += x
		}
	}
	return excess(sums[0], sums[1:])
}

// hasHashes reports whether a configuration hashes the features, or stores rows as hashes.
func hasHashes(v *config.Value) bool {
	return slices.ContainsFunc(v.Members, func(m config.Member) bool {
		return m.Name == "hash_max_size" || m.Name == "hash_num" || hasHashes(m.Value)
	})
}

// withDecoys returns a row, followed by its decoys. These keep its ASCII, so that they have as many features.
func withDecoys(row charset.Cells) []client.Datum {
	const firstRare, rare = 0x20000, 42_000 // the ideographs of Unicode's extension B
	data := []client.Datum{client.Datum(row)}
	for i := range rune(decoys) {
		replace := func(r rune) rune {
			if r < utf8.RuneSelf {
				return r
			}
			return firstRare + (r+i*rare/decoys)%rare
		}

		decoy := client.Datum{}
		for key, value := range row {
			if text, ok := value.(string); ok {
				value = strings.Map(replace, text)
			}
			decoy[strings.Map(replace, key)] = value
		}
		data = append(data, decoy)
	}
	return data
}

// recognitions returns a number for a row and for each of its decoys, which is higher if the model knows their features.
func (v vocabulary) recognitions(data []client.Datum) (all []float64, err error) {
	switch v.model.Type {
	case "classifier":
		answers, err := v.model.Classifier(v.model.name).Classify(v.ctx, data...)
		for _, scores := range answers {
			all = append(all, topScore(scores))
		}
		return all, err
	case "regression":
		estimates, err := v.model.Regression(v.model.name).Estimate(v.ctx, data...)
		return deviations(estimates), err
	}

	for _, datum := range data {
		distance, err := v.distance(datum)
		if err != nil {
			return nil, err
		}
		all = append(all, 1/(1+math.Abs(distance))) // which is finite, unlike some scores
	}
	return all, nil
}

// distance returns how far a datum is from the rows that a detector or an index has.
func (v vocabulary) distance(datum client.Datum) (float64, error) {
	if v.model.Type == "anomaly" {
		return v.model.Anomaly(v.model.name).CalcScore(v.ctx, datum)
	}

	nearest, err := v.model.NearestNeighbor(v.model.name).NeighborRowFromDatum(v.ctx, datum, 1)
	if len(nearest) == 0 {
		return math.Inf(1), err
	}
	return nearest[0].Score, err
}

// topScore returns the highest score, or 0 for a classifier without labels.
func topScore(scores []client.LabelScore) float64 {
	if len(scores) == 0 {
		return 0
	}
	return slices.MaxFunc(scores, func(a, b client.LabelScore) int { return cmp.Compare(a.Score, b.Score) }).Score
}

// deviations returns the distance of each number from the mean of all.
func deviations(numbers []float64) (all []float64) {
	center := mean(numbers)
	for _, x := range numbers {
		all = append(all, math.Abs(x-center))
	}
	return all
}

func mean(numbers []float64) (m float64) {
	for _, x := range numbers {
		m += x / float64(len(numbers))
	}
	return m
}

// excess returns by how much a value exceeds the mean of some others, or 0 if chance could explain that.
func excess(value float64, others []float64) float64 {
	variance := 0.0
	for _, d := range deviations(others) {
		variance += d * d / float64(len(others)-1)
	}

	lead := value - mean(others)
	if lead > significance*math.Sqrt(variance)+leastExcess {
		return lead
	}
	return 0
}
