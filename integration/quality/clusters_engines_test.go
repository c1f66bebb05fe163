package quality

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/tabletest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// This file compares one server with three behind a gateway, for the engines that learn without labels.

// firstDay is when generated times begin.
var firstDay = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// A complete history that arrives by add_bulk raises no more alarms on three servers than on one.
func TestQualityOfClustersOnHistories(t *testing.T) {
	qualityPage(t)
	const hosts, interval = 10, 5 * time.Minute

	var points []client.Datum
	for i, record := range tabletest.Records(t, "hosts")[:10_000] {
		load, err := strconv.ParseFloat(record[1], 64)
		must(t, err)
		at := firstDay.Add(time.Duration(i/hosts) * interval)
		points = append(points, client.Datum{"host": "h" + record[0], "cpu": load, "at": at.Format(time.RFC3339)})
	}
	expectNoGaps(t, points)
}

// expectNoGaps sends complete series by add_bulk. A server that misses some calls takes their points for gaps, so
// three servers must raise no more alarms than one.
func expectNoGaps(t *testing.T, points []client.Datum) {
	t.Helper()
	alarms := func(t *testing.T, model *client.Client) float64 {
		c := model.Anomaly(modelName)
		for call := range slices.Chunk(points, importRows) {
			_, err := c.AddBulk(t.Context(), call...)
			must(t, err)
		}

		found, err := c.GetAnomalies(t.Context())
		must(t, err)
		return float64(len(found))
	}

	config := recommended(t, "anomaly")
	one := simulate(t, "anomaly", config, 1, alarms)
	three := simulate(t, "anomaly", config, 3, alarms)
	t.Logf("%s: one server raises %v alarms, and three raise %v", t.Name(), one, three)
	if three > one {
		t.Errorf("three servers raise %v more alarms than one", three-one)
	}
}

// The error of a bandit is its regret in its first choices.
func TestQualityOfClustersOnBandits(t *testing.T) {
	qualityPage(t)
	for _, name := range tabletest.BanditTables {
		t.Run(name, func(t *testing.T) {
			rows := shuffled(contextsOf(t, name))[:2000]
			regret := func(t *testing.T, model *client.Client) float64 { return 1 - meanReward(t, model, rows, 0) }
			compare(t, "bandit", seededBandit, regret).ratio(t, 3, 1)
		})
	}
}

// The error of a recommender is the reciprocal of its nDCG.
func TestQualityOfClustersOnRecommendations(t *testing.T) {
	qualityPage(t)
	log := basketsOf(tabletest.Log(t, "retail"))
	replay := func(t *testing.T, model *client.Client) float64 { return 1 / replayBaskets(t, model, log, false) }
	compare(t, "recommender", example(t, "recommender", "items"), replay).ratio(t, 3, 1)
}

// The error of a clustering is the mean distance of a point from its nearest center, before the point is learned.
func TestQualityOfClustersOnPoints(t *testing.T) {
	qualityPage(t)
	for _, name := range []string{"pendigits", "outdoor"} {
		t.Run(name, func(t *testing.T) {
			rows, _ := tabletest.Table{Name: name}.Rows(t)
			follow := func(t *testing.T, model *client.Client) float64 { return meanDistance(t, model, rows[:3000]) }
			compare(t, "clustering", `{"edition": 3, "method": "adaptive", "parameter": {"k": 10}}`, follow).ratio(t, 3, 1)
		})
	}
}

// meanDistance pushes rows one by one. It returns the mean distance from the nearest center of those after the warm-up.
func meanDistance(t *testing.T, model *client.Client, rows []tabletest.Row) float64 {
	c := model.Clustering(modelName)
	sum := 0.0
	for i, row := range rows {
		if i >= warmup {
			nearest, err := c.GetNearestCluster(t.Context(), row.Data)
			must(t, err)
			sum += nearest.Distance
		}
		must(t, c.Push(t.Context(), client.Point{ID: strconv.Itoa(i), Data: row.Data}))
	}
	return sum / float64(len(rows)-warmup)
}
