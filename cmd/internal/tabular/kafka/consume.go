package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	maxBatch    = examples.MaxBatch // records between two commits
	retryPause  = time.Second
	stopTimeout = 20 * time.Second // for the last batch after a signal
)

// Job is what a consumer does with rows. Its methods are not called concurrently.
type Job interface {
	// Connect checks that the model answers, and returns how to read rows for it. It is called first, and after failures.
	Connect(ctx context.Context) (Plan, error)
	// Begin decides how to use the columns, given the first rows. With strict, they must fit the model.
	Begin(t *table.Table, strict bool) error
	// Add adds a row to the next call, or returns why it cannot be used. object is its JSON.
	Add(row dataset.Row, object []byte) error
	// Call sends the rows that were added, and forgets them. It returns an answer for each, or none.
	Call(ctx context.Context) (answers [][]byte, err error)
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
func (t *Topic) Consume(ctx context.Context, job Job, line StatusLine) (err error) {
	c := &consumer{job: job, member: member{log: logging.New(line).Logger()}}
	c.status = newStatus(t, c.log)
	b, err := t.connect(ctx)
	if err != nil {
		return unlessStopped(ctx, err)
	}
	defer b.Close()
	stopWatching, err := c.status.watch(b, line)
	if err != nil {
		return err
	}
	defer stopWatching()
	if err := c.connect(ctx); err != nil {
		return unlessStopped(ctx, err)
	}
	if t.since != "" {
		if err := b.rewind(ctx, c.log); err != nil {
			return unlessStopped(ctx, fmt.Errorf("--since: %w", err))
		}
	}
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopTimeout, cancel) })()
	c.work, c.out = work, newOutput(b, c.log)
	if err := c.join(t); err != nil {
		return err
	}
	err = errors.Join(unlessStopped(ctx, c.run(ctx)), c.leave())
	c.log.Info("stopped: " + c.status.totals())
	return err
}

// unlessStopped returns nil for an error that is due to the end of a context.
func unlessStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// consumer gives the records of a member to a job.
type consumer struct {
	member
	job      Job
	plan     Plan
	rows     *table.Table // nil before the first record that can be read
	names    int          // of its columns, when it was made
	accepted shapes       // of its rows
	begun    time.Time    // when it was made
	singly   int          // how many records to send one by one, after a call with several has failed
	warnings int          // of the job, that have been logged
}

// pause is an error after which the consumer waits, and tries again.
type pause struct {
	error
	model bool // whether the model has caused it, not the brokers
}

func (c *consumer) run(ctx context.Context) error {
	for ctx.Err() == nil {
		more, err := c.step(ctx)
		switch p, paused := errors.AsType[pause](err); {
		case paused:
			c.status.setPaused(p.error)
			if wait.Sleep(ctx, retryPause) && p.model {
				err = c.connect(ctx) // a server that hangs would later execute each further attempt
			} else {
				err = nil
			}
		case err == nil:
			c.status.setPaused(nil)
			if !more {
				err = c.poll(ctx)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// connect waits until the model answers.
func (c *consumer) connect(ctx context.Context) (err error) {
	for {
		if c.plan, err = c.job.Connect(ctx); err == nil || ctx.Err() != nil {
			return err
		}
		if f := estimator.FailureOf(err); f != estimator.Unavailable && f != estimator.Uncertain {
			return err
		}
		c.status.setPaused(err)
		if !wait.Sleep(ctx, retryPause) {
			return err
		}
	}
}

// step processes and commits a batch, and reports whether the queue has more records. No batch begins
// before the last one is committed.
func (c *consumer) step(ctx context.Context) (more bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failure != nil {
		return false, c.failure
	}
	if err := c.begin(ctx); err != nil {
		return false, err
	}
	if err := c.settle(); err != nil {
		return false, brokerFailure(err)
	}
	for left := min(len(c.queue), maxBatch); left > 0 && err == nil && ctx.Err() == nil; {
		var n int
		n, err = c.call(left)
		left -= n
	}
	if c.rows != nil {
		all := c.job.Warnings()
		for ; c.warnings < len(all); c.warnings++ {
			c.log.Warn(all[c.warnings])
		}
	}
	return len(c.queue) > 0, cmp.Or(err, brokerFailure(c.settle()))
}

// brokerFailure makes a pause of an error that may pass. The error may be nil.
func brokerFailure(err error) error {
	if err == nil || isPermanent(err) {
		return err
	}
	return pause{error: err}
}

// call sends at most n of the first records in the queue to the model, and returns how many are done.
func (c *consumer) call(n int) (int, error) {
	if c.plan.Singly || c.singly > 0 {
		n = 1
	}
	reasons, added, shape := c.add(c.queue[:fitting(c.queue, n, examples.MaxBatchBytes)])
	var answers [][]byte
	if len(added) > 0 {
		var err error
		if answers, err = c.job.Call(c.work); err != nil {
			if reject, err := c.failed(err, len(added)); !reject {
				return 0, err
			}
			reasons[added[0]], added, answers = err, nil, nil
		} else if shape != 0 {
			c.accepted[shape] = true
		}
	}
	for i, answer := range answers {
		c.out.answer(c.queue[added[i]], answer)
	}
	for i, reason := range reasons {
		if reason != nil {
			c.status.rejected.Add(1)
			c.out.reject(c.queue[i], reason)
		}
	}
	c.status.processed.Add(int64(len(added)))
	c.singly = max(c.singly-len(added), 0)
	c.advance(len(reasons))
	return len(reasons), nil
}

// add gives the job the rows of the first records. It returns, for each of these records, why it is
// rejected or nil; the indexes of those that the job has taken; and the shape of a single row if that is new.
func (c *consumer) add(records []*kgo.Record) (reasons []error, added []int, shape uint64) {
	rows := dataset.OpenMessages(nil, c.plan.Input) // without a table, no record can be read
	if c.rows != nil {
		rows = c.rows.Reader
	}
	reasons = make([]error, len(records))
	for i, r := range records {
		m, ok := messageOf(r)
		if !ok {
			continue
		}
		row, object, err := rows.Parse(m)
		own := shapeOf(row, rows.Names())
		alone := c.plan.Repeats && c.accepted.isNew(own)
		if alone && len(added) > 0 {
			return reasons[:i], added, 0
		}
		if err == nil {
			err = c.job.Add(row, object)
		}
		if reasons[i] = err; err != nil {
			continue
		}
		if added = append(added, i); alone {
			return reasons[:i+1], added, own
		}
	}
	return reasons, added, 0
}

// failed decides what follows from the error of a call with n rows. Either the only row is rejected,
// or all are sent again, unless there is an error.
func (c *consumer) failed(cause error, n int) (reject bool, err error) {
	f := estimator.FailureOf(cause)
	switch f {
	case estimator.Fatal:
		return false, cause
	case estimator.Unavailable:
		return false, pause{cause, true}
	}
	// The error does not say which row has caused it. If the rows are sent one by one, none is repeated twice.
	if c.singly = maxBatch; f == estimator.Refused && n == 1 {
		if _, err := c.job.Connect(c.work); err != nil { // so the row is not to blame
			return false, pause{err, true}
		}
		return true, nil
	}
	if c.plan.Repeats {
		c.status.repeated.Add(int64(n))
		c.log.Warn(fmt.Sprintf("it is unknown how much of a call was learned, so up to %d records from partition %d, offset %d may be repeated: %v",
			n, c.queue[0].Partition, c.queue[0].Offset, cause))
	}
	if f == estimator.Uncertain {
		return false, pause{cause, true}
	}
	return false, nil
}
