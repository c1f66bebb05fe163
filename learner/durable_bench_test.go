package learner_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/datum"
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
// a time, and for long lists. An operation is a call. With Always, it also reports how many calls share a sync.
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
		inFlight, clients         int
	}{
		{"single", "classifier", classifier, "train", examples(1), 1, 1},
		{"pipelined", "classifier", classifier, "train", examples(1), 256, 1},
		{"clients", "classifier", classifier, "train", examples(1), 1, 64},
		{"bulk", "classifier", classifier, "train", examples(1000), 2, 1},
		{"predict", "classifier", `{"edition":3,"method":"adaptive"}`, "predict", predict, 1, 1},
		{"predictpipelined", "classifier", `{"edition":3,"method":"adaptive"}`, "predict", predict, 100, 1},
		{"short", "stat", stat, "push", push, 1, 1},
		{"shortpipelined", "stat", stat, "push", push, 100, 1},
	} {
		for _, level := range []durable.Sync{"", durable.Process, durable.Second, durable.Always} {
			b.Run(kind.name+"/"+cmp.Or(string(level), "none"), func(b *testing.B) {
				state := ""
				if level != "" {
					state = filepath.Join(b.TempDir(), "state")
				}
				s := serve(b, kind.typ, kind.config, state, begin, func(o *learner.Options) { o.Sync, o.Now = level, time.Now })
				if kind.method == "predict" {
					if _, err := s.client.Call(b.Context(), "train", examples(100)); err != nil {
						b.Fatal(err)
					}
				}
				before := s.journalSyncs(b)
				b.ResetTimer()

				var clients sync.WaitGroup
				for i := range kind.clients {
					calls := (b.N + i) / kind.clients
					clients.Go(func() { s.pipeline(b, kind.method, kind.params, calls, kind.inFlight) })
				}
				clients.Wait()
				if syncs := s.journalSyncs(b) - before; level == durable.Always && syncs > 0 {
					b.ReportMetric(float64(b.N)/float64(syncs), "calls/sync")
				}
			})
		}
	}
}

// pipeline makes n calls on a new connection, and keeps inFlight of them unanswered.
func (s *server) pipeline(t testing.TB, method string, params []byte, n, inFlight int) {
	client, err := rpc.Dial(t.Context(), s.client.Addr(), time.Minute)
	if err != nil {
		t.Error(err)
		return
	}
	defer client.Close()

	calls := make([]*rpc.Pending, inFlight)
	for i := range n + inFlight {
		call := &calls[i%inFlight]
		if *call != nil {
			_, err = (*call).Wait(t.Context())
		}
		if i < n && err == nil {
			*call, err = client.Send(method, params)
		}
		if err != nil {
			t.Error(err)
			return
		}
	}
}

// journalSyncs returns how often the server has synced its journal. That is 0 without a state directory.
func (s *server) journalSyncs(t testing.TB) (syncs int) {
	t.Helper()
	result, err := s.client.CallArgs(t.Context(), "get_status", "")
	if err != nil {
		t.Fatal(err)
	}

	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	d.Map()
	d.Skip() // the server's name
	for range d.Map() {
		if key, value := d.Raw(), d.Raw(); string(key) == "journal_syncs" {
			syncs, _ = strconv.Atoi(string(value))
		}
	}
	return syncs
}
