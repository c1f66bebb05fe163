package burst

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// chunk is the number of documents to decode and scan at once. It limits the
// memory of a call.
const chunk = 64

// document is a text at a position. The text aliases the call's arguments.
type document struct {
	pos  float64
	text []byte
}

// scratch is the memory of one call.
type scratch struct {
	documents [chunk]document
	rejected  [chunk]bool
	sets      []uint64 // a set of keywords for each document
	words     int      // the size of each set, in words
}

// addDocuments counts documents and returns how many of them were counted for
// every keyword. Texts are decoded and scanned before the model is locked,
// except those of an unusually long list and those of a call during which
// keywords were added.
func (b *Burst) addDocuments(c *engine.Call) error {
	s, ok := b.scratch.Get().(*scratch)
	if !ok {
		s = &scratch{}
	}
	defer func() {
		clear(s.documents[:])
		b.scratch.Put(s)
	}()
	d := mpack.Decode(&c.Args)
	n := d.Array()
	if n > chunk {
		// A list that is malformed anywhere changes nothing.
		rest := c.Args
		check := mpack.Decode(&rest)
		for range n {
			readDocument(check)
		}
		d.Fail(check.Err())
	}
	m := min(n, chunk)
	s.read(d, m)
	if err := d.Err(); err != nil {
		return err
	}
	scanned := b.scanner.Load()
	if scanned != nil {
		s.scan(scanned, m)
	}
	c.Acquire()
	b.assignFor(c)
	current := b.scanner.Load()
	if current == nil {
		current = newScanner(b.processed(), rowBudget)
		b.scanner.Store(current)
	}
	if current != scanned {
		s.scan(current, m)
	}
	all, counted := n, 0
	for m > 0 {
		counted += b.count(current.keywords, s, m)
		n -= m
		m = min(n, chunk)
		s.read(d, m)
		s.scan(current, m)
	}
	if counted > 0 {
		b.noteCounted(current.keywords)
	}
	b.uncounted.add(all - counted)
	c.Out = mpack.AppendInt(c.Out, int64(counted))
	return nil
}

// read reads m documents.
func (s *scratch) read(d *mpack.Decoder, m int) {
	for i := range m {
		s.documents[i] = readDocument(d)
	}
}

// readDocument reads a [position, text], in which either may be missing.
func readDocument(d *mpack.Decoder) (doc document) {
	n := d.Array()
	if n > 0 {
		doc.pos = d.Float64()
	}
	if n > 1 {
		doc.text = d.Raw()
	}
	for range n - 2 {
		d.Skip()
	}
	return doc
}

// scan finds the keywords in the first m documents.
func (s *scratch) scan(with *scanner, m int) {
	s.words = with.words()
	if n := m * s.words; cap(s.sets) < n {
		s.sets = make([]uint64, n)
	} else {
		s.sets = s.sets[:n]
		clear(s.sets)
	}
	for i := range m {
		with.scan(s.documents[i].text, s.sets[i*s.words:][:s.words])
	}
}

// processed returns the keywords that are processed here.
func (b *Burst) processed() []*keyword {
	var p []*keyword
	for _, k := range b.keywords {
		if k.processed {
			p = append(p, k)
		}
	}
	return p
}

// count counts m documents and returns how many of them were counted for all
// keywords.
func (b *Burst) count(keywords []*keyword, s *scratch, m int) int {
	o := &b.options
	b.recomputeBefore(keywords, s.documents[:m])
	clear(s.rejected[:m])
	for j, k := range keywords {
		word, bit := j/64, uint64(1)<<(j%64)
		for i := range m {
			if !k.add(o, s.documents[i].pos, s.sets[i*s.words+word]&bit != 0) {
				s.rejected[i] = true
			}
		}
	}
	taken := 0
	for i := range m {
		if !s.rejected[i] {
			taken++
		}
	}
	return taken
}

// Results reflect the input at the end of the last call that counted a
// document. They are computed only when a client requests them, or before they
// could change: before the input loses windows, and before documents that may
// be counted for one keyword but not for another, because such a call must not
// change the results.

// recomputeBefore computes the results that must be computed before documents
// are counted.
func (b *Burst) recomputeBefore(keywords []*keyword, documents []document) {
	o := &b.options
	first, last := documents[0].pos, math.Inf(-1)
	for i := range documents {
		if p := documents[i].pos; p > last {
			last = p
		}
	}
	certain, opens := true, false
	for _, k := range keywords {
		certain = certain && k.counts(o, first)
		opens = opens || k.opens(o, last)
	}
	if certain && !opens {
		return
	}
	for _, k := range keywords {
		if k.dirty && (!certain || k.opens(o, last)) {
			k.recompute(o, b.automaton)
		}
	}
}

// noteCounted is called at the end of a call that counted a document.
func (b *Burst) noteCounted(keywords []*keyword) {
	for _, k := range keywords {
		k.touch()
		if k.opened {
			k.recompute(&b.options, b.automaton)
		} else {
			k.dirty = true
		}
	}
}
