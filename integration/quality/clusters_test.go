package quality

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// This file gives the same rows to one server and to several behind a gateway, and compares their errors.

// Limits for the error of a cluster, divided by that of one server.
const (
	meanRatioLimit = 1.05 // of the geometric mean over the streams
	ratioLimit     = 1.2  // of each stream, order and set of texts
)

const (
	importRows = 100 // in a call of an import

	// importTrials is how often an import is repeated. It has few calls, so a gateway that spreads them can be lucky once.
	importTrials = 3
)

// At 30 rows a second, three and eight servers follow real streams as well as one.
func TestQualityOfClustersOnStreams(t *testing.T) {
	qualityPage(t)
	for _, way := range []feedback{byTrain, byLabel, byLateLabel} {
		t.Run(way.name, func(t *testing.T) {
			ratios := map[int][]float64{} // by the number of servers
			for _, s := range onlineStreams {
				t.Run(s.name, func(t *testing.T) {
					s.load(t)
					c := compare(t, s.engine(), recommended(t, s.engine()), s.trial(way))
					for _, servers := range []int{3, 8} {
						t.Run(fmt.Sprint(servers), func(t *testing.T) {
							ratios[servers] = append(ratios[servers], c.expect(t, servers, 1))
						})
					}
				})
			}

			for _, servers := range slices.Sorted(maps.Keys(ratios)) {
				expectMean(t, servers, ratios[servers])
			}
		})
	}
}

// expectMean logs the geometric mean and the worst of the streams' ratios, and checks the mean.
func expectMean(t *testing.T, servers int, ratios []float64) {
	t.Helper()
	mean := 1.0
	for _, ratio := range ratios {
		mean *= math.Pow(ratio, 1/float64(len(ratios)))
	}

	t.Logf("%d servers / one, over %d streams: geometric mean %.3f (limit %v), worst %.3f (limit %v)",
		servers, len(ratios), mean, meanRatioLimit, slices.Max(ratios), ratioLimit)
	if mean > meanRatioLimit {
		t.Errorf("%d servers: the geometric mean is %.3f, want at most %v", servers, mean, meanRatioLimit)
	}
}

// Three servers learn a table as well as one, in whatever order it arrives.
func TestQualityOfClustersOnOrders(t *testing.T) {
	qualityPage(t)
	segments := shuffledTable(t, "segment")
	digits := shuffledTable(t, "pendigits")
	houses := shuffledTable(t, "california")
	expensiveFirst := sortedBy(houses[2600:3400], func(row observation) float64 { return -targetOf(t, row) })
	bySegment := sortedBy(segments[700:1400], func(row observation) string { return row.label })
	byIncome := sortedBy(houses[1000:5000], func(row observation) float64 { return row.data["median_income"].(float64) })

	for _, c := range []struct {
		name, typ string
		run       trial
	}{
		{"shuffled labels", "classifier", importLabels(segments[700:1400], segments[:700])},
		{"sorted by label", "classifier", importLabels(bySegment, segments[:700])},
		{"sudden change", "classifier", swapLabels(digits[:3000], digits[3000:3900], map[string]string{"0": "3", "1": "2", "2": "1", "3": "0"})},
		{"shuffled targets", "regression", importTargets(inCalls(houses[1000:5000]), houses[:1000])},
		{"sorted by an input", "regression", importTargets(inCalls(byIncome), houses[:1000])},
		{"backfill", "regression", backfill(houses[1000:2600], expensiveFirst[:200], houses[:1000])},
	} {
		t.Run(c.name, func(t *testing.T) {
			compare(t, c.typ, recommended(t, c.typ), c.run).expect(t, 3, importTrials)
		})
	}
}

// Three servers learn texts as well as one.
func TestQualityOfClustersOnTexts(t *testing.T) {
	qualityPage(t)
	config := recommended(t, "classifier")
	for _, name := range []string{"uses/banking77", "texts/clinc150", "texts/3i4k"} {
		t.Run(path.Base(name), func(t *testing.T) {
			learned := textRows(readTexts(t, name+"-train"))
			tested := textRows(readTexts(t, name+"-test"))
			compare(t, "classifier", config, importLabels(learned, tested)).expect(t, 3, 1)
		})
	}

	t.Run("20news", func(t *testing.T) {
		files := archived(t, "20news-bydate.tar.gz")
		learned := shuffled(documents(t, files, "train.dat"))[:3000]
		tested := documents(t, files, "test.dat")
		compare(t, "classifier", config, importLabels(learned, tested)).expect(t, 3, 1)
	})
}

// comparison is a trial, with its result on one server.
type comparison struct {
	typ, config string
	run         trial
	alone       float64
}

func compare(t *testing.T, typ, config string, run trial) comparison {
	return comparison{typ, config, run, simulate(t, typ, config, 1, run)}
}

// ratio logs and returns the largest error of a cluster in some trials, divided by that of one server.
func (c comparison) ratio(t *testing.T, servers, trials int) float64 {
	t.Helper()
	worst := 0.0
	for range trials {
		worst = max(worst, simulate(t, c.typ, c.config, servers, c.run))
	}

	t.Logf("%s: one server %.5g, %d servers %.5g, ratio %.3f", t.Name(), c.alone, servers, worst, worst/c.alone)
	return worst / c.alone
}

