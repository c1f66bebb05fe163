package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// rewind moves a group to the time of --since. It does so only once, so that a restart or a further consumer with
// the same options does not read records again. Kafka allows it only while the group has no members.
func (b brokers) rewind(ctx context.Context, group string, meta topicMetadata, stored positions.Map, log *slog.Logger) error {
	stored, err := b.translate(ctx, meta, meta.numbers(), stored)
	if err != nil {
		return brokerFailure(err)
	}

	t := b.topic
	if relearns(stored, meta, t.group) {
		stored = nil // The model's last --since was for the records that it has forgotten.
	}
	for begin := time.Now(); ; {
		commits, err := b.commits(ctx, group, meta)
		if err != nil {
			return brokerFailure(err)
		}
		if hasMoved(t.since, meta, commits, stored) {
			log.Warn(fmt.Sprintf("the group %s has already started with --since %s, and continues at its offsets; another TIME moves it again", group, t.since))
			return nil
		}

		// The brokers refuse the commit while the group has members. A killed one leaves when its session expires.
		if err := b.move(ctx, group, meta, log); !isRebalance(err) {
			return brokerFailure(err)
		}
		if time.Since(begin) > t.membersWait || !wait.Sleep(ctx, retryPause) {
			return fmt.Errorf("--since: the group %s has running consumers; stop them first", group)
		}
	}
}

// relearns reports whether a model has been cleared, and --group names a group that has not sent it the topic's last records.
func relearns(stored positions.Map, meta topicMetadata, group string) bool {
	cleared := false
	for number := range meta.partitions {
		source := meta.source(number)
		if last, found := stored.Bookmark(source); found && last.Group == groupChecksum(group) {
			return false
		}
		cleared = cleared || stored.Cleared(source) > 0
	}
	return cleared && group != ""
}

// hasMoved reports whether a value of --since has been applied. Only the model knows that once a group's offsets have expired.
func hasMoved(since string, meta topicMetadata, commits map[int32]commit, stored positions.Map) bool {
	for number := range meta.partitions {
		c, committed := commits[number]
		groupKnows := committed && c.since() == since
		modelKnows := len(commits) == 0 && stored[meta.source(number)].Since == since
		if groupKnows || modelKnows {
			return true
		}
	}
	return false
}

// move commits the offsets of the time of --since for a group, without joining it.
func (b brokers) move(ctx context.Context, group string, meta topicMetadata, log *slog.Logger) error {
	t := b.topic
	from, err := b.offsetsForTime(ctx, meta.name, meta.numbers(), t.sinceTime.UnixMilli())
	if err != nil {
		return err
	}

	var moved kadm.Offsets
	for p, offset := range from {
		moved.Add(kadm.Offset{Topic: meta.name, Partition: p, At: offset, LeaderEpoch: -1, Metadata: markMoved + markSince + t.since})
	}
	if err := kadm.NewClient(b.Client).CommitAllOffsets(ctx, group, moved); err != nil {
		return fmt.Errorf("--since: move the group %s: %w", group, err)
	}
	log.Info(fmt.Sprintf("the group %s starts at the records since %s", group, t.sinceTime.UTC().Format(time.RFC3339)))

	first, err := b.listOffsets(ctx, meta.name, meta.numbers(), logStart)
	for p, offset := range first {
		if offset > 0 && offset == from[p] {
			log.Warn(fmt.Sprintf("retention has deleted the records before offset %d of partition %d, which may include some since that time", offset, p))
		}
	}
	return err
}
