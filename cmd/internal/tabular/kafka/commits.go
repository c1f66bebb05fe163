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

// The metadata of a commit begin with one of these marks. A claim follows the first two from release 1.5.0 on, and then the
// value of --since, if it is set.
const (
	markActive   = "jubatus active"   // a consumer may have processed a batch after the offset
	markReleased = "jubatus released" // none has
	markMoved    = "jubatus moved"    // --since has set the offset
	markSince    = " since "
)

// claim says for whom an offset was committed.
type claim struct {
	topic  string // layout.identity
	owner  string // the topic of --to, the identity of the model that learns, or noOwner
	origin int64  // the offset at which the owner began
	stored bool   // whether the model has the position, too
}

const (
	claimFormat = "topic %s owner %s origin %d stored %t"
	noOwner     = "-"
)

// metadata returns those of a commit.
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
}

func (c commit) active() bool { return strings.HasPrefix(c.metadata, markActive) }

// byConsumer reports whether one of these consumers has committed the offset. Otherwise a user has chosen it, with --since
// or with Kafka's tools.
func (c commit) byConsumer() bool { return c.active() || strings.HasPrefix(c.metadata, markReleased) }

// processed reports whether a consumer has processed records before the offset. --since commits without that.
func (c commit) processed() bool {
	own, _ := c.claim()
	return c.offset > own.origin && !strings.HasPrefix(c.metadata, markMoved)
}

// claim returns that in the metadata, if there is one.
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
	if _, found := c.claim(); found { // whose topic or owner may be named since
		text = text[strings.LastIndex(text, " stored "):]
	}
	_, since, _ := strings.Cut(text, markSince)
	return since
}

// commits returns those of a group in all partitions of a topic that have one. It leaves out those for an earlier topic
// of that name.
func (b brokers) commits(ctx context.Context, group string, meta topicMetadata) (map[int32]commit, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = group
	asked.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: meta.name, TopicID: meta.id, Partitions: meta.numbers()}}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = []kmsg.OffsetFetchRequestGroup{asked}
	response, err := request.RequestWith(ctx, b)
	all := map[int32]commit{}
	for i := 0; err == nil && i < len(response.Groups); i++ { // which the client also fills for old brokers
		err = kerr.ErrorForCode(response.Groups[i].ErrorCode)
		for _, topic := range response.Groups[i].Topics {
			for _, p := range topic.Partitions {
				err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
				c := commit{p.Offset, *cmp.Or(p.Metadata, new(string))}
				if own, claimed := c.claim(); c.offset >= 0 && (!claimed || own.topic == meta.identity()) {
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
