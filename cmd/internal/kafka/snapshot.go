package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// Open returns a table with the records that the topic has now, in the order of their timestamps. With outcomes, it ends
// before the first event whose window is still open.
func (t *Topic) Open(ctx context.Context, o dataset.Options, first table.Ahead, progress table.Progress, log io.Writer) (*table.Table, error) {
	b, err := t.connect(ctx)
	if err != nil {
		return nil, err
	}

	s := &snapshot{ctx: ctx, log: logging.New(log).Logger(), began: time.Now(), checkEnvelope: o.Record.Path == ""}
	s.out = newOutput(b, s.log, &s.counters)
	if s.source, err = newSource(ctx, b, o, s.log, &s.counters); err != nil {
		b.Close()
		return nil, err
	}
	if err := s.seekAll(); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	rows, err := table.OpenMessages(ctx, t.URL, s, s, s.options(o), first, progress)
	if !errors.Is(err, table.ErrNoRows) {
		return rows, err
	}

	modelStays := t.uncovered != nil && t.learned != nil
	if s.continues() || modelStays {
		return nil, ErrNothingNew
	}
	return nil, errors.Join(fmt.Errorf("%s has no records that can be read", t.URL), cmp.Or(t.uncovered, s.lastReason))
}

// Uncovered returns why the table from Open has left out events whose outcomes could not be seen, or nil if it has not.
func (t *Topic) Uncovered() error { return t.uncovered }

// snapshot reads a topic up to the offsets at which it ended when the reading began. It joins no group and commits nothing.
// No record overtakes a partition that cannot be read, so the order does not depend on the brokers' health.
type snapshot struct {
	*source
	ctx      context.Context
	log      *slog.Logger
	out      *output
	counters counters
	began    time.Time
	spans    map[int32]*span

	latest        *item   // The item that the table has received last.
	unreported    []*item // Rejected items that have not been logged and written yet.
	lastReason    error   // Why the latest rejected item was rejected.
	checkEnvelope bool    // Whether the next record is checked for an envelope that --record should remove.
}
