package learner_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// examples returns the parameters of train with n examples of ten words.
func examples(n int) []byte {
	b := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "")
	b = mpack.AppendArrayHeader(b, n)
	for i := range n {
		text := ""
		for j := range 10 {
			text += fmt.Sprintf("word%d ", (i*j*31+j)%1000)
		}
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), []string{"a", "b"}[i%2])
		d := datum.Datum{Strings: []datum.Pair{{Key: []byte("text"), Value: []byte(text)}}}
		b = d.Append(b)
	}
	return b
}

// BenchmarkState measures what a state directory costs: for calls one after another, for many at
// a time, and for long lists. An operation is a call.
func BenchmarkState(b *testing.B) {
	const (
		classifier = `{"method":"AROW","parameter":{"regularization_weight":1.0},"converter":{
			"string_rules":[{"key":"*","type":"space","sample_weight":"bin","global_weight":"bin"}]}}`
		stat = `{"window_size":128}`
	)
	push := mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), ""), "key"), 1)
	d := datum.Datum{Strings: []datum.Pair{{Key: []byte("text"), Value: []byte("a ticket of some ten words, which waits for days")}}}
	predict := d.Append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), ""))
	for _, kind := range []struct {
		name, typ, config, method string
		params                    []byte
		inFlight                  int
	}{
		{"single", "classifier", classifier, "train", examples(1), 1},
		{"pipelined", "classifier", classifier, "train", examples(1), 100},
		{"bulk", "classifier", classifier, "train", examples(1000), 2},
		{"predict", "classifier", `{"edition":3,"method":"adaptive"}`, "predict", predict, 1},
		{"predictpipelined", "classifier", `{"edition":3,"method":"adaptive"}`, "predict", predict, 100},
		{"short", "stat", stat, "push", push, 1},
		{"shortpipelined", "stat", stat, "push", push, 100},
	} {
		for _, sync := range []durable.Sync{"", durable.Process, durable.Second, durable.Always} {
			b.Run(kind.name+"/"+cmp.Or(string(sync), "none"), func(b *testing.B) {
				state := ""
				if sync != "" {
					state = filepath.Join(b.TempDir(), "state")
				}
				s := serve(b, kind.typ, kind.config, state, begin, func(o *learner.Options) { o.Sync, o.Now = sync, time.Now })
				if kind.method == "predict" {
					if _, err := s.client.Call(b.Context(), "train", examples(100)); err != nil {
						b.Fatal(err)
					}
				}
				calls := make([]*rpc.Pending, kind.inFlight)
				b.ResetTimer()
				for i := range b.N + len(calls) {
					if call := calls[i%len(calls)]; call != nil {
						if _, err := call.Wait(b.Context()); err != nil {
							b.Fatal(err)
						}
					}
					if i < b.N {
						var err error
						if calls[i%len(calls)], err = s.client.Send(kind.method, kind.params); err != nil {
							b.Fatal(err)
						}
					}
				}
			})
		}
	}
}
