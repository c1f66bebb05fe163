package burst

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// baseline is the engine with the method of that name, which compares each batch with the normal rate
// of a keyword. Every server of a cluster processes all keywords.
type baseline struct {
	options   options   // stored is the number of batches in the history
	series    []*series // in the order of their keywords; call current or catchUp before reading their batches
	backlog   backlog
	scanner   *scanner // nil when the keywords have changed
	now       float64  // the index of the present batch
	found     []uint64 // the set of keywords in a document
	relevant  []int32  // by keyword, in documents that have not been counted yet
	hits      []int    // the keywords whose count in relevant is not 0
	unsettled bool     // whether the present call has changed all series
	diffSent  bool     // whether a diff waits for its result
	mixables  []engine.Mixable

	uncounted, discarded lossWarning
}

// maxIndex limits the indexes of batches to those that a float64 represents exactly.
const maxIndex = 1 << 52

func newBaseline(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	top := config.Read(cfg, "")
	top.String("method")
	parameter := top.Any("parameter")
	if err := top.Err(); err != nil {
		return nil, err
	}
	p := config.Read(parameter, ".parameter")
	optional := func(name string, otherwise int64) int64 {
		if n, ok := p.OptInt64(name); ok {
			return n
		}
		return otherwise
	}
	interval, batches, history := p.Float("batch_interval"), optional("window_batch_size", 5), optional("history_batch_size", 360)
	switch err := p.Err(); {
	case err != nil:
		return nil, err
	case !(0 < interval && interval < 1e100):
		return nil, config.InvalidParameter("0 < batch_interval < 1e100")
	case batches < 1 || history < batches || history > 100000:
		return nil, config.InvalidParameter("1 <= window_batch_size <= history_batch_size <= 100000")
	}
	b := &baseline{options: options{batches: int(batches), interval: interval, stored: int(history)}, now: -maxIndex}
	b.mixables = []engine.Mixable{newCountsMixable(b)}
	b.uncounted = lossWarning{env: env, format: uncountedWarning}
	b.discarded = lossWarning{env: env, format: discardedWarning}
	return b, nil
}

// Handlers implements engine.Engine.
func (b *baseline) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"add_documents":              func(c *engine.Call) error { return b.addDocuments(c, false) },
		"count_documents":            func(c *engine.Call) error { return b.addDocuments(c, true) },
		"get_result":                 engine.Append1(func(out []byte, name string) ([]byte, error) { return b.result(out, name, b.now) }),
		"get_result_at":              b.resultAt,
		"get_all_bursted_results":    engine.Append0(func(out []byte) []byte { return b.bursts(out, b.now) }),
		"get_all_bursted_results_at": engine.Append1(func(out []byte, pos float64) ([]byte, error) { return b.bursts(out, b.index(pos)), nil }),
		"get_all_keywords":           engine.Append0(func(out []byte) []byte { return appendKeywords(out, b.keywords()) }),
		"add_keyword":                engine.Do(readKeyword, b.addKeyword),
		"remove_keyword":             engine.Do1(b.removeKeyword),
		"remove_all_keywords":        engine.Do0(b.clear),
		"clear":                      engine.Do0(b.clear),
	}
}

func (b *baseline) index(pos float64) float64 { return math.Floor(pos / b.options.interval) }

func (b *baseline) keywords() []*keyword {
	all := make([]*keyword, len(b.series))
	for i, s := range b.series {
		all[i] = s.keyword
	}
	return all
}

func (b *baseline) search(name string) (at int, found bool) {
	return slices.BinarySearchFunc(b.series, name, func(s *series, name string) int { return cmp.Compare(s.name, name) })
}

func (b *baseline) addKeyword(k *keyword) (added bool, err error) {
	at, found := b.search(k.name)
	if !found {
		b.closeBacklog()
		b.series, b.scanner = slices.Insert(b.series, at, &series{keyword: k}), nil
	}
	return !found, nil
}

func (b *baseline) removeKeyword(name string) (removed bool, err error) {
	at, found := b.search(name)
	if found {
		b.closeBacklog()
		b.series, b.scanner = slices.Delete(b.series, at, at+1), nil
	}
	return found, nil
}

func (b *baseline) clear() (bool, error) {
	b.closeBacklog()
	b.series, b.scanner, b.now = nil, nil, -maxIndex
	return true, nil
}

