package bench

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

type settings struct {
	Addr        string  `json:"addr"`
	Name        string  `json:"name"`
	Type        string  `json:"type"`
	Method      string  `json:"method,omitempty"`
	Data        string  `json:"data,omitempty"`
	Write       bool    `json:"write"` // whether calls could change the model
	ReadShare   float64 `json:"read_share"`
	Connections int     `json:"connections"`
	Pipeline    int     `json:"pipeline"`
	Rate        float64 `json:"rate"`
	Duration    float64 `json:"duration"`
	Warmup      float64 `json:"warmup"`
	Timeout     float64 `json:"timeout"`
	Seed        uint64  `json:"seed"`
	shape
}

// report is the result of a run. Times are in seconds.
type report struct {
	Settings    settings       `json:"settings"`
	Interrupted bool           `json:"interrupted"`
	Seconds     float64        `json:"seconds"`     // the duration of the measurement
	KeptUp      bool           `json:"kept_up"`     // whether the server sustained the rate of an open loop
	Unsent      int            `json:"unsent"`      // calls that were due but not sent
	ClientSlow  bool           `json:"client_slow"` // whether this process, not the server, was too slow for the rate
	Processor   float64        `json:"server_cpu_per_call,omitempty"`
	Failed      int            `json:"failed"`
	Errors      map[string]int `json:"errors"`
	metrics
	Methods []metrics `json:"methods"`
}

// metrics are the throughput and latencies of one method, or of all methods together.
type metrics struct {
	Method  string   `json:"method,omitempty"`
	Calls   int64    `json:"calls"` // successful calls
	Rate    float64  `json:"calls_per_second"`
	Mean    float64  `json:"mean"`
	P50     float64  `json:"p50"`
	P90     float64  `json:"p90"`
	P99     float64  `json:"p99"`
	P999    float64  `json:"p99_9"`
	Max     float64  `json:"max"`
	Buckets []bucket `json:"buckets"`
}

// bucket counts the calls with a latency below its limit, but not below the limit of the previous bucket.
type bucket struct {
	Below float64 `json:"below"`
	Calls int64   `json:"calls"`
}

// keptUp is the share of an open loop's rate that a server must reach.
const keptUp = 0.9

func newReport(s settings, r *recorder, methods []string, unsent int, cpu time.Duration) *report {
	r.mu.Lock()
	defer r.mu.Unlock()
	elapsed := max(r.until.Sub(r.from).Seconds(), 1e-9)
	total := newHistogram()
	p := &report{Settings: s, Seconds: elapsed, Unsent: unsent, Failed: r.failed, Errors: r.errors}
	answered := 0
	for i, h := range r.methods {
		total.Merge(h)
		answered += r.answered[i]
		p.Methods = append(p.Methods, newMetrics(methods[i], h, float64(r.answered[i])/elapsed))
	}
	p.metrics = newMetrics("", total, float64(answered)/elapsed)
	if answered > 0 {
		p.Processor = cpu.Seconds() / float64(answered)
	}
	p.KeptUp = s.Rate == 0 || unsent == 0 && p.Rate+float64(p.Failed)/elapsed >= keptUp*s.Rate
	return p
}

func newMetrics(method string, h *hdrhistogram.Histogram, rate float64) metrics {
	at := func(q float64) float64 { return time.Duration(min(h.ValueAtPercentile(q), h.Max())).Seconds() }
	return metrics{
		Method: method, Calls: h.TotalCount(), Rate: rate, Mean: h.Mean() / 1e9,
		P50: at(50), P90: at(90), P99: at(99), P999: at(99.9), Max: time.Duration(h.Max()).Seconds(), Buckets: buckets(h),
	}
}

