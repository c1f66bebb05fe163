package budget

import (
	"cmp"
	"slices"
)

// request is an account whose owner waits for its client or for memory.
type request struct {
	account *Account
	serial  uint64 // the order of arrival; lower for older requests
	size    int64
	wanted  int64 // additional bytes that the request waits for
	waits   bool  // the others must make room for it
}

// fits reports whether n more bytes may be allocated. used is the total of all accounts, including the n bytes.
func fits(limit, used, n int64) bool {
	if n > Small {
		limit -= limit / 8
	}
	return used <= limit
}

// victims returns which requests to refuse, so that there is memory for the one that
// waits: the largest, and the oldest of those that are equally large. Requests count with
// what they want, so the one that waits may be refused itself.
func victims(all []request, limit, used int64) []request {
	slices.SortFunc(all, func(a, b request) int {
		return cmp.Or(cmp.Compare(b.size+b.wanted, a.size+a.wanted), cmp.Compare(a.serial, b.serial))
	})
	i := slices.IndexFunc(all, func(r request) bool { return r.waits })
	more := all[i].wanted
	for n, r := range all {
		if fits(limit, used+more, more) {
			return all[:n]
		}
		used -= r.size
		if r.waits {
			return all[:n+1]
		}
	}
	return all
}
