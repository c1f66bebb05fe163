package proxy

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/paired"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// onTrial is like onRing for a name with two classifiers. Server 0 is the cluster c, and server 1 the cluster c@2.
func onTrial(t *testing.T, name string, pair wanted.Pair, test func(*testRing)) {
	onRing(t, name, "classifier", 0, func(x *testRing) {
		x.activate(0)
		x.view.set(x.typ, "c@2", x.servers[1].id)
		pair.Type = x.typ
		pair.Name = "c"
		x.p.pairs.Set([]wanted.Pair{pair})
		test(x)
	})
}

// expectCopies compares what the proxy has counted for the cluster c@2.
func (x *testRing) expectCopies(want paired.Calls) {
	x.Helper()
	var got paired.Calls
	if t := x.p.comparisons.find("T"); t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		got = t.tally.Calls[1]
	}

	got.Refusal = ""
	if got != want {
		x.Errorf("the copies are %+v, want %+v", got, want)
	}
}

// A challenger gets each update and clear that the current model has executed, at most once, and the proxy counts those that it misses.
func TestChallengerGetsCopies(t *testing.T) {
	running := wanted.Pair{Current: "c", Challenger: "c@2", Trial: "T"}
	promoted := wanted.Pair{Current: "c@2", Challenger: "c", Trial: "T"}
	rejection := errors.New("invalid datum")

	for name, test := range map[string]struct {
		pair    wanted.Pair
		method  string
		failing string // the event that fails once
		failure error

		events string
		copies paired.Calls
	}{
		"an update":                 {pair: running, method: "train", events: "train0 train1", copies: paired.Calls{Copied: 1}},
		"a clear":                   {pair: running, method: "clear", events: "clear0 clear1", copies: paired.Calls{Copied: 1}},
		"a prediction":              {pair: running, method: "predict", events: "predict0 predict1"},
		"a query":                   {pair: running, method: "classify", events: "classify0"},
		"a load":                    {pair: running, method: "load", events: "load0"},
		"before the trial":          {pair: wanted.Pair{Current: "c", Challenger: "c@2"}, method: "train", events: "train0"},
		"after a promotion":         {pair: promoted, method: "train", events: "train0 train1"},
		"a query after a promotion": {pair: promoted, method: "classify", events: "classify1"},
		"a rejected update":         {pair: running, method: "train", failing: "train0", failure: rejection},
		"an update for no datum":    {pair: running, method: "train", failing: "train0", failure: outcome.NoPrediction},
		"a rejected copy":           {pair: running, method: "train", failing: "train1", failure: rejection, events: "train0", copies: paired.Calls{Missed: 1, Refused: 1}},
		"a copy that is in doubt":   {pair: running, method: "train", failing: "train1", failure: errLost, events: "train0 train1", copies: paired.Calls{Missed: 1}},
		"a starting challenger":     {pair: running, method: "train", failing: "train1", failure: outcome.NotReady, events: "train0", copies: paired.Calls{Missed: 1}},
	} {
		onTrial(t, name, test.pair, func(x *testRing) {
			x.fail(test.failing, 1, test.failure)
			_, err := x.call(test.method)
			if fails := test.failing == "train0"; (err != nil) != fails {
				x.Errorf("got %v", err)
			}

			x.expect(test.events)
			x.expectCopies(test.copies)
		})
	}
}

// A copy waits while its challenger restarts, but not beyond the timeout of a call.
func TestCopyWaitsForItsChallenger(t *testing.T) {
	running := wanted.Pair{Current: "c", Challenger: "c@2", Trial: "T"}
	onTrial(t, "it returns in time", running, func(x *testRing) {
		x.kill(1)
		x.expectCall("train", succeeds, "train0")

		x.servers[1].restart(x.typ)
		x.expect("train1")
		x.expectCopies(paired.Calls{Copied: 1})
	})

	onTrial(t, "it returns too late", running, func(x *testRing) {
		x.view.set(x.typ, "c@2")
		x.expectCall("train", succeeds, "train0")

		time.Sleep(callLimit)
		x.view.set(x.typ, "c@2", x.servers[1].id)
		x.expect("")
		x.expectCopies(paired.Calls{Missed: 1})
	})
}

// A label goes first to the model that has issued its id, and to the other one only if the first lacks the datum.
func TestLabelDuringATrial(t *testing.T) {
	for name, test := range map[string]struct {
		issuer       int
		first, other error // the results of the issuer, and of the other model
		want         *outcome.Kind
		events       string
	}{
		"of the current model":      {issuer: 0, events: "label0"},
		"from before a promotion":   {issuer: 1, events: "label1"},
		"it was handed over":        {first: outcome.NoPrediction, events: "label1"},
		"no model has it":           {first: outcome.NoPrediction, other: outcome.NoPrediction, want: outcome.NoPrediction},
		"the issuer is starting":    {first: outcome.Restoring, want: outcome.Restoring},
		"the other one is starting": {first: outcome.NoPrediction, other: outcome.Restoring, want: outcome.NoPrediction},
	} {
		onTrial(t, name, wanted.Pair{Current: "c", Challenger: "c@2", Trial: "T"}, func(x *testRing) {
			x.fail(fmt.Sprint("label", test.issuer), always, test.first)
			x.fail(fmt.Sprint("label", 1-test.issuer), always, test.other)
			for i := range 2 {
				x.publish(x.first.Forget(x.member(1-i)).Forget(x.member(2)), i)
			}

			id := wire.Issuer{Address: x.servers[test.issuer].id.String(), Member: x.member(test.issuer)}.ID(issuedKey)
			_, err := x.client.CallArgs(x.Context(), "label", "c", id, "spam")
			if !hasKind(err, test.want) {
				x.Errorf("got %v, want %v", err, test.want)
			}
			x.expect(test.events)
		})
	}
}

