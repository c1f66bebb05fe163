package ensemble

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// This file changes an ensemble: its members, and the etcd keys that store its desired membership.

// changeTimeout is the timeout of an attempt to change an ensemble. It is short because attempts are retried, and etcd
// may not answer a change of membership that coincides with another.
const changeTimeout = time.Second

// ensembleClient is a client that can change an ensemble.
type ensembleClient struct {
	*clientv3.Client
}

// etcdClientConfig returns the configuration for an etcd client of the members in slots.
func etcdClientConfig(certs *cert.Folder, slots ...Slot) clientv3.Config {
	c := clientv3.Config{Logger: zap.NewNop(), DialOptions: etcd.DialOptions(certs, false)}
	for _, s := range slots {
		c.Endpoints = append(c.Endpoints, "http://"+s.Addr())
	}
	return c
}

// connectToMembers returns a client of the members in these slots.
func connectToMembers(certs *cert.Folder, slots ...Slot) (*ensembleClient, error) {
	client, err := clientv3.New(etcdClientConfig(certs, slots...))
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", String(slots), err)
	}
	return &ensembleClient{client}, nil
}

// voterSlotsInTouchWithQuorum returns the addresses whose answers show a voter of ensemble that is in contact with a
// majority.
func voterSlotsInTouchWithQuorum(answers map[string]*Answer, ensemble ID) (slots []Slot) {
	for _, address := range sortedKeys(answers) {
		m := answers[address].Member
		if m == nil || m.Learner || m.Ensemble.ID != ensemble || !m.Ensemble.Serves {
			continue
		}
		if slot, err := parseSlot(address); err == nil {
			slots = append(slots, slot)
		}
	}
	return slots
}

// commitWritesIf executes writes in one transaction if all conditions hold, and reports whether they did.
func (c *ensembleClient) commitWritesIf(ctx context.Context, conditions []clientv3.Cmp, writes ...clientv3.Op) (bool, error) {
	resp, err := c.Txn(ctx).If(conditions...).Then(writes...).Commit()
	if err != nil {
		return false, err
	}
	return resp.Succeeded, nil
}

var errChanged = errors.New("the list of members was changed at the same time; try again")

// compareAndSwapDesiredVoters replaces the stored list of the addresses that should have voters with newSlots, and
// executes writes in the same transaction. It returns errChanged if the stored list differs from oldSlots.
func (c *ensembleClient) compareAndSwapDesiredVoters(ctx context.Context, oldSlots, newSlots []string, writes ...clientv3.Op) error {
	condition := clientv3.Compare(clientv3.Value(etcd.MembersKey), "=", joinAddresses(oldSlots))
	if len(oldSlots) == 0 {
		condition = clientv3.Compare(clientv3.CreateRevision(etcd.MembersKey), "=", 0)
	}
	writes = append(writes, clientv3.OpPut(etcd.MembersKey, joinAddresses(newSlots)))
	ok, err := c.commitWritesIf(ctx, []clientv3.Cmp{condition}, writes...)
	if err == nil && !ok {
		err = errChanged
	}
	return err
}

// enableWritesIfAllJoined lets a new ensemble begin to accept writes, provided that every voter in e.Wanted has
// confirmed that it has joined for good (see Record.Permanent). Otherwise, it changes nothing.
func (c *ensembleClient) enableWritesIfAllJoined(ctx context.Context, e *Ensemble) error {
	conditions := []clientv3.Cmp{clientv3.Compare(clientv3.Value(etcd.MembersKey), "=", joinAddresses(e.Wanted))}
	for _, w := range e.Wanted {
		for _, m := range e.membersAt(w) {
			if !m.Learner {
				conditions = append(conditions, clientv3.Compare(clientv3.Value(confirmedKeys+m.ID.String()), "=", w))
			}
		}
	}
	_, err := c.commitWritesIf(ctx, conditions, clientv3.OpPut(openKey, "1"))
	return err
}

