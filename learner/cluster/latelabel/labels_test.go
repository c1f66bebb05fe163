package latelabel

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// With a default label, the model learns each prediction once, when it expires. A discarded one is never learned.
func TestPredictionsAreLearnedWhenTheyExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, storeWithDefault())
		stop := n.Start()
		unused := attemptid.New()
		n.store.AddAttempt(unused, []byte("discarded"), nil)
		labeled := n.predict("a")
		n.predict("b")
		n.predict("c")

		n.must(n.call(n.label, "m", labeled, "yes"))
		_, err := n.HandleDiscard(t.Context(), &rpc.Request{Params: attemptid.Params("m", []attemptid.ID{unused})}, nil)
		n.must(err)
		time.Sleep(timeout / 2)
		stop()
		n.expectEvents()

		stop = n.Start()
		time.Sleep(2 * timeout)
		stop()
		n.expectEvents("a=yes", "b=no", "c=no", "commit")
	})
}

// A client's label has been acknowledged, so its prediction stays until the journal has the lesson.
func TestLabelIsCommittedBeforeItIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, storeWithDefault())
		id := n.predict("a")
		n.must(n.call(n.label, "m", id, "yes"))
		keptAtCommit := false
		n.commit = func() { keptAtCommit = n.has(id) }

		time.Sleep(2 * timeout)
		n.learnExpired(t.Context())

		n.expectEvents("a=yes", "commit")
		if !keptAtCommit || n.has(id) {
			t.Errorf("the prediction is kept at the commit: %t, and afterward: %t", keptAtCommit, n.has(id))
		}
	})
}

// An expired prediction waits while the server cannot learn. It is dropped only if the model will never accept it.
func TestExpiredPredictionThatIsNotLearned(t *testing.T) {
	refuse := func(err error) func(*node, func()) { return func(n *node, _ func()) { n.refusal = err } }
	for name, test := range map[string]struct {
		prepare func(n *node, cancel func())
		kept    bool
	}{
		"the disk is full":      {refuse(outcome.NotLearning), true},
		"the model is full":     {refuse(outcome.TableFull), true},
		"the server is leaving": {func(n *node, _ func()) { n.server.Life.End(lifecycle.Leaving) }, true},
		"the server stops":      {func(_ *node, cancel func()) { cancel() }, true},
		"the model was cleared": {refuse(waiting.ErrUnknown), false},
		"the datum is invalid":  {refuse(errors.New("feature vector is too large")), false},
	} {
		simulate(t, name, func(t *testing.T) {
			n := newNode(t, storeWithDefault())
			id := n.predict("a")
			time.Sleep(2 * timeout)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			test.prepare(n, cancel)

			n.learnExpired(ctx)
			if kept := n.has(id); kept != test.kept {
				t.Errorf("the prediction is kept: %t", kept)
			}
		})
	}
}

// A server without goroutines of its own learns what has expired before it executes a call.
func TestLearnBeforeCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, storeWithDefault())
		query := n.LearnBeforeCalls(nil, func(context.Context, *rpc.Request, []byte) ([]byte, error) {
			n.events = append(n.events, "query")
			return nil, nil
		})
		n.predict("a")
		time.Sleep(2 * timeout)

		n.must(n.call(query))
		n.expectEvents("a=no", "commit", "query")
	})
}

// Without a default label, a label is learned at once, and an expired prediction is not learned at all.
func TestLabelWithoutADefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, newStore())
		n.predict("unlabeled")
		n.must(n.call(n.label, "m", n.predict("a"), "yes"))

		stop := n.Start()
		time.Sleep(2 * timeout)
		stop()
		n.expectEvents("a=yes")
	})
}

// A call without a valid label or list of attempts is refused, and a prediction takes only one label.
func TestInvalidCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, storeWithDefault())
		id := n.predict("a")

		if n.call(n.label, "m", id) == nil {
			t.Error("a call without a label is accepted")
		}
		if err := n.call(n.HandleDiscard, "m", "text"); !errors.Is(err, mpack.ErrType) {
			t.Errorf("for a text instead of attempts: %v", err)
		}

		n.must(n.call(n.label, "m", id, "yes"))
		if err := n.call(n.label, "m", id, "no"); !errors.Is(err, waiting.ErrUnknown) {
			t.Errorf("for a second label: %v", err)
		}
	})
}

// A server whose engine makes no predictions that wait passes all calls on, and inherits nothing.
func TestEngineWithoutPredictions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, nil)
		n.join()
		n.refusal = errors.New("the engine has received the call")
		n.must(n.Open(t.Context(), t.TempDir(), true))
		stop := n.Start()
		time.Sleep(timeout)
		stop()

		_, discarded := n.HandleDiscard(t.Context(), &rpc.Request{Params: attemptid.Params("m", []attemptid.ID{1})}, nil)
		for name, test := range map[string]struct{ got, want error }{
			"label":    {n.call(n.LearnBeforeCalls(nil, n.label)), n.refusal},
			"clear":    {n.Preserve(func() error { return n.refusal }), n.refusal},
			"discard":  {discarded, nil},
			"handover": {n.call(n.HandleHandOver, "m", "heir"), nil},
			"inherit":  {n.call(n.HandleInherit, "m", ""), errNoHeir},
		} {
			if !errors.Is(test.got, test.want) {
				t.Errorf("%s returns %v, want %v", name, test.got, test.want)
			}
		}
	})
}

func TestPredictionsDoNotAgeWhileTheServerIsNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, storeWithDefault())
		var ready atomic.Bool
		n.server.Ready = ready.Load
		stop := n.Start()
		id := n.predict("a")
		time.Sleep(2 * timeout)

		ready.Store(true)
		time.Sleep(timeout / 2)
		n.must(n.call(n.label, "m", id, "yes"))
		time.Sleep(timeout)
		stop()
		n.expectEvents("a=yes", "commit")
	})
}