// addDocuments counts documents and returns how many of them were counted for every keyword. onlyHere is set if no
// other server receives them.
func (b *baseline) addDocuments(c *engine.Call, onlyHere bool) error {
	rest := c.Args
	check := mpack.Decode(&rest) // a list that is malformed anywhere changes nothing
	for range check.Array() {
		readDocument(check)
	}
	if err := check.Err(); err != nil {
		return err
	}
	c.Acquire()
	if b.backlog.onlyHere != onlyHere {
		b.closeBacklog()
		b.backlog.onlyHere = onlyHere
	}
	if b.scanner == nil {
		b.scanner, b.relevant = newScanner(b.keywords(), rowBudget), make([]int32, len(b.series))
		b.found = make([]uint64, b.scanner.words())
	}
	// Successive documents of one batch are counted together.
	d, counted, index, n := mpack.Decode(&c.Args), int64(0), 0.0, int32(0)
	all := d.Array()
	for range all {
		doc := readDocument(d)
		next := b.index(doc.pos)
		if !(math.Abs(next) < maxIndex) {
			continue
		}
		if next != index {
			counted += b.count(index, n)
			index, n = next, 0
		}
		n++
		b.scan(doc.text)
	}
	counted += b.count(index, n)
	if b.unsettled {
		b.catchUp() // so that a query never computes the trends of a whole history
		b.reportDiscarded()
		b.unsettled = false
	}
	b.uncounted.add(all - int(counted))
	c.Out = mpack.AppendInt(c.Out, counted)
	return nil
}

// reportDiscarded warns of the batches that have been discarded as misplaced. Most keywords have the same ones.
func (b *baseline) reportDiscarded() {
	most := 0
	for _, s := range b.series {
		most = max(most, s.discarded)
		s.discarded = 0
	}
	b.discarded.add(most)
}

// scan adds a text to the counts in b.relevant.
func (b *baseline) scan(text []byte) {
	clear(b.found)
	b.scanner.scan(text, b.found)
	for i, set := range b.found {
		for ; set != 0; set &= set - 1 {
			k := 64*i + bits.TrailingZeros64(set)
			if b.relevant[k] == 0 {
				b.hits = append(b.hits, k)
			}
			b.relevant[k]++
		}
	}
}

// count adds n documents to a batch, and resets b.relevant. It returns n, or 0 if the batch is too
// old for a keyword.
func (b *baseline) count(index float64, n int32) (counted int64) {
	if n == 0 {
		return 0
	}

	inAll, opens := true, false
	if !b.backlog.add(index, n, b.hits, b.relevant) {
		inAll, opens = b.countInSeries(index, n)
	}
	for _, k := range b.hits {
		b.relevant[k] = 0
	}
	b.hits = b.hits[:0]

	if !inAll {
		return 0
	}
	b.now = present(b.now, index, opens, &b.options)
	return int64(n)
}

// countInSeries adds n documents to batch index of each series. It reports whether all have that batch, and if it is new to all.
func (b *baseline) countInSeries(index float64, n int32) (inAll, opens bool) {
	b.applyAll()

	inAll = true
	opened, highest := 0, int32(0)
	for i, s := range b.series {
		batch, isNew := s.change(index, &b.options)
		if batch == nil {
			inAll = false
			continue
		}
		if isNew {
			opened++
		}
		if batch.count().all <= math.MaxInt32-n {
			s.add(batch, count{n, b.relevant[i]}, b.backlog.onlyHere)
		}
		highest = max(highest, batch.count().all)
	}

	if opened > 0 {
		b.backlog.batches = b.backlog.batches[:0] // a new batch can displace another one
	}
	if inAll {
		b.backlog.admit(index, math.MaxInt32-highest)
	}
	b.unsettled = true
	return inAll, opened > 0 && opened == len(b.series)
}

// present returns the present batch after a document. It goes back if the document is too early to be
// merely late: otherwise, one wrong position in the future would hide all bursts until then.
func present(now, index float64, opened bool, o *options) float64 {
	if late := now - index; late < 0 || late > float64(o.stored) || opened && late > float64(o.batches) {
		return index
	}
	return now
}

func (b *baseline) resultAt(c *engine.Call) (err error) {
	d := mpack.Decode(&c.Args)
	name, pos := d.String(), d.Float64()
	if err := d.Err(); err != nil {
		return err
	}
	c.Acquire()
	c.Out, err = b.result(c.Out, name, b.index(pos))
	return err
}

// result appends the window of a keyword that ends with a batch.
func (b *baseline) result(out []byte, name string, index float64) ([]byte, error) {
	at, found := b.search(name)
	if !found {
		return out, fmt.Errorf("the keyword %.100q is not watched: add it with add_keyword", name)
	}
	return b.current(at).window(index, &b.options).append(out), nil
}

// bursts appends {keyword: window} for the keywords that are in a burst in a batch.
func (b *baseline) bursts(out []byte, index float64) []byte {
	b.catchUp()

	var bursting []*series
	for _, s := range b.series {
		if _, weight := s.at(index); weight > 0 {
			bursting = append(bursting, s)
		}
	}
	out = mpack.AppendMapHeader(out, len(bursting))
	for _, s := range bursting {
		out = s.window(index, &b.options).append(mpack.AppendRaw(out, s.name))
	}
	return out
}

// Status implements engine.Engine.
func (b *baseline) Status(set func(key, value string)) {
	var names []string
	for _, s := range b.series {
		names = append(names, s.name)
	}
	set("all_keywords", strings.Join(names, ","))
	set("processed_keywords", strings.Join(names, ","))
}
