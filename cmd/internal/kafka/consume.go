package kafka

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

const (
	maxBatch    = examples.MaxBatch // the maximum number of records between two commits
	retryPause  = time.Second
	stopTimeout = 20 * time.Second // for the last batch after a signal
)

// Job is what a consumer does with rows. Its methods are not called concurrently.
type Job interface {
	// Connect checks that the model answers, and returns how to read rows for it. It is called first, and after failures.
	Connect(ctx context.Context) (Plan, error)
	// Positions returns how far the model has learned its topics. The state is zero if it stores no positions.
	Positions(ctx context.Context) (positions.State, error)
	// Begin decides how to use the columns, given the first rows. With strict, they must fit the model.
	Begin(t *table.Table, strict bool) error
	// Reset forgets the rows that were added.
	Reset()
	// Add adds a row to the next call, or returns why it cannot be used. object is its JSON. It reports whether the call
	// gets an example for the row.
	Add(row dataset.Row, object []byte) (example bool, err error)
	// Call sends the added rows, which may be none. If r is not nil, the model also stores its positions. Call returns
	// an answer for each row, or no answers at all.
	Call(ctx context.Context, r *positions.Request) (answers [][]byte, err error)
	// Warnings returns what was unusual about the rows since Begin.
	Warnings() []string
}

// Plan says how a consumer feeds a job. Names of columns may be empty.
type Plan struct {
	Input    dataset.Options
	Required []string // columns without which a row is useless
	Optional []string // further columns that the job refers to
	Singly   bool     // whether a call takes only one row
	Follows  bool     // whether Connect and Begin are repeated now and then, because the model gets new columns
	Repeats  bool     // whether a call that is executed twice learns twice
}

// StatusLine receives the log of a consumer, and a text about its progress that replaces the previous one.
type StatusLine interface {
	io.Writer
	Set(text string)
}

// Consume runs a job with the topic's records until the context ends.
func (t *Topic) Consume(ctx context.Context, job Job, line StatusLine) error {
	b, err := t.connect(ctx)
	if err != nil {
		return unlessStopped(ctx, err)
	}
	defer b.Close()

	c := &consumer{brokers: b, job: job, log: logging.New(line).Logger()}
	c.status = newStatus(t, c.log)
	c.out = newOutput(b, c.log, &c.status.counters)
	stopWatching, err := c.status.watch(b, line)
	if err != nil {
		return err
	}
	defer stopWatching()

	// The batch that is in progress at a signal gets some time to finish.
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopTimeout, cancel) })()
	c.work = work

	for {
		err := c.runSession(ctx)
		if !errors.Is(err, errRestart) {
			c.log.Info("stopped: " + c.status.totals())
			return err
		}
		c.log.Warn(err.Error())
	}
}

// consumer is the state that lasts for the whole process, across sessions.
type consumer struct {
	brokers
	job    Job
	plan   Plan
	log    *slog.Logger
	status *status
	out    *output
	work   context.Context // This context ends stopTimeout after a signal.
	moved  bool            // whether --since has been applied
}

// runSession consumes one topic for one model. It returns errRestart when the topic or the model has been replaced.
func (c *consumer) runSession(ctx context.Context) error {
	var s *session
	err := c.persist(ctx, true, func() (err error) {
		s, err = c.newSession(ctx)
		return err
	})
	if err != nil {
		return unlessStopped(ctx, err)
	}
	for err == nil && ctx.Err() == nil {
		err = c.persist(ctx, false, func() error { return s.step(ctx) })
	}
	return errors.Join(unlessStopped(ctx, err), s.close())
}

// persist retries do while it returns a pause. If the model caused the pause, or at first if connect is set, it
// checks that the model answers before calling do: a server that hangs would later execute every retry.
func (c *consumer) persist(ctx context.Context, connect bool, do func() error) error {
	for {
		var err error
		if connect {
			err = c.connect(ctx)
		}
		if err == nil {
			err = do()
		}

		p, paused := errors.AsType[pause](err)
		if !paused || ctx.Err() != nil {
			c.status.setPaused(nil)
			return err
		}
		c.status.setPaused(p.error)
		if !wait.Sleep(ctx, retryPause) {
			return err
		}
		connect = p.model
	}
}

// connect checks that the model answers, and updates the plan.
func (c *consumer) connect(ctx context.Context) error {
	plan, err := c.job.Connect(ctx)
	if err == nil {
		c.plan = plan
	}
	return modelFailure(err)
}

// modelFailure wraps a transient error of the model in a pause. The error may be nil.
func modelFailure(err error) error {
	if err == nil {
		return nil
	}
	if f := estimator.FailureOf(err); f == estimator.Unavailable || f == estimator.Uncertain || errors.Is(err, positions.ErrDisagree) {
		return pause{err, true}
	}
	return err
}
