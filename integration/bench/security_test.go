package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// BenchmarkTLS measures the processor time that a server and a proxy need for a
// pipelined call, without and with TLS. With it, the connections between the two are
// encrypted, too.
func BenchmarkTLS(b *testing.B) {
	w := workload{name: "mixed15", rule: wholeString, shape: mixed15, perCall: 1, calls: 100000}
	train, classify := w.requests(rand.New(rand.NewPCG(1, 2)))
	for _, requests := range [][][]byte{train, classify} {
		for i, r := range requests { // with the name of the cluster
			at := strings.IndexByte(string(r), 0xa0)
			requests[i] = append(append(append([]byte{}, r[:at]...), "\xa5bench"...), r[at+1:]...)
		}
	}
	for _, encrypted := range []bool{false, true} {
		b.Run(fmt.Sprint("encrypted=", encrypted), func(b *testing.B) {
			dial := func(ctx context.Context, addr string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, "tcp", addr)
			}
			ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(b, 2))
			options := []string{"-b", "127.0.0.1", "-t", "0", "--cluster", ensemble, "-p"}
			if encrypted {
				node := certtest.New(b).Node(b, "node")
				dial = node.Dialer(dial)
				options = append([]string{"--tls", node.Dir()}, options...)
			}
			start := func(program string, more ...string) *harness.Server {
				s := &harness.Server{Addr: porttest.Addr(b), ModelDir: b.TempDir()}
				_, port, _ := strings.Cut(s.Addr, ":")
				s.Program = harness.Launch(b, program, append(append(options[:len(options):len(options)], port), more...)...)
				s.Await(b)
				return s
			}
			node := start("jubaclassifier", "-n", "bench", "-f", harness.WriteFile(b, "config.json", harness.AROWConfig(w.rule)), "-s", "0", "-i", "0", "--coord_dir", filepath.Join(b.TempDir(), "coord"))
			node.Active(b)
			proxy := start("jubaclassifier_proxy", "--coord_slot", "none")
			call := func(to *harness.Server, requests [][]byte) {
				conn, err := dial(b.Context(), to.Addr)
				if err == nil {
					err = sendAhead(conn, requests)
				}
				if err != nil {
					b.Fatal(err)
				}
				conn.Close()
			}
			call(node, train)
			calls := 0
			used := make(map[string]float64) // µs
			for b.Loop() {
				for name, s := range map[string]*harness.Server{"server": node, "proxy": proxy} {
					before := harness.CPU(b, s.Process.Pid)
					call(s, classify)
					used[name] += float64(harness.CPU(b, s.Process.Pid).Since(before).Total().Microseconds())
				}
				calls += len(classify)
			}
			for name, sum := range used {
				b.ReportMetric(sum/float64(calls), "µs-cpu/"+name)
			}
			b.ReportMetric(0, "ns/op") // is the client's
			proxy.Stop(b)
			node.Stop(b)
		})
	}
}
