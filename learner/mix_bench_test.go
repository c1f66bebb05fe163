package learner

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// BenchmarkMix measures a MIX of classifiers that have learned 2,000 texts since the last
// one, divided among them. The time includes all servers, which share this machine's
// processors. To compare two versions, use the same number of rounds:
//
//	go test -run '^$' -bench Mix -benchtime 10x ./learner
func BenchmarkMix(b *testing.B) {
	for _, servers := range []int{2, 4, 8, 16, 32} {
		b.Run(fmt.Sprint("servers=", servers), func(b *testing.B) {
			service := newService(b, `{"method": "AROW", "parameter": {"regularization_weight": 1.0}, "converter": {
				"string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "bin"}]}}`)
			peers := make([]*running, servers)
			for i := range peers {
				peers[i] = startMember(b, service)
			}
			texts := newTexts()
			learn := func() {
				for _, m := range peers {
					if _, err := m.client.Call(b.Context(), "train", texts.examples(2000/servers)); err != nil {
						b.Fatal(err)
					}
				}
			}
			learn()
			peers[0].mix(b) // the first one, in which all words are new

			var bytes uint64
			var cpu time.Duration
			for b.Loop() {
				b.StopTimer()
				learn()
				bytes -= transferred(peers)
				cpu -= procinfo.CPU()
				b.StartTimer()
				peers[0].mix(b)
				b.StopTimer()
				cpu += procinfo.CPU()
				bytes += transferred(peers)
				b.StartTimer()
			}
			perMix := float64(bytes) / float64(b.N) / 1e3
			b.ReportMetric(perMix, "KB/mix")
			b.ReportMetric(perMix/float64(servers), "KB/server")
			b.ReportMetric(float64(cpu.Microseconds())/1e3/float64(b.N), "cpu-ms/mix")
		})
	}
}

// transferred returns how many bytes servers have received and sent.
func transferred(peers []*running) (bytes uint64) {
	for _, m := range peers {
		s := m.rpcServer.Stats()
		bytes += s.Received + s.Sent
	}
	return bytes
}

// texts generates texts in which few words are frequent, as in a language. Their labels are
// random, so the model does not get better, and changes equally in every round.
type texts struct {
	random *rand.Rand
	words  *rand.Zipf
}

func newTexts() *texts {
	random := rand.New(rand.NewPCG(1, 2))
	return &texts{random, rand.NewZipf(random, 1.1, 4, 50000)}
}

// examples returns the arguments of train with n texts of 60 words.
func (x *texts) examples(n int) []byte {
	b := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "test")
	b = mpack.AppendArrayHeader(b, n)
	for range n {
		var text []byte
		for range 60 {
			text = fmt.Appendf(text, "word%d ", x.words.Uint64())
		}
		var d datum.Datum
		d.AddString("text", string(text))
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), fmt.Sprint("label", x.random.IntN(20)))
		b = d.Append(b)
	}
	return b
}