// buckets returns the histogram with the limits 1, 2, 5, 10, … µs, without empty
// buckets at both ends.
func buckets(h *hdrhistogram.Histogram) []bucket {
	var limits []time.Duration
	for unit := time.Microsecond; unit <= maxLatency; unit *= 10 {
		limits = append(limits, unit, 2*unit, 5*unit)
	}
	all := make([]bucket, len(limits))
	for i, limit := range limits {
		all[i].Below = limit.Seconds()
	}
	first, last := len(all), 0
	for _, bar := range h.Distribution() {
		if bar.Count > 0 {
			i := sort.Search(len(limits)-1, func(i int) bool { return int64(limits[i]) > bar.From })
			all[i].Calls += bar.Count
			first, last = min(first, i), i+1
		}
	}
	return all[min(first, last):last]
}

// write prints the report as a text or as JSON.
func (p *report) write(w io.Writer, format string) error {
	if format == "json" {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(p)
	}
	_, err := io.WriteString(w, p.String())
	return err
}

func (p *report) String() string {
	var b strings.Builder
	s := &p.Settings
	if s.Rate > 0 {
		fmt.Fprintf(&b, "%s calls a second for %s, connections: %d (open loop)\n", number(s.Rate), round(p.Seconds), s.Connections)
	} else {
		fmt.Fprintf(&b, "as many calls as possible for %s, connections: %d, calls at a time on each: %d (closed loop)\n",
			round(p.Seconds), s.Connections, s.Pipeline)
	}
	b.WriteString("\n")
	display.NumberTable(&b, p.latencyRows(), 9)
	if len(p.Buckets) > 0 {
		b.WriteString("\n")
		display.NumberTable(&b, p.bucketRows(), 3)
	}
	p.explain(&b)
	return b.String()
}

// latencyRows returns the table with the metrics of each method.
func (p *report) latencyRows() [][]string {
	methods := p.Methods
	if len(methods) > 1 {
		all := p.metrics
		all.Method = "all"
		methods = append(slices.Clone(methods), all)
	}
	rows := [][]string{{"", "calls", "calls/s", "mean", "p50", "p90", "p99", "p99.9", "max"}}
	for _, f := range methods {
		row := []string{f.Method, fmt.Sprint(f.Calls), fmt.Sprintf("%.0f", f.Rate)}
		for _, t := range []float64{f.Mean, f.P50, f.P90, f.P99, f.P999, f.Max} {
			if f.Calls == 0 {
				row = append(row, "-")
			} else {
				row = append(row, fmt.Sprint(round(t)))
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func (p *report) bucketRows() (rows [][]string) {
	for _, bucket := range p.Buckets {
		share := float64(bucket.Calls) / float64(p.Calls)
		bar := strings.Repeat("#", int(share*50+0.5))
		rows = append(rows, []string{fmt.Sprint("below ", round(bucket.Below)), fmt.Sprint(bucket.Calls), fmt.Sprintf("%.2f %%", 100*share), bar})
	}
	return rows
}

// explain adds notes on how to interpret the metrics.
func (p *report) explain(b *strings.Builder) {
	if p.Processor > 0 {
		fmt.Fprintf(b, "\nThe server used %s of processor time for each call.\n", round(p.Processor))
	}
	if p.Failed > 0 {
		fmt.Fprintf(b, "\n%d calls failed:\n", p.Failed)
		for _, kind := range slices.SortedFunc(maps.Keys(p.Errors), func(a, b string) int { return p.Errors[b] - p.Errors[a] }) {
			fmt.Fprintf(b, "%9d  %s\n", p.Errors[kind], kind)
		}
	}
	switch {
	case p.Interrupted:
		b.WriteString("\nThe measurement was interrupted.\n")
	case p.ClientSlow:
		fmt.Fprintf(b, "\nThis client could not send %s calls a second, so the latencies include its own delay.\n", number(p.Settings.Rate))
	case !p.KeptUp:
		fmt.Fprintf(b, "\nThe server did not keep up with %s calls a second: it answered %.0f. Calls had to wait\n"+
			"for earlier ones, so the latencies depend on how long this was measured.\n", number(p.Settings.Rate), p.Rate)
	}
}

func number(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

// round converts seconds to a duration with three significant digits.
func round(seconds float64) time.Duration {
	d := time.Duration(seconds * float64(time.Second))
	unit := time.Duration(1)
	for d/unit >= 1000 {
		unit *= 10
	}
	return d.Round(unit)
}
