package etcd

import (
	"context"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Keys with which machines offer a slot to an ensemble that Jubatus hosts, each
// followed by the slot.
const (
	OfferKeys     = offersPath + "/"          // exists as long as the session that offers the slot
	WithdrawnKeys = ownPrefix + "/withdrawn/" // exists if the operator has removed the slot since
)

const offersPath = ownPrefix + "/offers"

// Offer offers a slot to the ensemble until the session ends. If the operator has removed the slot, only a new offer
// takes effect; isNew is false for an offer that continues one from an earlier session.
func (c *Client) Offer(ctx context.Context, slot string, isNew bool) error {
	return c.call(ctx, "create", OfferKeys+slot, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		lease, err := c.session.current()
		if err != nil {
			return err
		}
		var conditions []clientv3.Cmp
		writes := []clientv3.Op{clientv3.OpPut(OfferKeys+slot, "", clientv3.WithLease(lease))}
		if isNew {
			writes = append(writes, clientv3.OpDelete(WithdrawnKeys+slot))
		} else {
			conditions = append(conditions, absent(WithdrawnKeys+slot))
		}
		_, err = etcd.Txn(ctx).If(conditions...).Then(writes...).Commit()
		return c.leaseError(err)
	})
}

// Offers returns slots that machines offer, at most 1000.
func (c *Client) Offers(ctx context.Context) (slots []string, err error) {
	err = c.call(ctx, "list", offersPath, func(ctx context.Context, etcd *clientv3.Client, _ bool) error {
		resp, err := etcd.Get(ctx, OfferKeys, clientv3.WithPrefix(), clientv3.WithKeysOnly(), clientv3.WithLimit(pageSize))
		if err != nil {
			return err
		}
		slots = nil
		for _, kv := range resp.Kvs {
			slots = append(slots, strings.TrimPrefix(string(kv.Key), OfferKeys))
		}
		return nil
	})
	return slots, err
}
