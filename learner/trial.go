package learner

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/learner/cluster/consumers"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// trialHandlers executes the calls that carry a trial.Request, by which a proxy compares a model with its challenger.
type trialHandlers struct {
	engine             engine.Scorer
	model              *replica.Replica
	configText         string
	pendingPredictions *waiting.Store
	consumers          *consumers.Service
	now                func() time.Time
	budget             scoringBudget
	epochStart         epochStartCache

	// These are the ordinary handlers of the four methods, to which a call is passed once its trial.Request has been
	// removed.
	train, label, predict, query rpc.Handler
}

// trialLayer returns the layer that intercepts the calls with a trial.Request, which proxies add to compare a model
// with its challenger.
func (s *Server) trialLayer() layer {
	if s.model.capabilities.Scorer == nil || s.cluster == nil {
		return passThroughLayer
	}
	c := &trialHandlers{
		engine: s.model.capabilities.Scorer, model: s.model.replica, configText: s.model.configText, pendingPredictions: s.model.capabilities.Waiting, consumers: s.executor.consumers, now: s.opts.Now,
	}
	return c.wrapTrialMethods
}

// wrapTrialMethods is the layer that intercepts the calls with a trial.Request. It also stores the wrapped handlers in
// c, so that the intercepted calls can use them.
func (c *trialHandlers) wrapTrialMethods(m *service.Method, usual rpc.Handler) rpc.Handler {
	query, _ := c.engine.Measure()
	switch m.Name {
	case query:
		c.query = usual
	case "train":
		c.train = usual
		return interceptTrialCalls(m, usual, c.scoreAndTrain)
	case "label":
		c.label = usual
		return interceptTrialCalls(m, usual, c.handleLabelWithTrialReport)
	case "predict":
		c.predict = usual
		return interceptTrialCalls(m, usual, c.handleMirroredPredict)
	}
	return usual
}

// trialHandler executes a call from whose arguments a trial.Request has been removed.
type trialHandler func(ctx context.Context, req *rpc.Request, r trial.Request, out []byte) ([]byte, error)

// interceptTrialCalls returns a handler that passes the calls with a trial.Request to handle, and all others to usual.
func interceptTrialCalls(m *service.Method, usual rpc.Handler, handle trialHandler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		r, params, found := trial.Cut(req.Params, len(m.Args))
		if !found {
			return usual(ctx, req, out)
		}
		req.Params = params
		return handle(ctx, req, r, out)
	}
}

// argumentsOf returns a reader at the arguments of a call that follow the cluster's name.
func argumentsOf(req *rpc.Request) mpack.Reader {
	r := mpack.NewReader(req.Params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip()
	return r
}

// withArguments returns a copy of req that has the encoded arguments args instead of its own.
func withArguments(req *rpc.Request, args ...[]byte) *rpc.Request {
	other := *req
	other.Params = mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1+len(args)), "")
	for _, a := range args {
		other.Params = append(other.Params, a...)
	}
	return &other
}

// newReport returns a trial.Report without scores, and the model's epoch.
func (c *trialHandlers) newReport() (trial.Report, uint64) {
	_, measure := c.engine.Measure()
	epoch := c.model.Current().Epoch
	return trial.Report{Model: trial.ModelID(epoch, c.configText), Measure: measure}, epoch
}

func (c *trialHandlers) score(x trial.Example, answer []byte) trial.Score {
	c.model.RLock()
	defer c.model.RUnlock()
	return c.engine.Score(x, answer)
}

// scoreAndTrain scores the model's answers to a sample of the examples in req, and then learns all of them.
func (c *trialHandlers) scoreAndTrain(ctx context.Context, req *rpc.Request, r trial.Request, out []byte) ([]byte, error) {
	sample := r.Sample(argumentsOf(req))
	report, _ := c.newReport()
	if len(r.ID) == 0 {
		// Do not score records of a message topic that are delivered again: the model has learned them already, so its
		// answers would say nothing about its quality.
		consumed, _, err := positions.Cut(req.Params)
		if err == nil && !c.consumers.Repeats(consumed) {
			report.Scores = c.scoreExamplesWithinBudget(ctx, req, sample)
		}
		return c.train(ctx, req, report.Begin(out))
	}
	// The example supplies the label for an earlier prediction with the id r.ID. If this model has not made that
	// prediction, too, it learns the example without being scored.
	id := waiting.CopyID(string(r.ID))
	if _, predicted := c.pendingPredictions.Peek(id); predicted && len(sample) == 1 {
		result, err := c.handleLabelWithTrialReport(ctx, withArguments(req, mpack.AppendRaw(nil, id), sample[0].Head), trial.Request{}, out)
		if !errors.Is(err, waiting.ErrUnknown) { // ErrUnknown means that the prediction has expired since Peek
			return result, err
		}
	}
	return c.train(ctx, req, report.Begin(out))
}

