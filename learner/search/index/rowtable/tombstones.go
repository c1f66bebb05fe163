package rowtable

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
)

// tombstones has the times at which rows were removed, so that the replay of an older change does not bring them back. Its keys
// are hashes, because a model must not keep the ids of removed rows.
type tombstones map[uint64]uint64

// maxTombstones is the number at which the older half is dropped.
const maxTombstones = 200_000

// tombstonesPrefix begins the tombstones in a model. They are the id of a removal there, which harms no release that lacks them.
const tombstonesPrefix = "\x00tombstones\x00"

func hashID(id []byte) uint64 {
	h := fnv.New64a()
	h.Write(id)
	return h.Sum64()
}

// time returns when a row was last removed, or 0.
func (s tombstones) time(id []byte) uint64 {
	if len(s) == 0 {
		return 0
	}
	return s[hashID(id)]
}

func (s tombstones) add(id []byte, time uint64) {
	if len(s) >= maxTombstones {
		times := slices.Sorted(maps.Values(s))
		median := times[len(times)/2]
		maps.DeleteFunc(s, func(_, time uint64) bool { return time <= median })
	}
	key := hashID(id)
	s[key] = max(s[key], time)
}

// encode returns tombstonesPrefix, followed by each hash and its time in 8 bytes each.
func (s tombstones) encode() []byte {
	b := []byte(tombstonesPrefix)
	for _, key := range slices.Sorted(maps.Keys(s)) {
		b = binary.BigEndian.AppendUint64(b, key)
		b = binary.BigEndian.AppendUint64(b, s[key])
	}
	return b
}

// decode adds the tombstones in a result of encode. It returns false if b is something else.
func (s tombstones) decode(b []byte) bool {
	b, ok := bytes.CutPrefix(b, []byte(tombstonesPrefix))
	if !ok || len(b)%16 != 0 {
		return false
	}
	for entry := range slices.Chunk(b, 16) {
		s[binary.BigEndian.Uint64(entry)] = min(binary.BigEndian.Uint64(entry[8:]), maxClock/2-1)
	}
	return true
}
