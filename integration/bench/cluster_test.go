package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

// BenchmarkCluster measures how many texts clusters of several sizes learn and classify, and the
// latencies of classify at a quarter of its rate. Every server and proxy may use only a tenth of a
// processor, so that they are the bottleneck, and not the machine that they share.
func BenchmarkCluster(b *testing.B) {
	g := &harness.Group{Name: "test", Location: []string{"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(b, 2))}}
	g.Start(b, "jubastat_proxy", porttest.Addr(b), "--coord_dir", b.TempDir()) // hosts the coordination
	g.Location = append(g.Location, "--coord_slot", "none")
	var proxies []string
	for range 4 {
		proxies = append(proxies, startLimited(b, g, "jubaclassifier_proxy").Addr)
	}
	config := harness.WriteFile(b, "config.json", harness.AROWConfig(`"type": "space", "sample_weight": "bin", "global_weight": "bin"`))
	for range 8 {
		g.Servers = append(g.Servers, startLimited(b, g, "jubaclassifier", "-n", g.Name, "-d", b.TempDir(), "-f", config, "--state", "none"))
	}
	for _, s := range g.Servers {
		s.Active(b)
	}
	for _, servers := range []int{8, 4, 2, 1} {
		for _, s := range g.Servers[servers:] {
			s.Stop(b)
		}
		g.Servers = g.Servers[:servers]
		for n := 1; n <= min(servers, len(proxies)); n *= 2 {
			b.Run(fmt.Sprintf("servers=%d/proxies=%d", servers, n), func(b *testing.B) {
				for b.Loop() {
					if _, err := harness.CallOnce(b.Context(), proxies[0], "clear", g.Name); err != nil {
						b.Fatal(err)
					}
					train := makeCalls(b, proxies[:n], g.Name, "train", 0)
					mix(b, g.Servers[0].Addr)
					classify := makeCalls(b, proxies[:n], g.Name, "classify", 0)
					calm := makeCalls(b, proxies[:n], g.Name, "classify", classify.Rate/4)
					b.ReportMetric(train.Rate, "train/s")
					b.ReportMetric(classify.Rate, "classify/s")
					b.ReportMetric(1e3*calm.P50, "p50-ms")
					b.ReportMetric(1e3*calm.P99, "p99-ms")
				}
				b.ReportMetric(0, "ns/op") // the duration of these runs says nothing
			})
		}
	}
}

// mix waits until servers have shared what they learned.
func mix(b *testing.B, server string) {
	b.Helper()
	c, err := rpc.Dial(b.Context(), server, time.Minute)
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	if result, err := c.CallArgs(b.Context(), "do_mix"); err != nil || string(result) != "\xc3" {
		b.Fatalf("do_mix returned %x, %v", result, err)
	}
}

// startLimited starts a process of the group that may use a tenth of a processor: 10 of every 100 ms.
func startLimited(b *testing.B, g *harness.Group, program string, options ...string) *harness.Server {
	b.Helper()
	dir, settings := "/sys/fs/cgroup/cpu", [][2]string{{"cpu.cfs_period_us", "100000"}, {"cpu.cfs_quota_us", "10000"}}
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		dir, settings = "/sys/fs/cgroup", [][2]string{{"cpu.max", "10000 100000"}}
	}
	addr := porttest.Addr(b)
	dir = filepath.Join(dir, "jubatus-"+addr)
	if err := os.Mkdir(dir, 0o755); err != nil {
		b.Skipf("processor time cannot be limited: %v", err)
	}
	b.Cleanup(func() {
		if err := os.Remove(dir); err != nil {
			b.Error(err)
		}
	})
	s := g.Start(b, program, addr, options...)
	for _, x := range append(settings, [2]string{"cgroup.procs", strconv.Itoa(s.Process.Pid)}) {
		if err := os.WriteFile(filepath.Join(dir, x[0]), []byte(x[1]), 0o644); err != nil {
			b.Skipf("processor time cannot be limited: %v", err)
		}
	}
	return s
}

// figures are a part of the report of "jubatus bench". Times are in seconds.
type figures struct {
	Failed int     `json:"failed"`
	Rate   float64 `json:"calls_per_second"`
	P50    float64 `json:"p50"`
	P99    float64 `json:"p99"`
}

// makeCalls runs "jubatus bench" with each of several proxies at the same time. The calls have a rate,
// or with 0 as many are made as the cluster answers. makeCalls returns the sum of the calls, and the
// latencies of the slowest proxy.
func makeCalls(b *testing.B, proxies []string, name, method string, rate float64) (all figures) {
	b.Helper()
	options := []string{"bench", "--format", "json", "--method", method, "--write", "--words", "300", "--numbers", "0",
		"--duration", "3s", "--warmup", "500ms", "--connections", strconv.Itoa(256 / len(proxies))}
	if rate > 0 {
		options = append(options, "--rate", fmt.Sprint(rate/float64(len(proxies))))
	}
	type result struct {
		figures
		err error
	}
	results := make(chan result)
	for _, proxy := range proxies {
		cmd := exec.CommandContext(b.Context(), harness.Binary(b), append(options[:len(options):len(options)], proxy, name)...)
		go func() {
			var r result
			out, err := cmd.Output()
			r.err = err
			if err == nil {
				r.err = json.Unmarshal(out, &r.figures)
			}
			results <- r
		}()
	}
	for range proxies {
		r := <-results
		if r.err != nil || r.Failed > 0 {
			b.Errorf("%s: %d calls failed, %v", method, r.Failed, r.err)
		}
		all = figures{all.Failed + r.Failed, all.Rate + r.Rate, max(all.P50, r.P50), max(all.P99, r.P99)}
	}
	return all
}