// moveMember stores in the ensemble that the member id has moved from oldAddress to the address of newSlot. It retries
// if other members change the list of desired voters at the same time.
func (c *ensembleClient) moveMember(ctx context.Context, id ID, oldAddress string, newSlot Slot, encrypted bool) error {
	if _, err := c.MemberUpdate(ctx, uint64(id), []string{peerURL(newSlot.peerAddr(), encrypted)}); err != nil {
		return err
	}
	// Prefer the address that the ensemble has stored for the member. oldAddress comes from the membership file on the
	// local disk, which is outdated if the process stopped during an earlier move.
	confirmed, err := c.Get(ctx, confirmedKeys+id.String())
	if err != nil {
		return err
	}
	for _, kv := range confirmed.Kvs {
		oldAddress = string(kv.Value)
	}
	confirmation := clientv3.OpPut(confirmedKeys+id.String(), newSlot.String())
	for {
		resp, err := c.Get(ctx, etcd.MembersKey)
		if err != nil {
			return err
		}
		var e Ensemble
		for _, kv := range resp.Kvs {
			e.fillFromEtcdKeys(map[string]string{etcd.MembersKey: string(kv.Value)})
		}
		wanted := slices.Clone(e.Wanted)
		i := slices.Index(wanted, oldAddress)
		if i < 0 || e.shouldHaveVoterAt(newSlot.String()) {
			_, err := c.commitWritesIf(ctx, nil, confirmation)
			return err
		}
		wanted[i] = newSlot.String()
		if err := c.compareAndSwapDesiredVoters(ctx, e.Wanted, parseAndSortAddresses(wanted), confirmation); !errors.Is(err, errChanged) {
			return err
		}
	}
}

// transferLeadership makes another voter the leader. The client must be connected to the present leader.
func (c *ensembleClient) transferLeadership(ctx context.Context, to ID) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err := c.MoveLeader(ctx, uint64(to))
	return err
}

// removeMember removes member id from the ensemble. It also deletes the member's key under confirmedKeys, which records
// that the member has joined for good.
func (c *ensembleClient) removeMember(ctx context.Context, id ID) error {
	if _, err := c.commitWritesIf(ctx, nil, clientv3.OpDelete(confirmedKeys+id.String())); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, err := c.MemberRemove(ctx, uint64(id))
	return err
}

// addMember adds a learner for slot, and removes the slot's earlier members, whose data is lost. The result members
// maps the names of all members to their peer URLs, and the learner must be started with that map.
func (c *ensembleClient) addMember(ctx context.Context, e *Ensemble, slot Slot) (id ID, members map[string]string, err error) {
	for _, m := range e.Members {
		if m.Address != slot.String() && m.Peer != slot.peerAddr() {
			continue
		}
		if err := c.removeMember(ctx, m.ID); err != nil {
			return 0, nil, fmt.Errorf("remove the lost member %s: %w", m.ID, err)
		}
	}
	own := peerURL(slot.peerAddr(), e.Encrypted)
	all, err := c.addLearner(ctx, own)
	if err != nil {
		return 0, nil, fmt.Errorf("add a member: %w", err)
	}
	members = make(map[string]string)
	for _, m := range all {
		name := ID(m.ID).String()
		if slices.Contains(m.PeerURLs, own) {
			id, name = ID(m.ID), slot.String()
		}
		if len(m.PeerURLs) > 0 {
			members[name] = m.PeerURLs[0]
		}
	}
	return id, members, nil
}

// addLearner adds a learner with the URL peer, and returns all members. After an error it checks the list of members,
// because etcd may have added the learner without answering in time.
func (c *ensembleClient) addLearner(ctx context.Context, peer string) ([]*pb.Member, error) {
	adding, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	added, err := c.MemberAddAsLearner(adding, []string{peer})
	if err == nil {
		return added.Members, nil
	}
	all, listing := c.MemberList(ctx)
	if listing != nil || !slices.ContainsFunc(all.Members, func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, peer) }) {
		return nil, err
	}
	return all.Members, nil
}
