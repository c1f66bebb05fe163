package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// The metadata of a commit begin with one of these marks. The value of --since follows, if it is set.
const (
	markActive   = "jubatus active"   // a consumer may have processed a batch after the offset
	markReleased = "jubatus released" // none has
	markMoved    = "jubatus moved"    // --since has set the offset
	markSince    = " since "
)

// markOf returns the metadata for a commit.
func markOf(since string, active bool) string {
	mark := markReleased
	if active {
		mark = markActive
	}
	if since != "" {
		mark += markSince + since
	}
	return mark
}

// commit is a group's offset in a partition, which is negative if there is none.
type commit struct {
	kgo.EpochOffset
	metadata string
}

func (c commit) active() bool { return strings.HasPrefix(c.metadata, markActive) }

// processed reports whether a consumer has processed records before the offset. --since commits without that.
func (c commit) processed() bool { return c.Offset > 0 && !strings.HasPrefix(c.metadata, markMoved) }

// since returns the value of --since with which the offset was committed, or "".
func (c commit) since() string {
	_, since, _ := strings.Cut(c.metadata, markSince)
	return since
}

// commitsIn returns the commits in a response about one group and one topic, by partition.
func commitsIn(r *kmsg.OffsetFetchResponse) map[int32]commit {
	all := map[int32]commit{}
	for _, group := range r.Groups { // which the client also fills for old brokers
		for _, topic := range group.Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode == 0 {
					all[p.Partition] = commit{kgo.EpochOffset{Epoch: p.LeaderEpoch, Offset: p.Offset}, *cmp.Or(p.Metadata, new(string))}
				}
			}
		}
	}
	return all
}

// commitError returns the first error in a response.
func commitError(r *kmsg.OffsetCommitResponse) (err error) {
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

// rewind moves the group to the time of --since. It does so only once, so that a restart or a further
// consumer with the same options repeats nothing. Kafka allows it only while the group has no members.
func (b brokers) rewind(ctx context.Context, log *slog.Logger) error {
	t := b.topic
	for begin := time.Now(); ; {
		err := b.tryRewind(ctx, log)
		if !slices.ContainsFunc([]error{kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress}, func(e error) bool { return errors.Is(err, e) }) {
			return err
		}
		if time.Since(begin) > t.sinceWait || !wait.Sleep(ctx, retryPause) {
			return fmt.Errorf("the group %s has running consumers; stop them first, or choose another --group", t.group)
		}
	}
}

func (b brokers) tryRewind(ctx context.Context, log *slog.Logger) error {
	t := b.topic
	from, _, err := b.span(ctx)
	if err != nil {
		return err
	}
	metadata, err := b.describe(ctx, t.Name)
	if err != nil {
		return err
	}
	asked := kmsg.OffsetFetchRequestGroupTopic{Topic: t.Name, TopicID: metadata.TopicID}
	moved := kmsg.OffsetCommitRequestTopic{Topic: t.Name, TopicID: metadata.TopicID}
	for p, offset := range from {
		one := kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset, one.Metadata = p, offset, new(markMoved+markSince+t.since)
		asked.Partitions, moved.Partitions = append(asked.Partitions, p), append(moved.Partitions, one)
	}
	group, question := kmsg.NewOffsetFetchRequestGroup(), kmsg.NewPtrOffsetFetchRequest()
	group.Group, group.Topics = t.group, []kmsg.OffsetFetchRequestGroupTopic{asked}
	question.Groups = []kmsg.OffsetFetchRequestGroup{group}
	answer, err := question.RequestWith(ctx, b)
	if err == nil && !errors.Is(kerr.ErrorForCode(answer.ErrorCode), kerr.GroupIDNotFound) {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("read the offsets of the group %s: %w", t.group, err)
	}
	for _, c := range commitsIn(answer) {
		if c.since() == t.since {
			log.Warn(fmt.Sprintf("the group %s has already started with --since %s, and continues at its offsets; another TIME moves it again", t.group, t.since))
			return nil
		}
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = t.group, []kmsg.OffsetCommitRequestTopic{moved}
	response, err := request.RequestWith(ctx, b)
	if err == nil {
		err = commitError(response)
	}
	if err != nil {
		return fmt.Errorf("move the group %s: %w", t.group, err)
	}
	log.Info(fmt.Sprintf("the group %s starts at the records since %s", t.group, t.sinceTime.UTC().Format(time.RFC3339)))
	start, err := b.list(ctx, asked.Partitions, logStart)
	for p, offset := range start {
		if offset > 0 && offset == from[p] {
			log.Warn(fmt.Sprintf("retention has deleted the records before offset %d of partition %d, which may include some since that time", offset, p))
		}
	}
	return err
}
