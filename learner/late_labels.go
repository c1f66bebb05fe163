package learner

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/attemptid"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/base/waiting"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the node's part in default labels: it turns the method label into a mark, and learns the predictions that
// have expired. See waiting.Default.

// methodLearnExpired is the engine's method label, which the node calls on itself.
const methodLearnExpired = "learn_expired"

// expiryPeriod is how often a node looks for predictions that have expired.
const expiryPeriod = 250 * time.Millisecond

// lateLabels is the state for that.
type lateLabels struct {
	learn    rpc.Handler // of methodLearnExpired
	running  sync.Mutex  // held by learnExpired
	warned   bool        // whether one-sided labels have been reported; only for watchLateLabels
	refusals rate.Sometimes
}

// registerLateLabels registers methodLearnExpired and attemptid.Discard if the service has the method label.
func (n *Node) registerLateLabels() {
	if m, ok := n.service.Method("label"); ok {
		n.late.refusals.Interval = time.Minute
		n.server.HandleUnbounded(methodLearnExpired, n.admitting(m, &n.late.learn))

		discard := rpc.Handler(n.discardPredictions)
		n.server.HandleUnbounded(attemptid.Discard.Name, n.admitting(&attemptid.Discard, &discard))
	}
}

// discardPredictions handles attemptid.Discard.
func (n *Node) discardPredictions(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	attempts, err := attemptid.ReadParams(req.Params)
	if err != nil {
		return nil, err
	}
	if store := n.can.Waiting; store != nil {
		store.Discard(attempts)
	}
	return mpack.AppendNil(out), nil
}

// lateLabels is the layer for the method label. With a default label, that method only marks its prediction.
func (n *Node) lateLabels(m *service.Method, learn rpc.Handler) rpc.Handler {
	n.late.learn = learn
	store := n.can.Waiting
	if store == nil {
		return learn
	}

	if store.HasDefault() {
		unlocked := *m
		unlocked.Lock, unlocked.Counts = service.None, false
		return n.handler(&unlocked, func(c *engine.Call) error {
			id, label, err := readLabel(c.Args)
			if err == nil {
				c.Out, err = store.Mark(c.Out, id, label)
			}
			return err
		})
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		out, err := learn(ctx, req, out)
		if err == nil {
			_, label, _ := readLabel(arguments(req)) // the engine has accepted them
			store.Note(label)
		}
		return out, err
	}
}

// readLabel returns the arguments of the method label. The second one stays encoded.
func readLabel(args mpack.Reader) (id string, label []byte, err error) {
	d := mpack.Decode(&args)
	id = d.String()
	label = mpack.Read(d, (*mpack.Reader).Object)
	return id, label, d.Err()
}

// watchLateLabels starts to call learnExpired periodically, while predictions wait.
func (n *Node) watchLateLabels() (stop func()) {
	if n.late.learn == nil || n.can.Waiting == nil {
		return func() {}
	}
	return wait.Go(context.Background(), func(ctx context.Context) {
		for wait.Sleep(ctx, expiryPeriod) {
			n.learnExpired(ctx)
			n.warnOfOneSided()
			n.can.Waiting.AwaitExpiring(ctx)
		}
		n.warnOfOneSided()
	})
}

// learnLateLabelsInCalls is the layer that begins each call with learnExpired, for a node without goroutines of its own.
func (n *Node) learnLateLabelsInCalls(_ *service.Method, next rpc.Handler) rpc.Handler {
	if n.can.Waiting == nil || !n.can.Waiting.HasDefault() {
		return next
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		n.learnExpired(ctx)
		return next(ctx, req, out)
	}
}

// learnExpired learns the predictions that are due, for as long as the node accepts updates.
func (n *Node) learnExpired(ctx context.Context) {
	n.late.running.Lock()
	defer n.late.running.Unlock()
	store := n.can.Waiting
	unsaved := false
	for ctx.Err() == nil && n.life.State().Phase == lifecycle.Serving {
		lesson, due := store.Due()
		if due && lesson.Discarded() {
			store.Finish(lesson)
			continue
		}
		if !due || !n.learnLesson(ctx, lesson) {
			break
		}
		// A client's label is acknowledged, so the journal must have it before the store drops it.
		unsaved = !lesson.Marked
		if lesson.Marked {
			_ = n.commit() // the model has learned it in any case, and refuses further ones
		}
		store.Finish(lesson)
	}
	if unsaved {
		_ = n.commit() // as above
	}
}

// warnOfOneSided logs once that clients report only one label.
func (n *Node) warnOfOneSided() {
	if warning := n.can.Waiting.OneSided(); warning != "" && !n.late.warned {
		n.late.warned = true
		n.log.Warn(warning)
	}
}

// learnLesson reports whether the model has learned a prediction or will never accept it.
func (n *Node) learnLesson(ctx context.Context, l waiting.Lesson) (done bool) {
	params := mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), n.opts.Name), l.ID)
	_, err := n.server.Call(ctx, methodLearnExpired, append(params, l.Label...))
	if err == nil || outcome.Has(err, outcome.NoPrediction) { // the model may have been cleared
		return true
	}
	kind := outcome.Of(err)
	if !kind.Transient() {
		n.late.refusals.Do(func() { n.log.Warn("the model does not learn a prediction that has expired: " + err.Error()) })
	}
	return kind.Retry == outcome.WithOtherData
}
