package stat

import (
	"errors"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file lets an owner collect its keys from the other servers, if the ring gives each key two owners.
// Collection is pull-only, because all owners collect whenever one of them may have missed an update.

// The methods that only servers call. putKeys is only used in journals.
const (
	listKeys = "list_keys_here"
	getKeys  = "get_keys_here"
	putKeys  = "put_keys_here"
)

const (
	copies = 2

	// listedKeys is about the largest number of digests in a message.
	listedKeys = 1 << 16
	// messageSize is the size in bytes at which no more copies are added to a message.
	messageSize = 1 << 20
	// valuesAtOnce is about the largest number of values that are fetched from a server before they are stored.
	valuesAtOnce = 1 << 18
	// maxKeysAtOnce limits the keys that are stored while the model stays locked.
	maxKeysAtOnce = 500
)

var errReplaced = errors.New("the model was replaced meanwhile")

// digests maps keys to the digests of a server's copies.
type digests map[string]uint64

type other = engine.Other[digests]

// collection is the state of a call of Collect.
type collection struct {
	*perKey
	call   *engine.Call
	others *engine.Others[digests]
	epoch  uint64

	// mostKeys is the number of keys on the server that has the most.
	mostKeys int

	// releasing is set if the copies of other owners' keys may be dropped.
	releasing bool
}

// Collect implements engine.Collector.
func (s *perKey) Collect(c *engine.Call) error {
	if !engine.Doubled(s.env.Peers) {
		return nil
	}
	others, err := engine.NewOthers[digests](c.Context, s.env.Peers)
	if err != nil {
		return err
	}
	x := collection{perKey: s, call: c, others: others, releasing: s.env.Peers.Releasing(c.Context)}
	c.RLock()
	x.epoch, x.mostKeys = s.epoch(), len(s.windows)+len(s.removals.byKey)
	unmarked := !s.hasCopies && !s.Empty()
	c.Unlock()

	// Even if this server collects nothing, its files must record that other servers have the same values.
	if unmarked {
		c.Lock()
		s.record(c, copyList{})
		c.Unlock()
	}

	x.listOthers(0, 0) // fetch only the number of keys on each server
	parts := uint32(1 + x.mostKeys/listedKeys)
	keysAtOnce := int(min(max(valuesAtOnce/s.size, 1), maxKeysAtOnce))
	for part := uint32(0); part < parts && len(others.List) > 0; part++ {
		x.listOthers(part, parts)
		for keys := range slices.Chunk(x.dueKeys(s.digests(c, part, parts)), keysAtOnce) {
			if err := x.reconcile(keys); err != nil {
				return err
			}
		}
	}
	return others.Err()
}

// record journals that a collection has replaced some copies. The call has locked the model for writing.
func (s *perKey) record(c *engine.Call, replaced copyList) {
	s.hasCopies = true
	c.Instead(putKeys, replaced.encode())
}

// epoch returns the model's epoch. The model is locked.
func (s *perKey) epoch() uint64 {
	if s.env.Epoch == nil {
		return 0
	}
	return s.env.Epoch()
}

// listOthers gets the digests of the keys in one of several parts.
func (x *collection) listOthers(part, parts uint32) {
	x.others.Each(func(o *other) error {
		answer, err := o.Call(x.call.Context, listKeys, mpack.AppendUint(nil, uint64(part)), mpack.AppendUint(nil, uint64(parts)))
		if err != nil {
			return err
		}
		d := decodeString(answer)
		d.ArrayOf(2)
		x.mostKeys = max(x.mostKeys, int(d.Uint32()))
		o.Data = digests{}
		for n := d.Map(); n > 0 && d.Err() == nil; n-- {
			key := d.String()
			o.Data[key] = d.Uint64()
		}
		return d.Err()
	})
}

// dueKeys returns this server's keys of which another server has a different copy, and the keys that it may drop.
func (x *collection) dueKeys(own digests) []string {
	due := map[string]bool{}
	for _, o := range x.others.List {
		for key, digest := range o.Data {
			if own[key] != digest && x.owns(key) {
				due[key] = true
			}
		}
	}
	for key := range own {
		if x.releasing && !x.owns(key) {
			due[key] = true
		}
	}
	return slices.Sorted(maps.Keys(due))
}

func (x *collection) owns(key string) bool { return x.env.Owns([]byte(key), copies) }

// reconcile fetches all copies of the keys, and updates this server's copies accordingly.
func (x *collection) reconcile(keys []string) error {
	fetched := map[string]map[engine.Peer]keyCopy{}
	owners := map[string][]engine.Peer{}
	for _, key := range keys {
		fetched[key] = map[engine.Peer]keyCopy{}
		var err error
		if owners[key], err = x.env.Peers.Owners(x.call.Context, []byte(key), copies); err != nil {
			return err
		}
	}
	x.others.Each(func(o *other) error { return x.fetch(o, keys, fetched) })

	x.call.Lock()
	defer x.call.Unlock()
	var changed copyList
	defer func() { x.record(x.call, changed) }()
	if x.perKey.epoch() != x.epoch {
		return errReplaced
	}
	for _, key := range keys {
		own := x.copyOf(key)
		if next := x.resolve(own, owners[key], fetched[key]); !next.equal(own) {
			x.replace(next)
			changed.add(next)
			x.call.Learned++
		}
	}
	return nil
}

// resolve returns the copy of a key that this server should have instead of own.
func (x *collection) resolve(own keyCopy, owners []engine.Peer, fetched map[engine.Peer]keyCopy) keyCopy {
	merged := keyCopy{key: own.key}
	isOwner := slices.ContainsFunc(owners, func(p engine.Peer) bool { return p.Self })
	if !isOwner {
		// This server may have stood in for an owner since the owners last collected.
		needed := slices.ContainsFunc(owners, func(p engine.Peer) bool { return !fetched[p].merge(own, x.size).equal(fetched[p]) })
		if needed || !x.releasing {
			return own
		}
		return merged
	}

	// The owners come first, in their order, so that they agree on the unstamped values.
	for _, p := range owners {
		if p.Self {
			merged = merged.merge(own, x.size)
		} else {
			merged = merged.merge(fetched[p], x.size)
		}
	}
	for _, o := range x.others.List {
		if c, ok := fetched[o.Peer]; ok && !slices.Contains(owners, o.Peer) {
			merged = merged.merge(c, x.size)
		}
	}
	return merged
}

// fetch adds the copies that another server has of the keys to fetched.
func (x *collection) fetch(o *other, keys []string, fetched map[string]map[engine.Peer]keyCopy) error {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		_, listed := o.Data[key]
		return !listed
	})
	for len(keys) > 0 {
		list := mpack.AppendArrayHeader(nil, len(keys))
		for _, key := range keys {
			list = mpack.AppendRaw(list, key)
		}
		answer, err := o.Call(x.call.Context, getKeys, list)
		if err != nil {
			return err
		}

		d := decodeString(answer)
		received := mpack.List(d, x.readCopy)
		if len(received) == 0 || len(received) > len(keys) {
			d.Fail(mpack.ErrLength)
		}
		if err := d.Err(); err != nil {
			return err
		}
		for i, c := range received {
			fetched[keys[i]][o.Peer] = c
		}
		keys = keys[len(received):]
	}
	return nil
}

