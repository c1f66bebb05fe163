package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
)

const (
	// maxNames is the number of column names above which a consumer forgets them, so that records with ever new keys cannot fill its memory.
	maxNames = 1 << 16
	// conclusive is the number of rows that show whether a column exists.
	conclusive = 20
	// followPeriod is how often a job that follows its model begins again.
	followPeriod = 5 * time.Second
)

// begin gives the job the next batch as its first rows, if it has had none or they are outdated. Options that do not fit the
// first records of a new group are an error. Later, no record can stop the group.
func (c *consumer) begin(ctx context.Context) error {
	switch {
	case len(c.queue) == 0:
		return nil
	case c.plan.Follows && time.Since(c.begun) > followPeriod:
		if _, err := c.job.Connect(ctx); err != nil {
			return pause{err, true}
		}
	case c.rows != nil && len(c.rows.Names()) <= c.names+maxNames:
		return nil
	}
	first := sample(c.queue[:min(len(c.queue), maxBatch)])
	t, err := table.OpenMessages(ctx, c.topic.URL, &first, io.NopCloser(nil), c.plan.Input, table.Ahead{Bytes: table.Memory}, nil)
	if errors.Is(err, table.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	t.Endless, t.Paused = true, true
	strict := len(t.First) >= conclusive && !c.resumed && c.rows == nil
	for i, name := range append(c.plan.Required, c.plan.Optional...) {
		if _, err := examples.Find(t, name); err == nil || name == "" {
			continue
		} else if strict && i < len(c.plan.Required) {
			return fmt.Errorf("%s: %w", t.Name, err)
		} else if strict {
			c.log.Warn(fmt.Sprintf("in the first records, %v", err))
		}
		if err := t.AddColumn(name); err != nil {
			return err
		}
	}
	c.rows, c.names, c.accepted, c.begun = t, len(t.Names()), shapes{}, time.Now()
	return c.job.Begin(t, strict)
}

// sample is the messages of some records.
type sample []*kgo.Record

// Next implements dataset.Messages.
func (s *sample) Next() (dataset.Message, error) {
	for len(*s) > 0 {
		m, ok := messageOf((*s)[0])
		if *s = (*s)[1:]; ok {
			return m, nil
		}
	}
	return dataset.Message{}, io.EOF
}

// Reject implements dataset.Messages. The record is rejected when its batch is processed.
func (*sample) Reject(error) error { return nil }