// A challenger learns the datum of a label, and each model gets calls under the name of its own cluster.
func TestLabelIsCopiedAsTraining(t *testing.T) {
	const datum = "\xa5datum"
	onTrial(t, "after a promotion", wanted.Pair{Current: "c@2", Challenger: "c", Trial: "T"}, func(x *testRing) {
		x.servers[1].does(func(_ string, params []byte) ([]byte, error) {
			if !strings.HasPrefix(string(params[1:]), "\xa3c@2") {
				return nil, outcome.Misrouted
			}
			if _, _, reports := trial.Cut(params, 2); reports {
				return append(trial.Report{Datum: []byte(datum)}.Begin(nil), 0xc3), nil
			}
			return []byte{0xc3}, nil
		})
		var copied atomic.Value
		x.servers[0].does(func(method string, params []byte) ([]byte, error) {
			copied.Store(method + " " + string(params[1:]))
			return []byte{0xc3}, nil
		})

		id := wire.Issuer{Address: x.servers[1].id.String()}.ID(issuedKey)
		if got, err := x.client.CallArgs(x.Context(), "label", "c", id, "spam"); string(got) != "\xc3" {
			x.Errorf("the label returns % x, %v", got, err)
		}
		x.expectCall("classify", succeeds, "")

		const want = "train \xa1c\x91\x92\xa4spam" + datum
		if got, _ := copied.Load().(string); !strings.HasPrefix(got, want) {
			x.Errorf("the copy is %q, want it to begin with %q", got, want)
		}
	})
}

// A proxy that shuts down sends its pending copies first, also if their trial has just been stopped.
func TestShutdownSendsPendingCopies(t *testing.T) {
	onTrial(t, "a restarting challenger", wanted.Pair{Current: "c", Challenger: "c@2", Trial: "T"}, func(x *testRing) {
		x.view.set(x.typ, "c@2")
		x.expectCall("train", succeeds, "train0")
		x.p.pairs.Set(nil)
		x.p.comparisons.pruneEnded()

		time.AfterFunc(time.Second, func() { x.view.set(x.typ, "c@2", x.servers[1].id) })
		x.p.Shutdown(x.Context())
		x.expectCopies(paired.Calls{Copied: 1})

		x.p.comparisons.pruneEnded()
		if x.p.comparisons.find("T") != nil {
			x.Error("the stopped trial outlasts its copies")
		}
	})
}

// A mirror reserves half of its memory for updates, and counts those as missed that do not fit.
func TestMirrorPrefersUpdates(t *testing.T) {
	update := forwardedMethod{Method: &service.Method{Role: service.Write}}
	prediction := forwardedMethod{Method: &service.Method{Role: service.Read}}
	c := &modelComparison{p: &Proxy{log: slog.New(slog.DiscardHandler)}}
	m := &trafficMirror{comparison: c, maxBytes: 100, queue: make(chan *mirroredCallCopy, 10)}

	for i, step := range []struct {
		method         forwardedMethod
		size           int
		queued, missed int // in total
	}{{prediction, 60, 1, 0}, {prediction, 10, 1, 0}, {update, 40, 2, 0}, {update, 1, 2, 1}} {
		m.enqueue(&mirroredCallCopy{m: step.method, params: make([]byte, step.size)})
		if missed := int(c.tally.Calls[0].Missed); len(m.queue) != step.queued || missed != step.missed {
			t.Errorf("after copy %d, %d are queued and %d missed", i, len(m.queue), missed)
		}
	}

	empty := &trafficMirror{comparison: c, maxBytes: 100, queue: make(chan *mirroredCallCopy, 10)}
	empty.enqueue(&mirroredCallCopy{m: update})
	empty.enqueue(&mirroredCallCopy{m: update, params: make([]byte, 1000)})
	if len(empty.queue) != 1 || (<-empty.queue).params == nil {
		t.Error("an empty queue must accept a copy of any size, but none without params")
	}
}

// Calls with the same key go to the same healthy server in any order of the servers, so that it recognizes their repetition.
func TestKeyChoosesOneServer(t *testing.T) {
	servers := []*backend{{addr: "10.0.0.1:1"}, {addr: "10.0.0.2:1"}, {addr: "10.0.0.3:1"}}
	reversed := []*backend{servers[2], servers[1], servers[0]}
	for n := range 30 {
		key := fmt.Append(nil, n)
		chosen := chooseByKeyOrRandom(key, servers)
		if other := chooseByKeyOrRandom(key, reversed); other != chosen {
			t.Fatalf("the key %s goes to %s and to %s", key, chosen.addr, other.addr)
		}

		chosen.withdrawn.Store(true)
		if chooseByKeyOrRandom(key, servers) == chosen {
			t.Fatalf("the key %s goes to a server that has withdrawn", key)
		}
		chosen.withdrawn.Store(false)
	}
}