// expect is like ratio, and checks the result against ratioLimit.
func (c comparison) expect(t *testing.T, servers, trials int) float64 {
	t.Helper()
	ratio := c.ratio(t, servers, trials)
	if ratio > ratioLimit || math.IsNaN(ratio) {
		t.Errorf("%d servers have %.3f times the error of one, want at most %v", servers, ratio, ratioLimit)
	}
	return ratio
}

// recommended returns the configuration that "jubatus config" prints for a type.
func recommended(t *testing.T, typ string) string {
	text, ok := docs.Starter(typ)
	if !ok {
		t.Fatalf("there is no configuration for %s", typ)
	}
	return string(text)
}

// trial returns the trial that follows the stream. Its error is the mean over the stream's starts.
func (s *stream) trial(way feedback) trial {
	return func(t *testing.T, model *client.Client) float64 {
		sum := s.errorOf(s.follow(t, model, way))
		later := *s
		for range s.laterStarts {
			must(t, model.Classifier(modelName).Clear(t.Context()))
			later.rows = later.rows[1:]
			sum += later.errorOf(later.follow(t, model, way))
		}
		return sum / float64(1+s.laterStarts)
	}
}

// importLabels returns a trial that trains a classifier. Its error is the share of wrong answers to tested.
func importLabels(learned, tested []observation) trial {
	return func(t *testing.T, model *client.Client) float64 {
		trainLabels(t, model, inCalls(learned))
		return float64(mistakes(t, model, tested)) / float64(len(tested))
	}
}

// swapLabels returns a trial that imports earlier, and then streams later with the labels in swapped replaced.
// Its error is the share of wrong answers to later.
func swapLabels(earlier, later []observation, swapped map[string]string) trial {
	return func(t *testing.T, model *client.Client) float64 {
		trainLabels(t, model, inCalls(earlier))

		c := model.Classifier(modelName)
		wrong := 0.0
		for _, row := range later {
			label := cmp.Or(swapped[row.label], row.label)
			prediction, err := c.Predict(t.Context(), row.data)
			must(t, err)
			_, err = c.Label(t.Context(), prediction.ID, label)
			must(t, err)
			if prediction.Label != label {
				wrong++
			}
		}
		return wrong / float64(len(later))
	}
}

// importTargets returns a trial that trains a regression. Its error is the RMSE for tested.
func importTargets(calls [][]observation, tested []observation) trial {
	return func(t *testing.T, model *client.Client) float64 {
		trainTargets(t, model, calls)
		return rootMeanSquaredError(t, model, tested)
	}
}

// backfill returns a trial that trains a regression with one call for table, and after a pause with one for added.
// Its error is the RMSE for tested.
func backfill(table, added, tested []observation) trial {
	return func(t *testing.T, model *client.Client) float64 {
		trainTargets(t, model, [][]observation{table})
		trainTargets(t, model, [][]observation{added})
		return rootMeanSquaredError(t, model, tested)
	}
}

// trainLabels sends calls to a classifier, and waits until its servers have mixed.
func trainLabels(t *testing.T, model *client.Client, calls [][]observation) {
	for _, rows := range calls {
		var examples []client.Example
		for _, row := range rows {
			examples = append(examples, client.Example{Label: row.label, Data: row.data})
		}
		_, err := model.Classifier(modelName).Train(t.Context(), examples...)
		must(t, err)
	}
	time.Sleep(settleTime)
}

// trainTargets is like trainLabels for a regression.
func trainTargets(t *testing.T, model *client.Client, calls [][]observation) {
	for _, rows := range calls {
		var examples []client.Observation
		for _, row := range rows {
			examples = append(examples, client.Observation{Value: targetOf(t, row), Data: row.data})
		}
		_, err := model.Regression(modelName).Train(t.Context(), examples...)
		must(t, err)
	}
	time.Sleep(settleTime)
}

// mistakes returns the number of rows whose label does not get the best score.
func mistakes(t *testing.T, model *client.Client, rows []observation) (wrong int) {
	for _, row := range rows {
		scores, err := model.Classifier(modelName).Classify(t.Context(), row.data)
		must(t, err)
		if bestLabel(scores[0]) != row.label {
			wrong++
		}
	}
	return wrong
}

func rootMeanSquaredError(t *testing.T, model *client.Client, rows []observation) float64 {
	squares := 0.0
	for _, row := range rows {
		values, err := model.Regression(modelName).Estimate(t.Context(), row.data)
		must(t, err)
		squares += math.Pow(values[0]-targetOf(t, row), 2)
	}
	return math.Sqrt(squares / float64(len(rows)))
}

func inCalls(rows []observation) [][]observation {
	return slices.Collect(slices.Chunk(rows, importRows))
}

// shuffledTable returns the rows of a file in the folder "tables", in a random order.
func shuffledTable(t *testing.T, name string) (rows []observation) {
	all, _ := tabletest.Table{Name: name}.Rows(t)
	for _, row := range all {
		rows = append(rows, observation{row.Label, row.Data})
	}
	return shuffled(rows)
}

func shuffled(rows []observation) []observation {
	rows = slices.Clone(rows)
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	return rows
}

func sortedBy[K cmp.Ordered](rows []observation, key func(observation) K) []observation {
	return slices.SortedStableFunc(slices.Values(rows), func(a, b observation) int { return cmp.Compare(key(a), key(b)) })
}

func targetOf(t *testing.T, row observation) float64 {
	target, err := strconv.ParseFloat(row.label, 64)
	must(t, err)
	return target
}
