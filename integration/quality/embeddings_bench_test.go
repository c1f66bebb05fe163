package quality

import (
	"cmp"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	embeddingRows    = 100_000
	embeddingQueries = 500
	embeddingSize    = 384
	leastRecall      = 0.99
)

// BenchmarkGoalEmbeddings compares a query for ten neighbors with one of faiss's HNSW, each within its own process.
func BenchmarkGoalEmbeddings(b *testing.B) {
	python := cmp.Or(os.Getenv("JUBATUS_FAISS_PYTHON"), "python3")
	if exec.Command(python, "-c", "import faiss").Run() != nil {
		need.Missing(b, "install the Python package faiss-cpu, or set JUBATUS_FAISS_PYTHON to an interpreter that has it")
	}

	b.Run("separate", func(b *testing.B) { compareWithHNSW(b, python, "separate", embeddings(evenSpread)) })
	b.Run("overlapping", func(b *testing.B) { compareWithHNSW(b, python, "overlapping", embeddings(fallingSpread)) })
}

// evenSpread makes groups that are far apart, and whose members are all about equally near to each other.
func evenSpread(int) float64 { return 1 }

// fallingSpread puts most variance into a few dozen dimensions, so that groups overlap.
func fallingSpread(dimension int) float64 { return math.Pow(1+float64(dimension)/10, -1.5) }

// embeddings returns the rows and then the queries. They lie in 300 groups, and spread is the scale of each dimension.
func embeddings(spread func(dimension int) float64) [][]float32 {
	random := rand.New(rand.NewPCG(1, 2))
	around := func(center []float32, deviation float64) []float32 {
		v := slices.Clone(center)
		for i := range v {
			v[i] += float32(deviation * spread(i) * random.NormFloat64())
		}
		return v
	}

	centers := make([][]float32, 300)
	for i := range centers {
		centers[i] = around(make([]float32, embeddingSize), 1)
	}

	all := make([][]float32, embeddingRows+embeddingQueries)
	for i := range all {
		all[i] = around(centers[random.IntN(len(centers))], 0.7)
	}
	return all
}

func compareWithHNSW(b *testing.B, python, groups string, vectors [][]float32) {
	rows, queries := vectors[:embeddingRows], vectors[embeddingRows:]
	peer := startHNSW(b, python, rows, queries)
	model := loadEmbeddings(b, rows)

	var requests [][]byte
	for _, q := range queries {
		requests = append(requests, mpack.AppendInt(appendEmbedding(beginParams(), q), 10))
	}

	const turns = 9
	var ratios []float64
	for range turns {
		own, others := searchAll(b, model, requests), peer.searchAll(b)
		ratios = append(ratios, own/others)
		b.Logf("a query takes %.0f µs, and %.0f µs in faiss", own*1e6/embeddingQueries, others*1e6/embeddingQueries)
	}

	recall := recallOfEmbeddings(b, model, queries, peer.Truth)
	b.Logf("the recall is %.4f, and %.4f in faiss with efSearch %d", recall, peer.Recall, peer.Width)
	goal.AtLeast(b, "recall among 100,000 vectors in "+groups+" groups", recall, leastRecall)
	goal.Median(b, "a query among 100,000 vectors in "+groups+" groups / faiss's HNSW", ratios, 2)
}

// loadEmbeddings returns a model with some rows, whose ids are their indexes.
func loadEmbeddings(b *testing.B, rows [][]float32) *client.Client {
	model, err := embedded.Open(embedded.Config{Type: "nearest_neighbor", Text: `{"edition": 3, "method": "euclid"}`})
	must(b, err)
	b.Cleanup(func() { model.Close() })

	for i, row := range rows {
		params := appendEmbedding(mpack.AppendRaw(beginParams(), strconv.Itoa(i)), row)
		_, err := model.Transport().Call(b.Context(), "set_row", params, false)
		must(b, err)
	}
	return model
}

// beginParams returns what precedes the two arguments of a call.
func beginParams() []byte { return mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), "") }

func appendEmbedding(b []byte, v []float32) []byte {
	var d datum.Datum
	for i, x := range v {
		d.AddNum("v["+strconv.Itoa(i)+"]", float64(x))
	}
	return d.Append(b)
}

// searchAll returns the CPU time for some encoded queries.
func searchAll(b *testing.B, model *client.Client, requests [][]byte) (seconds float64) {
	start := cpuTime()
	for _, params := range requests {
		_, err := model.Transport().Call(b.Context(), "neighbor_row_from_datum", params, true)
		must(b, err)
	}
	return (cpuTime() - start).Seconds()
}

func recallOfEmbeddings(b *testing.B, model *client.Client, queries [][]float32, truth [][]int) float64 {
	found := 0
	for i, q := range queries {
		rows, err := model.NearestNeighbor("").NeighborRowFromDatum(b.Context(), client.Datum{"v": q}, 10)
		must(b, err)
		for _, row := range rows {
			if index, _ := strconv.Atoi(row.ID); slices.Contains(truth[i], index) {
				found++
			}
		}
	}
	return float64(found) / float64(10*len(queries))
}
