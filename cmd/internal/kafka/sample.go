package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
)

const (
	// maxNames is the number of column names above which a consumer forgets them, so that records with ever new keys cannot fill its memory.
	maxNames = 1 << 16
	// conclusive is the number of rows that show whether a column exists.
	conclusive = 20
	// followPeriod is how often a job with Plan.Follows is connected and begun again.
	followPeriod = 5 * time.Second
)

// parser is the table with which a job has begun. It is zero before the first record that can be read.
type parser struct {
	rows     *table.Table
	names    int       // How many columns the table had at first.
	begun    time.Time // When the job began with the table.
	warnings int       // How many of the job's warnings have been logged.
}

// reader returns the reader that parses records.
func (p parser) reader(input dataset.Options) *dataset.Reader {
	if p.rows == nil {
		return dataset.OpenMessages(nil, input) // This reader only finds out why a record cannot be read.
	}
	return p.rows.Reader
}

// prepareParser gives the job the queue as its first rows, if it has had none or they are outdated.
func (s *session) prepareParser(ctx context.Context) error {
	p := &s.parser
	switch {
	case s.plan.Follows && time.Since(p.begun) > followPeriod:
		if _, err := s.job.Connect(ctx); err != nil {
			return pause{err, true}
		}
	case p.rows != nil && len(p.rows.Names()) <= p.names+maxNames:
		return nil
	}

	first := sample{s.source, s.queue}
	t, err := table.OpenMessages(ctx, s.topic.URL, &first, io.NopCloser(nil), s.source.options(s.plan.Input), table.Ahead{Bytes: table.Memory}, nil)
	if errors.Is(err, table.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	if p.rows == nil && s.plan.Input.Record.Path == "" && slices.ContainsFunc(s.queue, func(x *item) bool { return isEnvelope(x.text) }) {
		s.log.Warn(envelopeWarning)
	}
	t.Endless, t.Paused = true, true

	// Only the first records of a new group can show that the options are wrong. Later, the records are to blame.
	newGroup := !s.resumed && p.rows == nil && !s.streak.useful && !s.streak.learnedBefore
	strict := newGroup && len(t.First) >= conclusive && s.streak.limit > 0
	if err := s.addColumns(t, strict); err != nil {
		return err
	}

	p.rows = t
	p.names = len(t.Names())
	p.begun = time.Now()
	return s.job.Begin(t, strict)
}

// addColumns adds the columns of the plan that a table lacks. Options that do not fit the first records of a new group are an error.
func (s *session) addColumns(t *table.Table, strict bool) error {
	for i, name := range slices.Concat(s.plan.Required, s.plan.Optional) {
		required := i < len(s.plan.Required)
		_, err := examples.Find(t, name)
		switch {
		case err == nil, name == "", !required && examples.Covers(t, name):
			continue
		case strict && required:
			return fmt.Errorf("%s: %w", t.Name, err)
		case strict:
			s.log.Warn(fmt.Sprintf("in the first records, %v", err))
		}
		if _, err := t.AddColumn(name); err != nil {
			return err
		}
	}
	return nil
}

// warnOfRows logs the job's new warnings.
func (s *session) warnOfRows() {
	if p := &s.parser; p.rows != nil {
		for all := s.job.Warnings(); p.warnings < len(all); p.warnings++ {
			s.log.Warn(all[p.warnings])
		}
	}
}

// sample presents the first queued items as dataset.Messages.
type sample struct {
	source *source
	items  []*item
}

// Next implements dataset.Messages.
func (s *sample) Next() (dataset.Message, error) {
	for len(s.items) > 0 {
		x := s.items[0]
		s.items = s.items[1:]
		if x.state == pending {
			return s.source.message(x), nil
		}
	}
	return dataset.Message{}, io.EOF
}

// Reject implements dataset.Messages. The record is rejected when its batch is processed.
func (*sample) Reject(error) error { return nil }
