package etcd

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/coord"
)

// idsAhead is more than the number of ids that can have been issued after a
// backup.
const idsAhead = 1 << 20

// firstIDKey is the number from which new id generators count. After a restore, a
// new generator may replace one that was created after the backup.
const firstIDKey = ownPrefix + "/first_id"

// AdvanceIDs makes all id generators of a restored ensemble continue with ids
// that are larger than all that can have been issued after the backup. They
// also depend on the time, since the same backup may be restored twice.
func AdvanceIDs(ctx context.Context, c *clientv3.Client, now time.Time) error {
	first, err := c.Get(ctx, firstIDKey)
	if err != nil {
		return fmt.Errorf("advance ids: %w", err)
	}
	if _, err := c.Put(ctx, firstIDKey, strconv.FormatInt(ahead(version(0, first.Kvs), now), 10)); err != nil {
		return fmt.Errorf("advance ids: %w", err)
	}
	marks, err := c.Get(ctx, directoryKey(coord.Models)+"/", clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("advance ids: %w", err)
	}
	for _, mark := range marks.Kvs {
		path := strings.TrimPrefix(string(mark.Key), directoryPrefix)
		if !coord.IsIDGenerator(path) {
			continue
		}
		node, err := c.Get(ctx, path, clientv3.WithKeysOnly())
		if err != nil {
			return fmt.Errorf("advance ids: %w", err)
		}
		var set int64
		if len(node.Kvs) > 0 {
			set = node.Kvs[0].Version
		}
		next := ahead(version(set, []*mvccpb.KeyValue{mark}), now)
		if _, err := c.Put(ctx, string(mark.Key), strconv.FormatInt(next-set, 10)); err != nil {
			return fmt.Errorf("advance ids: %w", err)
		}
	}
	return nil
}

// ahead returns an id that is larger than all that can have been issued after
// last.
func ahead(last int64, now time.Time) int64 { return max(last+idsAhead, now.Unix()*1024) }