// digests returns the digests of the keys in one of several parts. Calls can change keys meanwhile.
func (s *perKey) digests(c *engine.Call, part, parts uint32) digests {
	result := digests{}
	if part >= parts {
		return result
	}
	c.RLock()
	keys := s.knownKeys()
	c.Unlock()

	for _, key := range keys {
		if crc32.ChecksumIEEE([]byte(key))%parts != part {
			continue
		}
		c.RLock()
		own := s.copyOf(key)
		c.Unlock()
		result[key] = own.digest()
	}
	return result
}

// list is the handler of listKeys. Its result is a string with [number of all keys, {key: digest}].
func (s *perKey) list(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	part, parts := d.Uint32(), d.Uint32()
	if err := d.Err(); err != nil {
		return err
	}
	c.RLock()
	total := len(s.windows) + len(s.removals.byKey)
	c.Unlock()

	listed := s.digests(c, part, parts)
	b := mpack.AppendUint(mpack.AppendArrayHeader(nil, 2), uint64(total))
	b = mpack.AppendMapHeader(b, len(listed))
	for key, digest := range listed {
		b = mpack.AppendUint(mpack.AppendRaw(b, key), digest)
	}
	c.Out = mpack.AppendRaw(c.Out, b)
	return nil
}

// get is the handler of getKeys. Its result has the copies of the first keys, as many as fit into a message.
func (s *perKey) get(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	keys := mpack.List(d, (*mpack.Decoder).String)
	if err := d.Err(); err != nil {
		return err
	}

	var list copyList
	c.Acquire()
	for ; len(keys) > 0 && len(list.encoded) < messageSize; keys = keys[1:] {
		list.add(s.copyOf(keys[0]))
	}
	c.Out = append(c.Out, list.encode()...)
	return nil
}

// put is the handler of putKeys.
func (s *perKey) put(c *engine.Call) error {
	d := decodeString(c.Args.Rest())
	list := mpack.List(d, s.readCopy)
	if err := d.Err(); err != nil {
		return err
	}

	c.Acquire()
	for _, next := range list {
		s.replace(next)
	}
	s.hasCopies = true
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// copyList is a list of copies that is being encoded.
type copyList struct {
	n       int
	encoded []byte
}

func (l *copyList) add(c keyCopy) {
	l.n++
	l.encoded = c.append(l.encoded)
}

// encode returns a string that contains the list.
func (l *copyList) encode() []byte {
	return mpack.AppendRaw(nil, append(mpack.AppendArrayHeader(nil, l.n), l.encoded...))
}

// decodeString returns a decoder for the content of an encoded string.
func decodeString(encoded []byte) *mpack.Decoder {
	outer := mpack.NewReader(encoded)
	content, err := outer.Raw()
	d := mpack.Decode(new(mpack.NewReader(content)))
	d.Fail(err)
	return d
}
