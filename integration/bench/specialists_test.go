package bench

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file compares the CPU time of the recommender and of clustering with that of libraries. Theirs includes only the training.

const specialistTurns = 5

const trainALS = `
import sys, time, numpy, scipy.sparse
from implicit.als import AlternatingLeastSquares
users, items = numpy.loadtxt(sys.argv[1], int, delimiter=",", skiprows=1).T
matrix = scipy.sparse.csr_matrix((numpy.ones(len(users)), (users, items)))
began = time.process_time()
AlternatingLeastSquares(num_threads=1, random_state=1).fit(matrix, show_progress=False)
print(time.process_time() - began)`

func BenchmarkGoalItemsLearn(b *testing.B) {
	const events, users, items = 100_000, 5000, 10_000
	python := specialistPython(b, "implicit")
	for _, c := range []struct {
		name string
		busy float64 // the share of the events that one user has
	}{{"equal users", 0}, {"one busy user", 0.1}} {
		r := rand.New(rand.NewPCG(1, 2))
		table := []byte("user,item\n")
		for range events {
			user := r.IntN(users)
			if r.Float64() < c.busy {
				user = 0
			}
			table = fmt.Appendf(table, "%d,%d\n", user, int(math.Pow(items, r.Float64())))
		}
		file := harness.WriteFile(b, "events.csv", string(table))

		var ratios []float64
		for range specialistTurns {
			own := costOf(b, harness.Binary(b), "learn", file, "--user", "user", "--item", "item", "--out", filepath.Join(b.TempDir(), "shop"))
			ratios = append(ratios, own.cpu.Seconds()/specialistSeconds(b, python, trainALS, file))
		}
		goal.Median(b, "learn of 100,000 events / implicit's ALS, "+c.name, ratios, 0.7)
	}
}

const pointsPerPush = 100

const trainKMeans = `
import sys, time, numpy
from sklearn.cluster import MiniBatchKMeans
points, k, batch = numpy.loadtxt(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
began = time.process_time()
model = MiniBatchKMeans(k, random_state=1)
for first in range(0, len(points), batch):
    model.partial_fit(points[first:first + batch])
print(time.process_time() - began)`

// Both learn the same batches of points.
func BenchmarkGoalClusteringPass(b *testing.B) {
	python := specialistPython(b, "sklearn")
	for _, c := range []pointCloud{
		{"3,000 vectors of 128 numbers in 100 clusters", "v[%d]", 3000, 128, 100},
		{"20,000 rows of 10 numbers in 10 clusters", "x%d", 20_000, 10, 10},
	} {
		requests, table := c.generate()
		file := harness.WriteFile(b, "points.txt", string(table))

		var ratios []float64
		for range specialistTurns {
			peer := specialistSeconds(b, python, trainKMeans, file, strconv.Itoa(c.k), strconv.Itoa(pointsPerPush))
			ratios = append(ratios, clusteringSeconds(b, c.k, requests)/peer)
		}
		goal.Median(b, "clustering / one pass of MiniBatchKMeans, "+c.name, ratios, 10)
	}
}

// pointCloud describes points around k centers.
type pointCloud struct {
	name, keyFormat    string
	points, numbers, k int
}

// generate returns the points as calls of push, and as lines of text.
func (c pointCloud) generate() (requests [][]byte, table []byte) {
	r := rand.New(rand.NewPCG(1, 2))
	centers := make([]float64, c.k*c.numbers)
	for i := range centers {
		centers[i] = r.NormFloat64()
	}

	for range c.points / pointsPerPush {
		request := append(mpack.AppendRaw([]byte{0x94, 0, 1}, "push"), 0x92, 0xa0)
		request = mpack.AppendArrayHeader(request, pointsPerPush)
		for range pointsPerPush {
			var d datum.Datum
			for j, mean := range centers[r.IntN(c.k)*c.numbers:][:c.numbers] {
				x := mean + 0.7*r.NormFloat64()
				d.AddNum(fmt.Sprintf(c.keyFormat, j), x)
				table = fmt.Appendf(table, "%g ", x)
			}
			request = d.Append(mpack.AppendRaw(mpack.AppendArrayHeader(request, 2), "point"))
			table = append(table, '\n')
		}
		requests = append(requests, request)
	}
	return requests, table
}

// clusteringSeconds returns the CPU time that a new server needs for some requests.
func clusteringSeconds(b *testing.B, k int, requests [][]byte) float64 {
	s := harness.Serve(b, "jubaclustering", fmt.Sprintf(`{"edition": 3, "method": "adaptive", "parameter": {"k": %d}}`, k))
	defer s.Stop(b)
	conn, err := net.Dial("tcp", s.Addr)
	if err != nil {
		b.Fatal(err)
	}
	defer conn.Close()

	before := harness.CPU(b, s.Process.Pid)
	if err := sendAhead(conn, requests); err != nil {
		b.Fatal(err)
	}
	return harness.CPU(b, s.Process.Pid).Since(before).Total().Seconds()
}

// specialistPython requires an interpreter that has a module, and returns it.
func specialistPython(b *testing.B, module string) string {
	python := cmp.Or(os.Getenv("JUBATUS_IMPLICIT_PYTHON"), "python3")
	if exec.Command(python, "-c", "import "+module).Run() != nil {
		need.Missing(b, "install the Python module "+module+", or set JUBATUS_IMPLICIT_PYTHON to an interpreter that has it")
	}
	return python
}

// specialistSeconds runs a script with one thread, and returns the number that it prints.
func specialistSeconds(b *testing.B, python, script string, args ...string) float64 {
	var out strings.Builder
	command := exec.Command(python, append([]string{"-c", script}, args...)...)
	command.Env = append(os.Environ(), "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1")
	command.Stdout = &out
	costOfCommand(b, command)

	seconds, err := strconv.ParseFloat(strings.TrimSpace(out.String()), 64)
	if err != nil {
		b.Fatal(err)
	}
	return seconds
}
