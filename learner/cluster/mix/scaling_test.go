package mix

import (
	"flag"
	"fmt"
	"math"
	"strings"
	"testing"
)

// What a MIX needs if each server has learned a single text, in seconds of processor time. The
// figures are from BenchmarkSteps and BenchmarkNetwork.
const (
	makeTime    = 0.33e-3 // a diff
	foldTime    = 0.22e-3
	encodeTime  = 0.1e-3 // the result
	applyTime   = 0.23e-3
	connectTime = 1.2e-3 // for each end of a connection
	sendTime    = 0.8e-9 // per byte
)

const processors = 4 // of each server

var gbits = flag.Float64("gbits", 0, "TestScaling also simulates servers with this bandwidth, in Gbit/s")

// With more texts, times and sizes grow less than in proportion, because each has fewer new words
// than those before it. After this number, simulated texts have no new ones.
const differentTexts = 10_000

// work returns how long a step takes for a number of texts.
func work(step, texts float64) float64 { return step * math.Pow(min(texts, differentTexts), 0.83) }

// sending returns how long a server sends or receives the diff of a number of texts.
func (c *cluster) sending(texts float64) float64 {
	bytes := 7000 * math.Pow(min(texts, differentTexts), 0.7)
	return max(8*bytes/(1e9*c.gbits), (connectTime+sendTime*bytes)/processors)
}

// cluster is a simulated cluster whose servers learn texts all the time.
type cluster struct {
	servers int
	rate    float64 // texts that each server learns per second
	gbits   float64 // per second that each server can send, and receive
}

// round returns how long a MIX takes if each server has learned a number of texts. The master
// folds the diffs one after another as they arrive, and sends the result to one server after another.
func (c *cluster) round(texts float64) float64 {
	all, others := texts*float64(c.servers), float64(c.servers-1)
	received := work(makeTime, texts)
	ready := received
	if c.servers > 1 {
		ready += work(foldTime, texts)
		for range c.servers - 1 {
			received += c.sending(texts)
			ready = max(ready, received) + work(foldTime, texts)
		}
		ready += work(encodeTime, all)
	}
	return ready + others*c.sending(all) + work(applyTime, all)
}

// delay returns how long it takes on average until all servers have what one has learned.
func (c *cluster) delay() float64 {
	for interval := minRoundGap.Seconds(); ; {
		round := c.round(c.rate * interval)
		if roundTimeDivisor*round < 1.01*interval {
			return interval/2 + round
		}
		interval = roundTimeDivisor * round // it has more to share then
	}
}

// TestScaling simulates clusters with up to 1,000 servers in virtual time, and finds the largest ones in which
// updates arrive in time on average. docs/performance.md quotes it. It leaves out clients and the coordination
// service, and real rounds of up to 32 servers need up to half more CPU time.
func TestScaling(t *testing.T) {
	// Gbit/s, texts per second and server, and the servers for a second and for a minute
	const want = `
| 10 | 0.1 | 300 | 1000 |
| 10 | 1 | 300 | 1000 |
| 10 | 10 | 50 | 200 |
| 10 | 100 | 7 | 30 |
| 1 | 0.1 | 200 | 500 |
| 1 | 1 | 100 | 300 |
| 1 | 10 | 30 | 150 |
| 1 | 100 | 7 | 30 |
`
	if table := "\n" + largestClusters(10) + largestClusters(1); table != want {
		t.Errorf("the largest clusters are%s", table)
	}
	if *gbits > 0 {
		t.Log("\n" + largestClusters(*gbits))
	}
}

// largestClusters returns the rows of that table for a bandwidth.
func largestClusters(gbits float64) string {
	var table strings.Builder
	for _, rate := range []float64{0.1, 1, 10, 100} {
		fmt.Fprintf(&table, "| %v | %v |", gbits, rate)
		for _, limit := range []float64{1, 60} {
			most := 0
			for _, n := range []int{1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1000} {
				if c := (cluster{n, rate, gbits}); c.delay() > limit {
					break
				}
				most = n
			}
			fmt.Fprintf(&table, " %d |", most)
		}
		table.WriteByte('\n')
	}
	return table.String()
}
