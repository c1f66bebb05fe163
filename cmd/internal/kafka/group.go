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

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Timeouts of the consumer group protocol.
const (
	sessionTimeout   = 10 * time.Second // until others take the partitions of a consumer that was killed
	rebalanceTimeout = 5 * time.Minute  // processing a batch must take less than this
)

// groupFor returns the name of the consumer group for an owner; see claim. Unless --group is set, the name ends
// with the owner, so that two models of one name do not share the records. The name without the owner is used
// instead if only that group is permitted, or if it has offsets, because a new group would learn the topic again.
func (b brokers) groupFor(ctx context.Context, meta topicMetadata, owner string) (string, error) {
	t := b.topic
	if t.group != "" || owner == noOwner {
		return t.baseGroup(), nil
	}

	own := t.defaultGroup + "-" + owner
	commits, err := b.commits(ctx, own, meta)
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		return t.defaultGroup, nil
	} else if err != nil || len(commits) > 0 {
		return own, brokerFailure(err)
	}

	commits, err = b.commits(ctx, t.defaultGroup, meta)
	if errors.Is(err, kerr.GroupAuthorizationFailed) {
		return own, nil
	} else if err != nil || len(commits) == 0 {
		return own, brokerFailure(err)
	}

	for _, c := range commits {
		if other, claimed := c.claim(); claimed && other.owner != owner && other.owner != noOwner {
			return own, nil
		}
	}
	return t.defaultGroup, nil
}

// assignee receives the decisions of a group. Its methods are called one at a time.
type assignee interface {
	assigned(numbers []int32)
	// revoked is called while the member can still commit the partitions, and lost when it cannot.
	revoked(numbers []int32)
	lost(numbers []int32)
}

// member is a process's membership in a consumer group. The group only assigns partitions, and keeps offsets.
type member struct {
	brokers
	group, owner string
}

// joinGroup starts to join a group. The caller must call leave.
func (t *Topic) joinGroup(ctx context.Context, group, owner string, to assignee) (m *member, err error) {
	pass := func(f func([]int32)) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, all map[string][]int32) { f(all[t.Name]) }
	}
	m = &member{group: group, owner: owner}
	m.brokers, err = t.client(
		kgo.WithContext(ctx), kgo.ClientID(t.clientPrefix()+owner), kgo.ConsumerGroup(group), kgo.ConsumeTopics(t.Name), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(time.Second), kgo.RebalanceTimeout(rebalanceTimeout),
		kgo.OnPartitionsAssigned(pass(to.assigned)), kgo.OnPartitionsRevoked(pass(to.revoked)), kgo.OnPartitionsLost(pass(to.lost)),
		kgo.AdjustFetchOffsetsFn(func(context.Context, map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
			return nil, nil // this client fetches nothing
		}),
	)
	return m, err
}

// clientPrefix returns the start of the client id of each member that reads the topic. The owner follows it.
func (t *Topic) clientPrefix() string { return "jubatus:" + t.Name + ":" }

// failure returns a permanent error of the group's protocol, if there is one, and logs the transient ones.
func (m *member) failure(log *slog.Logger) error {
	//lint:ignore SA1012 franz-go does not wait if the context is nil
	for _, e := range m.PollFetches(nil).Errors() {
		if !mayPass(e.Err) {
			return fmt.Errorf("read %s in the group %s: %w", m.topic.Name, m.group, e.Err)
		}
		log.Warn(fmt.Sprintf("read %s: %v", m.topic.Name, e.Err))
	}
	return nil
}

// hasRival reports whether a member reads the topic for another owner.
func (m *member) hasRival(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	groups, err := kadm.NewClient(m.Client).DescribeGroups(ctx, m.group)
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok {
		err = shards.Errs[0].Err // One group has only one shard.
	}
	if err = cmp.Or(err, groups[m.group].Err); err != nil {
		return false, brokerFailure(fmt.Errorf("look up the members of the group %s: %w", m.group, err))
	}

	return slices.ContainsFunc(groups[m.group].Members, func(other kadm.DescribedGroupMember) bool {
		owner, sameTopic := strings.CutPrefix(other.ClientID, m.topic.clientPrefix())
		return sameTopic && owner != m.owner && owner != noOwner && m.owner != noOwner
	}), nil
}

func (m *member) commit(ctx context.Context, commits map[int32]commit) (err error) {
	wanted := map[int32]kgo.EpochOffset{}
	for number, c := range commits {
		wanted[number] = kgo.EpochOffset{Epoch: c.epoch.wire(), Offset: c.offset}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	ctx = kgo.PreCommitFnContext(ctx, func(r *kmsg.OffsetCommitRequest) error {
		for _, topic := range r.Topics { // the client leaves out a topic that has been deleted
			for i, p := range topic.Partitions {
				topic.Partitions[i].Metadata = new(commits[p.Partition].metadata)
			}
		}
		return nil
	})

	m.CommitOffsetsSync(ctx, map[string]map[int32]kgo.EpochOffset{m.topic.Name: wanted}, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, r *kmsg.OffsetCommitResponse, failed error) {
		err = failed
		if err == nil {
			err = commitError(r)
		}
	})
	if err != nil {
		return fmt.Errorf("commit offsets: %w", err)
	}
	return nil
}

// leave leaves the group. It waits until the assignee's callbacks have returned.
func (m *member) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	m.LeaveGroupContext(ctx) //nolint:errcheck // otherwise the session expires
	m.Close()
}
