package coord

import (
	"crypto/md5"
	"encoding/hex"
	"slices"
	"strconv"
)

// virtualNodes is how many entries one server has on the ring.
const virtualNodes = 8

// VirtualNodes returns the names of a server's entries on the ring: the MD5 of
// its identity, and of its identity with _1 to _7 appended, in lower-case
// hexadecimal. Each entry's data is the identity.
func VirtualNodes(id Identity) []string {
	names := make([]string, virtualNodes)
	for i := range names {
		label := id.String()
		if i > 0 {
			label += "_" + strconv.Itoa(i)
		}
		sum := md5.Sum([]byte(label))
		names[i] = hex.EncodeToString(sum[:])
	}
	return names
}

// Ring is a consistent hash ring: the entries of all servers in order. It
// does not change once built.
type Ring struct {
	hashes []string // the points of the ring, sorted
	owners []Identity
}

// NewRing returns a ring with the given entries. The map's keys are the entries' names, which are their hashes, and its
// values are their servers.
func NewRing(entries map[string]Identity) *Ring {
	r := &Ring{
		hashes: make([]string, 0, len(entries)),
		owners: make([]Identity, len(entries)),
	}
	for hash := range entries {
		r.hashes = append(r.hashes, hash)
	}
	slices.Sort(r.hashes)
	for i, hash := range r.hashes {
		r.owners[i] = entries[hash]
	}
	return r
}

// Len returns the number of hashes on the ring. A server has several of them.
func (r *Ring) Len() int { return len(r.hashes) }

// Successors appends to dst the first n distinct servers on the ring for key, starting at the first entry at or after
// the key's MD5, and returns the result. It appends fewer than n if the ring has fewer servers.
func (r *Ring) Successors(dst []Identity, key []byte, n int) []Identity {
	first := len(dst)
	start := r.firstIndexAtOrAfter(key)
	for i := 0; i < len(r.owners) && len(dst)-first < n; i++ {
		owner := r.owners[(start+i)%len(r.owners)]
		if !slices.Contains(dst[first:], owner) {
			dst = append(dst, owner)
		}
	}
	return dst
}

// firstIndexAtOrAfter returns the index of the first entry at or after the key's MD5, or the
// number of entries if there is none.
func (r *Ring) firstIndexAtOrAfter(key []byte) int {
	sum := md5.Sum(key)
	var text [2 * md5.Size]byte
	hex.Encode(text[:], sum[:])
	// The binary search is written by hand, because slices.BinarySearch would need the array text converted to a
	// string, and that conversion would allocate.
	low, high := 0, len(r.hashes)
	for low < high {
		middle := (low + high) / 2
		if r.hashes[middle] < string(text[:]) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}
