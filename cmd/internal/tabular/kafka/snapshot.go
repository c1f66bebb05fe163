package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// Open returns a table with the records that the topic has now, in the order of their timestamps.
func (t *Topic) Open(ctx context.Context, o dataset.Options, first table.Ahead, progress table.Progress, log io.Writer) (*table.Table, error) {
	b, err := t.connect(ctx)
	if err != nil {
		return nil, err
	}
	from, end, err := b.span(ctx)
	if err != nil {
		b.Close()
		return nil, err
	}
	s := &snapshot{output: newOutput(b, logging.New(log).Logger()), ctx: ctx, decompressor: kgo.DefaultDecompressor()}
	for _, p := range slices.Sorted(maps.Keys(from)) {
		s.parts = append(s.parts, &part{number: p, next: from[p], end: end[p]})
	}
	rows, err := table.OpenMessages(ctx, t.URL, s, s, o, first, progress)
	if errors.Is(err, table.ErrNoRows) {
		err = fmt.Errorf("%s has no records that can be read", t.URL)
	}
	return rows, err
}

// snapshot reads a topic up to fixed offsets. It makes its own fetch requests, because the client's
// consumer does not report its position: the last offsets of a compacted partition may have no records.
type snapshot struct {
	*output
	ctx          context.Context
	decompressor kgo.Decompressor
	metadata     *kmsg.MetadataResponseTopic // nil if it must be requested
	parts        []*part                     // that have not ended
	latest       *kgo.Record
	rejected     int
}

// part is the rest of a partition.
type part struct {
	number    int32
	next, end int64         // next is the offset to fetch
	records   []*kgo.Record // that have been fetched
}

// Next implements dataset.Messages.
func (s *snapshot) Next() (dataset.Message, error) {
	for {
		if err := s.fill(); err != nil {
			return dataset.Message{}, cmp.Or(context.Cause(s.ctx), err)
		}
		if len(s.parts) == 0 {
			return dataset.Message{}, cmp.Or(s.write(), io.EOF)
		}
		p := slices.MinFunc(s.parts, func(a, b *part) int { return a.records[0].Timestamp.Compare(b.records[0].Timestamp) })
		s.latest, p.records = p.records[0], p.records[1:]
		if m, ok := messageOf(s.latest); ok {
			return m, nil
		}
	}
}

// Reject implements dataset.Messages.
func (s *snapshot) Reject(reason error) error {
	s.rejected++
	if s.reject(s.latest, reason); len(s.pending) < maxBatch && len(s.latest.Value) < maxWrite {
		return nil
	}
	return s.write()
}

// write writes the rejected records.
func (s *snapshot) write() error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), stopTimeout)
	defer cancel()
	return s.flush(ctx)
}

// Close implements io.Closer.
func (s *snapshot) Close() error {
	defer s.Client.Close()
	if s.rejected > 0 {
		s.log.Warn(fmt.Sprintf("rejected records of %s: %s", s.topic.Name, display.Count(s.rejected)))
	}
	return s.write()
}

// snapshotPatience is how long a partition may deliver nothing.
const snapshotPatience = time.Minute

// fill fetches records for each part that has none, and removes the parts that have ended.
func (s *snapshot) fill() error {
	for _, p := range s.parts {
		for progressed := (time.Time{}); len(p.records) == 0 && p.next < p.end; {
			before := p.next
			err := s.fetch(p)
			switch {
			case errors.Is(err, kerr.OffsetOutOfRange):
				return errOutOfRange{s.topic.Name, p.number, p.next}
			case p.next > before:
				progressed = time.Time{}
			case progressed.IsZero():
				progressed, s.metadata = time.Now(), nil
			case isPermanent(err) || time.Since(progressed) > snapshotPatience || !wait.Sleep(s.ctx, retryPause):
				return fmt.Errorf("read partition %d at offset %d: %w", p.number, p.next, cmp.Or(err, errIncomplete))
			default:
				s.metadata = nil
			}
		}
	}
	s.parts = slices.DeleteFunc(s.parts, func(p *part) bool { return len(p.records) == 0 })
	return nil
}

// fetch requests the next records of a part from its leader.
func (s *snapshot) fetch(p *part) (err error) {
	if s.metadata == nil {
		if s.metadata, err = s.describe(s.ctx, s.topic.Name); err != nil {
			return err
		}
	}
	i := slices.IndexFunc(s.metadata.Partitions, func(m kmsg.MetadataResponseTopicPartition) bool { return m.Partition == p.number })
	if i < 0 || s.metadata.Partitions[i].Leader < 0 {
		return kerr.LeaderNotAvailable
	}
	wanted := kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = p.number, p.next, 1<<20
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes, request.IsolationLevel, request.SessionEpoch = maxFetch, readCommitted, -1 // no session
	request.Topics = []kmsg.FetchRequestTopic{{Topic: s.topic.Name, TopicID: s.metadata.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}}}
	response, err := request.RequestWith(s.ctx, s.Broker(int(s.metadata.Partitions[i].Leader)))
	if err != nil {
		return err
	} else if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return cmp.Or(kerr.ErrorForCode(response.ErrorCode), errIncomplete)
	}
	fetched, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		Topic: s.topic.Name, Partition: p.number, Offset: p.next, IsolationLevel: kgo.ReadCommitted(),
	}, &response.Topics[0].Partitions[0], s.decompressor, nil)
	p.records, p.next = slices.DeleteFunc(fetched.Records, func(r *kgo.Record) bool { return r.Offset >= p.end }), max(next, p.next)
	return fetched.Err
}

// isPermanent reports whether an error of the brokers needs a change of options or permissions.
func isPermanent(err error) bool {
	return slices.ContainsFunc([]error{
		kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.SaslAuthenticationFailed,
		kerr.InvalidGroupID, kerr.InvalidSessionTimeout, kerr.InconsistentGroupProtocol,
	}, func(target error) bool { return errors.Is(err, target) })
}
