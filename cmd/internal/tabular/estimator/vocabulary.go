package estimator

import (
	"bytes"
	"context"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"unicode/utf8"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// Limits of the queries with which a vocabulary examines a reading.
const (
	maxProbeKeys  = 200
	maxProbeBytes = 4 << 10 // of the values of one key
	maxProbeCalls = 200
	maxProbeItems = 1000
	maxProbeFile  = 16 << 20 // bytes of the model file
)

// vocabulary implements charset.Vocabulary. A query that fails counts as no evidence, because not all methods and
// servers answer it, and the command's own calls report an outage.
type vocabulary struct {
	ctx   context.Context
	model *Model
	known *examples.Knowledge
	file  string
}

// Vocabulary returns the text that the model has learned. k is its knowledge, which may be empty for a recommender.
// file is where it was loaded from, unless it is on a server. The model is asked only if a file is not in UTF-8.
func (m *Model) Vocabulary(ctx context.Context, k *examples.Knowledge, file string) charset.Vocabulary {
	return vocabulary{ctx: ctx, model: m, known: k, file: file}
}

func (v vocabulary) Texts() []string {
	texts := v.known.Texts()
	switch v.model.Type {
	case "recommender":
		items, _ := v.model.Recommender(v.model.name).RecommendFromDatum(v.ctx, client.Datum{}, maxProbeItems)
		for _, item := range items {
			texts = append(texts, item.ID)
		}
	case "clustering":
		clusters, _ := v.model.Clustering(v.model.name).GetCoreMembers(v.ctx)
		for _, member := range slices.Concat(clusters...) {
			texts = append(texts, textsOf(member.Data)...)
		}
	}
	return texts
}

// textsOf returns the keys and the strings of a datum.
func textsOf(datum client.Datum) (texts []string) {
	for _, key := range slices.Sorted(maps.Keys(datum)) {
		texts = append(texts, key)
		if text, ok := datum[key].(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

func (v vocabulary) Familiarity(r charset.Reading) float64 {
	switch v.model.Type {
	case "recommender":
		return v.knownUsers(r.Values) + v.storedTexts(r)
	case "anomaly":
		return v.storedTexts(r) - v.strangeness(r.Values)
	case "clustering", examples.NearestNeighbor:
		return v.storedTexts(r)
	}
	return v.knownFeatures(v.probe(r)) + v.storedTexts(r)
}

// storedTexts counts the values that occur in the model's file. Methods with neighbors show their features nowhere else.
func (v vocabulary) storedTexts(r charset.Reading) (count float64) {
	const minLength = 6 // Shorter texts occur in binary data by chance.
	if v.model.Remote {
		return 0
	}
	f, err := os.Open(v.file)
	if err != nil {
		return 0
	}
	defer f.Close()

	stored, _ := io.ReadAll(io.LimitReader(f, maxProbeFile))
	for _, value := range firstOf(r.Values, maxProbeCalls) {
		if len(value) >= minLength && bytes.Contains(stored, []byte(value)) {
			count++
		}
	}
	return count
}

// knownUsers counts the values for which a recommender has items of their own.
func (v vocabulary) knownUsers(values []string) (count float64) {
	for _, value := range firstOf(values, maxProbeCalls) {
		items, err := v.model.Recommender(v.model.name).RecommendFromID(v.ctx, value, 1)
		if err != nil {
			break
		}
		if len(items) > 0 && items[0].Score != 0 {
			count++
		}
	}
	return count
}

// strangeness adds up, over the columns of strings, how new the best known of some values is to a detector.
func (v vocabulary) strangeness(values []string) (sum float64) {
	keys := v.keys(cell.Category, cell.Text)
	for _, key := range keys {
		lowest := math.Inf(1)
		for _, value := range firstOf(values, maxProbeCalls/len(keys)) {
			answer, err := v.model.Anomaly(v.model.name).Explain(v.ctx, client.Datum{key: value})
			if err != nil {
				break
			}
			lowest = min(lowest, novelty(answer))
		}
		if !math.IsInf(lowest, 1) {
			sum += lowest
		}
	}
	return sum
}

// novelty returns the score of a single category, less the number of its occurrences if a reason has that.
// The score alone can be high because the other columns are missing.
func novelty(answer client.OutlierExplanation) float64 {
	if len(answer.Reasons) == 0 {
		return answer.Score
	}
	return answer.Score - answer.Reasons[0].Value
}

// keys returns those of the first columns of some kinds.
func (v vocabulary) keys(kinds ...cell.Kind) (keys []string) {
	for _, c := range v.known.Columns {
		if kind, _ := cell.KindNamed(c.Kind); slices.Contains(kinds, kind) {
			keys = append(keys, c.Key)
		}
	}
	return firstOf(keys, maxProbeKeys)
}

// probe returns a datum that has the first values of a reading in each column that may have text.
func (v vocabulary) probe(r charset.Reading) client.Datum {
	var values client.Values
	size := 0
	for _, value := range r.Values {
		if size > maxProbeBytes {
			break
		}
		values = append(values, string(firstOf([]rune(value), maxProbeBytes)))
		size += len(value)
	}

	keys := v.keys(cell.Category, cell.Text, cell.Set)
	if !v.known.Kinds { // The model lists no names, but a number shows whether it knows one.
		keys = firstOf(r.Names, maxProbeKeys)
		values = append(values, 1.0)
	}
	datum := client.Datum{}
	for _, key := range keys {
		datum[key] = values
	}
	return datum
}

// knownFeatures counts the features of a datum that a classifier or regression has learned, and that depend on the encoding.
func (v vocabulary) knownFeatures(datum client.Datum) float64 {
	if len(datum) == 0 {
		return 0
	}

	var features []client.Feature
	if v.model.Type == "regression" {
		answer, _ := v.model.Regression(v.model.name).Explain(v.ctx, datum)
		features = answer.Features
	} else {
		answers, _ := v.model.Classifier(v.model.name).Explain(v.ctx, datum)
		for _, answer := range answers {
			features = append(features, answer.Features...)
		}
	}

	distinctive := map[string]bool{}
	for _, f := range features {
		if f.Value != 0 && isDistinctive(f.Key) {
			distinctive[f.Key] = true
		}
	}
	return float64(len(distinctive))
}

// isDistinctive reports whether a feature has several characters outside of ASCII. A single one, such as "à", also
// results from a wrong encoding by chance.
func isDistinctive(feature string) bool {
	foreign := 0
	for _, r := range feature {
		if r >= utf8.RuneSelf {
			foreign++
		}
	}
	return foreign > 1
}

func firstOf[T any](all []T, n int) []T { return all[:min(len(all), n)] }