// maxScoringBatch is the largest number of examples that scoreExamplesWithinBudget passes to the model in one query.
const maxScoringBatch = 32

// scoreExamplesWithinBudget queries the model with the examples in sample, as far as the budget allows, and returns
// their scores.
func (c *trialHandlers) scoreExamplesWithinBudget(ctx context.Context, req *rpc.Request, sample []trial.Example) (scores []trial.Score) {
	now := c.now
	began := now()
	limit := c.budget.timeAllowedForCall(began)
	defer func() { c.budget.charge(now().Sub(began)) }()
	for size := 1; len(sample) > 0 && now().Sub(began) < limit; size = min(2*size, maxScoringBatch) {
		chunk := sample[:min(size, len(sample))]
		sample = sample[len(chunk):]
		data := mpack.AppendArrayHeader(nil, len(chunk))
		for _, x := range chunk {
			data = append(data, x.Datum...)
		}
		// The error is ignored: examples that the query refuses are scored as unanswered.
		result, _ := c.query(ctx, withArguments(req, data), nil)
		answers := mpack.NewReader(result)
		d := mpack.Decode(&answers)
		d.Array()
		for _, x := range chunk {
			scores = append(scores, c.score(x, mpack.Read(d, (*mpack.Reader).Object)))
		}
	}
	return scores
}

// handleLabelWithTrialReport executes a call of the method label, and returns its result with a trial.Report, by which
// a proxy compares the model with its challenger.
//
// The report has the datum of the labeled prediction. It also has the prediction's score, unless the prediction was
// inherited from another server or made before the model's epoch began.
func (c *trialHandlers) handleLabelWithTrialReport(ctx context.Context, req *rpc.Request, _ trial.Request, out []byte) ([]byte, error) {
	args := argumentsOf(req)
	d := mpack.Decode(&args)
	id, head := d.String(), mpack.Read(d, (*mpack.Reader).Object)
	e, found := c.pendingPredictions.Peek(id)
	report, epoch := c.newReport()
	report.Datum = e.Data
	if found && !e.Inherited && !time.Unix(0, e.At).Before(c.epochStart.startOf(epoch, c.now())) {
		report.Scores = []trial.Score{c.score(trial.Example{Head: head, Datum: e.Data}, e.Answer)}
	}
	return c.label(ctx, req, report.Begin(out))
}

// epochStartCache remembers when the model's epoch began. An epoch's number is normally the timestamp of its start, but
// may lie in the future if the clock that produced it was ahead.
type epochStartCache struct {
	mu    sync.Mutex
	epoch uint64
	began time.Time
}

// startOf returns when the given epoch began, which its number encodes. If that time is in the future, it returns the
// time at which this was first noticed instead.
func (s *epochStartCache) startOf(epoch uint64, now time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()

	if epoch != s.epoch {
		s.epoch = epoch
		s.began = manifest.Epoch{Number: epoch}.Began()
	}
	s.began = clock.Limit(s.began, now.Round(0))
	return s.began
}

// handleMirroredPredict repeats a call of predict that the other model of the trial has answered. It stores the
// prediction under the id of that model's prediction, so that one label can score both.
func (c *trialHandlers) handleMirroredPredict(ctx context.Context, req *rpc.Request, r trial.Request, out []byte) ([]byte, error) {
	result, err := c.predict(ctx, req, nil)
	if err != nil {
		return nil, err
	}
	prediction := mpack.NewReader(result)
	d := mpack.Decode(&prediction)
	d.Array()
	if e, err := c.pendingPredictions.Take(d.String()); err == nil {
		c.pendingPredictions.Copy(string(r.ID), e)
	}
	return mpack.AppendNil(out), nil
}

// scoringBudget is a token bucket that limits the time a server spends on answering training examples in order to score
// them for a trial. Some algorithms need much longer to answer an example than to learn it.
type scoringBudget struct {
	mu         sync.Mutex
	spent      time.Duration
	lastRefill time.Time
}

const (
	scoringBurst          = time.Second
	scoringTimeDivisor    = 10 // scoring may take 1/scoringTimeDivisor of the time
	maxScoringTimePerCall = 50 * time.Millisecond
)

// timeAllowedForCall returns how much time a call at the time now may spend on scoring.
func (b *scoringBudget) timeAllowedForCall(now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.spent = max(b.spent-max(now.Sub(b.lastRefill), 0)/scoringTimeDivisor, 0)
	b.lastRefill = now
	if b.spent >= scoringBurst {
		return 0
	}
	return maxScoringTimePerCall
}

func (b *scoringBudget) charge(took time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.spent += took
}
