package mix

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"runtime"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engines/classifier"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// BenchmarkSteps measures the steps of a MIX of ten classifiers that have each learned some
// texts of 20 Newsgroups since the last one: the sizes, and the processor times of a server.
//
//	go test -run '^$' -bench 'Steps|Network' -benchtime 1x ./learner/cluster/mix
func BenchmarkSteps(b *testing.B) {
	const config = `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": {
		"string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]}}`
	const servers = 10
	calls := newsgroups(b)
	known, fresh := calls[:5000], calls[5000:]
	for _, texts := range []int{1, 10, 100, 1000} {
		b.Run(fmt.Sprint("texts=", texts), func(b *testing.B) {
			var sum steps
			for b.Loop() {
				models := make([][]engine.Mixable, servers)
				train := make([]func([]byte) ([]byte, error), servers)
				for i := range models {
					env := goldentest.Env(true)
					env.CompatibilityMode = false
					e := goldentest.Build(b, classifier.New, config, env)
					models[i], train[i] = e.Mixables(), goldentest.Direct(e, "train")
				}
				learn := func(calls [][]byte) {
					for i, args := range calls {
						if _, err := train[i%servers](args); err != nil {
							b.Fatal(err)
						}
					}
				}
				learn(known)
				new(steps).mix(b, models)
				learn(fresh[:servers*texts])
				runtime.GC() // or it could run during any step
				sum.mix(b, models)
			}
			b.ReportMetric(0, "ns/op")
			for unit, x := range map[string]float64{
				"diff-KB": sum.diffs / servers / 1e3, "make-ms": sum.makes / servers, "fold-ms": sum.folds / servers,
				"result-KB": sum.results / 1e3, "original-result-KB": sum.originals / 1e3, "encode-ms": sum.encodes, "apply-ms": sum.applies / servers,
			} {
				b.ReportMetric(x/float64(b.N), unit)
			}
		})
	}
}

// steps are sums over all servers and several MIXes: bytes, and milliseconds of processor time.
type steps struct {
	diffs, results, originals      float64 // originals: of the results in the original's format
	makes, folds, encodes, applies float64
}

// mix makes a MIX as linear does, but without a network.
func (s *steps) mix(b *testing.B, models [][]engine.Mixable) {
	m := newDiffCompressor(nil)
	all := newDiffAccumulator(models[0])
	for _, model := range models {
		var sent []byte
		s.makes += used(func() { sent = m.compress(appendDiffs(model, nil, true)) })
		s.diffs += float64(len(sent))
		s.folds += used(func() {
			received, err := decompress(sent)
			if err == nil {
				err = finite.Scan("classifier", received)
			}
			if err == nil {
				_, err = all.addServerDiff(received)
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
	var result []byte
	s.encodes += used(func() { result = newEncodedResult(m, all, nil, true, false).compact })
	s.results += float64(len(result))
	s.originals += float64(newEncodedResult(m, all, nil, false, true).originalSize)
	for _, model := range models {
		s.applies += used(func() {
			received, err := decompress(result)
			if err != nil {
				b.Fatal(err)
			}
			parts, err := splitMsgpackArray(received, len(model), errDiffShape)
			if err != nil {
				b.Fatal(err)
			}
			if ok, _, err := applyDiffs(model, parts); !ok || err != nil {
				b.Fatal(ok, err)
			}
		})
	}
}

// BenchmarkNetwork measures the processor time that both ends together need for an encrypted
// connection, and for each byte.
func BenchmarkNetwork(b *testing.B) {
	certs := certtest.New(b).Node(b, "node")
	policy := &access.Policy{Settings: access.Settings{Certs: certs}, Role: func(string) role.Role { return role.Node }}
	server := rpc.NewServer(rpc.Options{Access: policy})
	t := newChunkedTransfers()
	defer t.close()
	t.registerChunkedMethods(server, map[string]*chunkedMethod{"take": {do: func([]byte, func()) (payload, error) { return payload{}, nil }}})
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	serving.Go(func() { server.Serve(l) })
	defer server.Close()
	for name, size := range map[string]int{"connect": 0, "64MiB": 64 << 20} {
		b.Run(name, func(b *testing.B) {
			argument := make([]byte, size)
			took := used(func() {
				for b.Loop() {
					pool := rpc.NewPool(rpc.PoolOptions{Client: rpc.ClientOptions{TLS: certs.Client}})
					if _, err := t.call(b.Context(), pool, l.Addr().String(), "take", argument, nil); err != nil {
						b.Fatal(err)
					}
					pool.Close()
				}
			})
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(took/float64(b.N), "cpu-ms")
		})
	}
}

// used returns the processor time in milliseconds that do takes.
func used(do func()) float64 {
	before := procinfo.CPU()
	do()
	return 1e3 * (procinfo.CPU() - before).Seconds()
}

// newsgroups returns the arguments of train for each text of 20 Newsgroups, in random order.
func newsgroups(b *testing.B) (calls [][]byte) {
	f, err := os.Open(need.Data(b, "20news-bydate.tar.gz"))
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		b.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			b.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			b.Fatal(err)
		}
		label := path.Base(path.Dir(h.Name))
		if len(text) == 0 || path.Dir(path.Dir(h.Name)) == "." {
			continue
		}
		var d datum.Datum
		d.AddString("message", string(text))
		args := mpack.AppendArrayHeader(nil, 1) // one argument: a list of one pair
		args = mpack.AppendArrayHeader(mpack.AppendArrayHeader(args, 1), 2)
		calls = append(calls, d.Append(mpack.AppendRaw(args, label)))
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(calls), func(i, j int) { calls[i], calls[j] = calls[j], calls[i] })
	return calls
}
