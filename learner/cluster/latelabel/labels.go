package latelabel

import (
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// This file implements default labels: the method label only marks its prediction, and the model learns each prediction
// when it expires. See waiting.Default.

// MethodLearnExpired is the engine's method label under another name. A server calls it on itself, so that an expired
// prediction is admitted and journaled like any update.
const MethodLearnExpired = "learn_expired"

// expiryPeriod is how often a server looks for predictions that have expired.
const expiryPeriod = 250 * time.Millisecond

// WrapLabel returns the handler of the method label for clients. learn is the handler that learns a label at once.
func (s *Service) WrapLabel(m *service.Method, learn rpc.Handler) rpc.Handler {
	s.learn = learn
	if s.store == nil {
		return learn
	}

	if s.store.HasDefault() {
		unlocked := *m
		unlocked.Lock, unlocked.Counts = service.None, false
		mark := s.server.Handler(&unlocked, s.mark)
		return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			req.Commit()
			return mark(ctx, req, out)
		}
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		out, err := learn(ctx, req, out)
		if err == nil {
			s.store.Note(labelIn(req.Params))
		}
		return out, err
	}
}

// mark handles the method label for a model with a default label.
func (s *Service) mark(c *engine.Call) error {
	args := c.Args
	d := mpack.Decode(&args)
	id := d.String()
	label := mpack.Read(d, (*mpack.Reader).Object)

	err := d.Err()
	if err == nil {
		c.Out, err = s.store.Mark(c.Out, id, label)
	}
	return err
}

// labelIn returns the encoded label in the params of a successful call of label.
func labelIn(params []byte) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip() // the cluster's name
	d.Skip() // the prediction's id
	return mpack.Read(d, (*mpack.Reader).Object)
}

// HandleExpired handles MethodLearnExpired.
func (s *Service) HandleExpired(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	return s.learn(ctx, req, out)
}

// HandleDiscard handles attemptid.Discard.
func (s *Service) HandleDiscard(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	attempts, err := attemptid.ReadParams(req.Params)
	if err != nil {
		return nil, err
	}
	if s.store != nil {
		s.store.Discard(attempts)
	}
	return mpack.AppendNil(out), nil
}

// Start watches for outages, and learns the predictions as they expire, until stop is called.
func (s *Service) Start() (stop func()) {
	if s.store == nil {
		return func() {}
	}
	s.heartbeat() // before any prediction is restored
	return wait.Go(context.Background(), func(ctx context.Context) {
		var tasks sync.WaitGroup
		tasks.Go(func() { s.watchOutages(ctx) })
		if s.learn != nil {
			s.learnRegularly(ctx)
		}
		tasks.Wait()
	})
}

func (s *Service) learnRegularly(ctx context.Context) {
	for wait.Sleep(ctx, expiryPeriod) {
		s.learnExpired(ctx)
		s.warnOfOneSided()
		s.store.AwaitExpiring(ctx)
	}
	s.warnOfOneSided()
}

// LearnBeforeCalls returns a handler that learns the expired predictions, and then calls next. It replaces Start in a
// server without goroutines of its own.
func (s *Service) LearnBeforeCalls(_ *service.Method, next rpc.Handler) rpc.Handler {
	if s.store == nil || !s.store.HasDefault() {
		return next
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		s.learnExpired(ctx)
		return next(ctx, req, out)
	}
}

// learnExpired learns the predictions that are due, for as long as the server accepts updates.
func (s *Service) learnExpired(ctx context.Context) {
	if s.learning.LockContext(ctx) != nil {
		return
	}
	defer s.learning.Unlock()

	for ctx.Err() == nil && s.server.Life.State().Phase == lifecycle.Serving {
		due := s.store.Due()
		if len(due) == 0 || !s.release() || !s.learnLessons(ctx, due) {
			return
		}
	}
}

// learnLessons passes the due predictions to the model and removes them, until the model refuses one temporarily. It reports
// whether all were removed.
func (s *Service) learnLessons(ctx context.Context, due []waiting.Lesson) bool {
	done := 0
	for done < len(due) && (due[done].Discarded() || s.learnLesson(ctx, due[done])) {
		done++
	}
	if done == 0 {
		return false
	}

	// The journal must have the lessons before the store drops them. A failure needs no handling: the model has learned
	// them in any case, and the journal refuses further ones.
	_ = s.server.Commit()
	s.store.Finish(due[:done])
	s.sync()
	return done == len(due)
}

// learnLesson passes a prediction to the model. It reports whether the model has learned it or will never accept it.
func (s *Service) learnLesson(ctx context.Context, l waiting.Lesson) (done bool) {
	params := mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), s.server.Name), l.ID)
	_, err := s.server.RPC.Call(ctx, MethodLearnExpired, append(params, l.Label...))
	if err == nil || outcome.Has(err, outcome.NoPrediction) { // the model may have been cleared
		return true
	}

	kind := outcome.Of(err)
	if !kind.Transient() {
		s.refusals.Do(func() { s.server.Log.Warn("the model does not learn a prediction that has expired: " + err.Error()) })
	}
	return kind.Retry == outcome.WithOtherData
}

// warnOfOneSided logs once that clients report only one label.
func (s *Service) warnOfOneSided() {
	if warning := s.store.OneSided(); warning != "" && !s.warned {
		s.warned = true
		s.server.Log.Warn(warning)
	}
}
