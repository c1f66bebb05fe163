package quality

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// The table of neighbors in docs/quality.md is what nearest neighbor servers reach.
func TestQualityOfNeighbors(t *testing.T) {
	if os.Getenv("JUBATUS_QUALITY") == "" {
		t.Skip("set JUBATUS_QUALITY to measure how many neighbors are found")
	}
	qualityOfNeighbors(t)
}

func BenchmarkGoalNeighborsOfImages(b *testing.B) { qualityOfNeighbors(b) }

func qualityOfNeighbors(t testing.TB) {
	page, err := os.ReadFile("../../docs/quality.md")
	if err != nil {
		t.Fatal(err)
	}
	rows, queries := images(t, "train"), images(t, "t10k")[:500]
	truth := make([]int, len(queries)) // the distance of the tenth neighbor
	for i, q := range queries {
		truth[i] = tenth(q, rows)
	}
	for _, method := range []string{`"euclid_lsh", "parameter": {"hash_num": 128}`, `"euclid"`} {
		c, err := embedded.Open(embedded.Config{
			Type: "nearest_neighbor",
			Text: `{"method": ` + method + `, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		fresh := neighbors{t: t, c: c.NearestNeighbor("")}
		for i, x := range rows {
			fresh.set(i, x)
		}
		first, _ := fresh.recall(queries, rows, truth)
		order := rand.New(rand.NewPCG(1, 2)).Perm(len(rows))[:len(rows)/2]
		for _, i := range order {
			fresh.set(i, mirrored(rows[i]))
		}
		for _, i := range order {
			fresh.set(i, rows[i])
		}
		then, speed := fresh.recall(queries, rows, truth)
		name, _, _ := strings.Cut(strings.Trim(method, `"`), `"`)
		row := fmt.Sprintf("| `%s` | %.3f | %.3f |", name, first, then)
		t.Logf("%s %.0f queries per second of CPU time", row, speed)
		if !strings.Contains(string(page), row) {
			t.Errorf("docs/quality.md does not have the row %s", row)
		}
		if name != "euclid" {
			continue
		}
		if min(first, then) < 0.98 {
			t.Errorf("%s finds %.3f and %.3f of the neighbors", name, first, then)
		}
		goal.Time(t, "CPU time of a query for images with euclid", time.Duration(float64(time.Second)/speed), 500*time.Microsecond)
	}
}

// neighbors is a server that stores images.
type neighbors struct {
	t testing.TB
	c client.NearestNeighbor
}

func (n neighbors) set(id int, image []byte) {
	if err := n.c.SetRow(context.Background(), fmt.Sprint(id), pixels(image)); err != nil {
		n.t.Fatal(err)
	}
}

// recall returns the share of the ten nearest rows that are found, and the queries per
// second of CPU time.
func (n neighbors) recall(queries, rows [][]byte, truth []int) (share, speed float64) {
	found := 0
	data := make([]client.Datum, len(queries))
	for i, q := range queries {
		data[i] = pixels(q)
	}
	start, results := cpuTime(), make([][]client.RowScore, len(queries))
	for i := range queries {
		var err error
		if results[i], err = n.c.NeighborRowFromDatum(context.Background(), data[i], 10); err != nil {
			n.t.Fatal(err)
		}
	}
	each := (cpuTime() - start) / time.Duration(len(queries))
	for i, result := range results {
		for _, r := range result {
			var row int
			fmt.Sscan(r.ID, &row)
			if distance(queries[i], rows[row]) <= truth[i] {
				found++
			}
		}
	}
	return float64(found) / float64(10*len(queries)), 1 / each.Seconds()
}

func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func pixels(image []byte) client.Datum {
	d := client.Datum{}
	for i, x := range image {
		d[fmt.Sprintf("pixel%03d", i)] = int(x)
	}
	return d
}

// mirrored returns another image.
func mirrored(image []byte) []byte {
	const columns = 28
	other := slices.Clone(image)
	for row := range slices.Chunk(other, columns) {
		slices.Reverse(row)
	}
	return other
}

// tenth returns the squared distance of the tenth nearest row.
func tenth(q []byte, rows [][]byte) int {
	distances := make([]int, len(rows))
	for i, row := range rows {
		distances[i] = distance(q, row)
	}
	slices.Sort(distances)
	return distances[9]
}

// distance returns the squared distance of two images.
func distance(a, b []byte) int {
	sum := 0
	for i, x := range a {
		d := int(x) - int(b[i])
		sum += d * d
	}
	return sum
}

// images returns Fashion-MNIST, from Debian's package dataset-fashion-mnist.
func images(t testing.TB, name string) (list [][]byte) {
	t.Helper()
	text, err := os.ReadFile("/usr/share/datasets/fashion-mnist/" + name + "-images-idx3-ubyte.gz")
	if errors.Is(err, fs.ErrNotExist) {
		need.Missing(t, "install Debian's package dataset-fashion-mnist")
	}
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewReader(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	var header struct{ Magic, Images, Rows, Columns uint32 }
	if err := binary.Read(z, binary.BigEndian, &header); err != nil {
		t.Fatal(err)
	}
	list = make([][]byte, header.Images)
	for i := range list {
		list[i] = make([]byte, header.Rows*header.Columns)
		if err := binary.Read(z, binary.BigEndian, list[i]); err != nil {
			t.Fatal(err)
		}
	}
	return list
}
