package burst

import "github.com/jubatus/jubatus-go/learner/engine"

// copies is the number of servers that process a keyword.
const copies = 2

// linger is the number of MIXes for which a keyword is still processed here
// after the ring has assigned it to other servers, so that they receive its
// results.
const linger = 5

func (b *Burst) owns(k *keyword) bool {
	return b.peers == nil || b.peers.Owns([]byte(k.name), copies)
}

// unassigned reports whether the ring has changed since keywords were assigned.
func (b *Burst) unassigned() bool {
	if b.peers == nil {
		return false
	}
	g := b.peers.Generation()
	return g != 0 && g != b.generation
}

// assign starts to process the keywords that belong here, if the ring has
// changed. Counting continues from the results that other servers have shared.
func (b *Burst) assign() {
	if b.unassigned() {
		b.generation = b.peers.Generation()
		b.assignAll()
	}
}

func (b *Burst) assignAll() {
	b.reassigned = true
	for _, k := range b.keywords {
		switch owned := b.owns(k); {
		case owned:
			b.process(k, 0)
		case k.processed && k.leaving == 0:
			k.leaving = linger
		}
	}
}

// process processes a keyword, for a number of MIXes or, if that is 0, until it is
// assigned to other servers.
func (b *Burst) process(k *keyword, leaving int) {
	if !k.processed {
		k.start()
		b.scanner.Store(nil)
	}
	k.leaving = leaving
}

// Calls that count documents are recorded with the keywords that are processed, if that set has
// changed, because the ring is not known when calls are replayed.

// assignFor is like assign for a call that counts documents.
func (b *Burst) assignFor(c *engine.Call) {
	if c.Replaying() {
		if a, err := c.Bytes(nil); err == nil && len(a) == len(b.keywords) {
			b.assignAs(a)
		}
		return
	}
	b.assign()
	if b.reassigned && b.peers != nil {
		c.Bytes(b.assignment) //nolint:errcheck // it returns none
	}
	b.reassigned = false
}

// assignment returns for each keyword 0 if it is not processed, and otherwise 1 +
// keyword.leaving.
func (b *Burst) assignment() ([]byte, error) {
	a := make([]byte, len(b.keywords))
	for i, k := range b.keywords {
		if k.processed {
			a[i] = byte(1 + k.leaving)
		}
	}
	return a, nil
}

func (b *Burst) assignAs(a []byte) {
	for i, k := range b.keywords {
		switch {
		case a[i] > 0:
			b.process(k, int(a[i])-1)
		case k.processed:
			k.stop()
			b.scanner.Store(nil)
		}
	}
}

// ownsNew reports whether a keyword that a call adds is processed here.
func (b *Burst) ownsNew(c *engine.Call, k *keyword) bool {
	if b.peers == nil && !c.Replaying() {
		return true
	}
	n, err := c.Number(func() (uint64, error) {
		if b.owns(k) {
			return 1, nil
		}
		return 0, nil
	})
	return err != nil || n == 1 // standalone servers record nothing
}

// leave counts a MIX for the keywords that now belong to other servers.
func (b *Burst) leave() {
	for _, k := range b.keywords {
		if k.leaving == 0 {
			continue
		}
		if k.leaving--; k.leaving == 0 {
			k.stop()
			b.scanner.Store(nil)
		}
	}
}
