package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The metadata of a commit begin with one of these marks. markActive and markReleased are followed by a claim,
// which old commits may lack. The value of --since comes last, if it is set.
const (
	markActive   = "jubatus active"   // A consumer may have processed a batch after the offset.
	markReleased = "jubatus released" // The consumer has stopped exactly at the offset.
	markMoved    = "jubatus moved"    // --since has set the offset.
	markSince    = " since "
)

// claim says for whom an offset was committed. Brokers keep claims in the metadata of commits, so claimFormat must not change.
type claim struct {
	topic  string // The topic's identity; see topicMetadata.identity.
	owner  string // The topic of --to, the id of the model that learns, or noOwner.
	origin int64  // The offset at which the owner began to read the partition.
	stored bool   // Whether the model has stored the offset as its position.
}

const (
	claimFormat = "topic %s owner %s origin %d stored %t"
	noOwner     = "-"
)

// metadata returns the metadata of a commit with this claim.
func (c claim) metadata(active bool, since string) string {
	mark := markReleased
	if active {
		mark = markActive
	}
	mark += " " + fmt.Sprintf(claimFormat, c.topic, c.owner, c.origin, c.stored)
	if since != "" {
		mark += markSince + since
	}
	return mark
}

// commit is a group's offset in a partition.
type commit struct {
	offset   int64
	metadata string
	epoch    leaderEpoch // The epoch of the record before the offset.
}

// active reports whether a consumer may have processed records after the offset.
func (c commit) active() bool { return strings.HasPrefix(c.metadata, markActive) }

// byConsumer reports whether a Jubatus consumer has committed the offset. Otherwise a user has chosen it, with
// --since or with Kafka's tools.
func (c commit) byConsumer() bool { return c.active() || strings.HasPrefix(c.metadata, markReleased) }

// processed reports whether a consumer has processed records before the offset. --since commits an offset without processing any.
func (c commit) processed() bool {
	own, _ := c.claim()
	return c.offset > own.origin && !strings.HasPrefix(c.metadata, markMoved)
}

// claim returns the claim in the metadata, if there is one.
func (c commit) claim() (own claim, found bool) {
	text := strings.TrimPrefix(strings.TrimPrefix(c.metadata, markActive+" "), markReleased+" ")
	if _, err := fmt.Sscanf(text, claimFormat, &own.topic, &own.owner, &own.origin, &own.stored); err != nil {
		return claim{}, false
	}
	return own, true
}

// since returns the value of --since with which the offset was committed, or "".
func (c commit) since() string {
	text := c.metadata
	if _, found := c.claim(); found {
		// Skip the claim, because its topic or owner may be named "since".
		text = text[strings.LastIndex(text, " stored "):]
	}
	_, since, _ := strings.Cut(text, markSince)
	return since
}

// commits returns the committed offsets of a group in a topic, by partition. It leaves out commits for an earlier topic
// of that name, but not those that a mirror has copied from another cluster.
// kadm can only fetch all topics of a group, and then omits a topic that is not permitted or whose id it cannot resolve.
func (b brokers) commits(ctx context.Context, group string, meta topicMetadata) (map[int32]commit, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = group
	asked.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: meta.name, TopicID: meta.id, Partitions: meta.numbers()}}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = []kmsg.OffsetFetchRequestGroup{asked}
	response, err := request.RequestWith(ctx, b)

	// The client fills Groups also for brokers that answer in an older format.
	all := map[int32]commit{}
	for i := 0; err == nil && i < len(response.Groups); i++ {
		err = kerr.ErrorForCode(response.Groups[i].ErrorCode)
		for _, topic := range response.Groups[i].Topics {
			for _, p := range topic.Partitions {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
				c := commit{p.Offset, *cmp.Or(p.Metadata, new(string)), epochFromWire(p.LeaderEpoch)}
				own, claimed := c.claim()
				// Brokers delete offsets with their topic, but a consumer may commit before it notices that.
				deletedTopic := claimed && own.topic != meta.identity() && b.identities[own.topic]
				if c.offset >= 0 && !deletedTopic {
					all[p.Partition] = c
				}
			}
		}
	}

	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("read the offsets of the group %s: %w", group, err)
	}
	return all, nil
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
