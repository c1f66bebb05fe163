package burst

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Errors of models and diffs that are MessagePack, but not valid.
var (
	errOptions = errors.New("the model is one of other parameters")
	errWindow  = errors.New("a window does not fit the configuration")
	errBatch   = errors.New("a batch is not possible")
	errTwice   = errors.New("a keyword comes twice")
	errUnknown = errors.New("a processed keyword is not known")
)

// Pack implements engine.Engine: [options, {keyword: [parameters, [results,
// maximum number of results, start of the oldest that is not mixed]]},
// {processed keyword: [input, batches, interval, maximum number of windows]}].
func (b *Burst) Pack(out []byte) []byte {
	o := &b.options
	current := make([]*keyword, len(b.keywords))
	for i, k := range b.keywords {
		current[i] = k.current(o)
	}
	out = mpack.AppendArrayHeader(out, 3)
	out = mpack.AppendArrayHeader(out, 5)
	out = mpack.AppendInt(out, int64(o.batches))
	out = mpack.AppendFloat64(out, o.interval)
	out = mpack.AppendInt(out, int64(o.stored))
	out = mpack.AppendInt(out, int64(o.reused))
	out = mpack.AppendFloat64(out, o.cut)
	out = mpack.AppendMapHeader(out, len(current))
	for _, k := range current {
		out = k.appendParameters(out)
		out = mpack.AppendArrayHeader(out, 3)
		out = k.appendResults(out, o)
		out = mpack.AppendInt(out, int64(o.stored))
		out = mpack.AppendFloat64(out, k.oldest)
	}
	current = slices.DeleteFunc(current, func(k *keyword) bool { return !k.processed })
	out = mpack.AppendMapHeader(out, len(current))
	for _, k := range current {
		out = mpack.AppendRaw(out, k.name)
		out = mpack.AppendArrayHeader(out, 4)
		out = mpack.AppendArrayHeader(out, len(k.input))
		for _, w := range k.input {
			out = o.appendWindow(out, result{window: w})
		}
		out = mpack.AppendInt(out, int64(o.batches))
		out = mpack.AppendFloat64(out, o.interval)
		out = mpack.AppendInt(out, int64(o.stored))
	}
	return out
}

// appendParameters appends a keyword and the beginning of its value in models
// and diffs: [[scaling, gamma], …].
func (k *keyword) appendParameters(b []byte) []byte {
	b = mpack.AppendRaw(b, k.name)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendFloat64(b, k.scaling)
	return mpack.AppendFloat64(b, k.gamma)
}

func (k *keyword) appendResults(b []byte, o *options) []byte {
	b = mpack.AppendArrayHeader(b, len(k.results))
	for _, r := range k.results {
		b = o.appendWindow(b, r)
	}
	return b
}

// appendWindow appends [batches, start, interval].
func (o *options) appendWindow(b []byte, r result) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = r.appendBatches(b)
	b = mpack.AppendFloat64(b, r.start)
	return mpack.AppendFloat64(b, o.interval)
}

// appendBatches appends [[all, relevant, weight]…], without weights if there are
// none: a window of the input has none.
func (r *result) appendBatches(b []byte) []byte {
	size := 3
	if r.weights == nil {
		size = 2
	}
	b = mpack.AppendArrayHeader(b, len(r.counts))
	for i, n := range r.counts {
		b = mpack.AppendArrayHeader(b, size)
		b = mpack.AppendInt(b, int64(n.all))
		b = mpack.AppendInt(b, int64(n.relevant))
		if i < len(r.weights) {
			b = mpack.AppendFloat64(b, r.weights[i])
		}
	}
	return b
}

// Unpack implements engine.Engine. From a peer's model it takes only what all
// servers share, not which keywords the peer processes or which results it has
// not mixed yet.
func (b *Burst) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	o := &b.options
	d := mpack.Decode(r)
	d.ArrayOf(3)
	o.check(d)
	keywords := o.readKeywords(d)
	o.readInput(d, keywords)
	if err := d.Err(); err != nil {
		return nil, err
	}
	if from == engine.FromPeer {
		for _, k := range keywords {
			k.stop()
			k.oldest, k.since = none, none
		}
	}
	return func() {
		b.pending, b.removed = false, nil // the diff belonged to the previous model
		if b.combine {
			keywords = combined(b.keywords, keywords)
		}
		if from == engine.FromPeer {
			b.keepHistory(keywords)
		}
		b.reset(keywords)
		b.generation = 0
		if b.peers == nil {
			b.assignAll()
		}
		b.assign()
	}, nil
}

// combined returns the keywords of two servers, each from the server that has processed it. Other servers can lack older windows.
func combined(before, next []*keyword) []*keyword {
	for _, k := range before {
		switch i, found := slices.BinarySearchFunc(next, k.name, byName); {
		case !found:
			next = slices.Insert(next, i, k)
		case k.processed && (!next[i].processed || len(k.results) > len(next[i].results)):
			next[i] = k
		}
	}
	return next
}

// keepHistory adds this server's results that precede a peer's oldest, if both servers have that oldest result. MIX
// gives a server that does not process a keyword no results before the first that it has received.
func (b *Burst) keepHistory(peers []*keyword) {
	for _, k := range peers {
		own := b.byName[k.name]
		if own == nil || len(k.results) == 0 {
			continue
		}
		oldest := k.results[len(k.results)-1]
		if i, same := own.place(&b.options, oldest.start); same && slices.Equal(own.results[i].counts, oldest.counts) {
			k.results = append(k.results, own.results[i+1:]...)
			k.results = k.results[:min(len(k.results), b.options.stored)]
		}
	}
}

// check reads a model's options and fails if they differ from the
// configuration.
func (o *options) check(d *mpack.Decoder) {
	d.ArrayOf(5)
	saved := options{int(d.Int64()), d.Float64(), int(d.Int64()), int(d.Int64()), cutThreshold(d.Float64())}
	if saved != *o {
		d.Fail(errOptions)
	}
}

// readKeywords reads the keywords with their results, in the order of their
// names.
func (o *options) readKeywords(d *mpack.Decoder) []*keyword {
	keywords := mpack.Entries(d, func(d *mpack.Decoder) *keyword {
		k := readParameters(d)
		d.ArrayOf(3)
		k.results = o.readWindows(d, "results of a keyword", true)
		o.checkOrder(d, k.results)
		d.Skip()
		if k.oldest = d.Float64(); k.oldest != k.oldest {
			k.oldest = none
		}
		k.since = k.oldest
		return k
	})
	slices.SortFunc(keywords, func(a, b *keyword) int { return strings.Compare(a.name, b.name) })
	for i := 1; i < len(keywords); i++ {
		if keywords[i-1].name == keywords[i].name {
			d.Fail(errTwice)
		}
	}
	return keywords
}

// readInput reads the input of the keywords that are processed.
func (o *options) readInput(d *mpack.Decoder, keywords []*keyword) {
	for range d.Map() {
		i, ok := slices.BinarySearchFunc(keywords, d.String(), byName)
		if d.Err() != nil {
			return
		}
		if !ok {
			d.Fail(errUnknown)
			return
		}
		k := keywords[i]
		if k.processed {
			d.Fail(errTwice)
		}
		k.processed = true
		d.ArrayOf(4)
		windows := o.readWindows(d, "input of a keyword", false)
		o.checkOrder(d, windows)
		for _, w := range windows {
			k.input = append(k.input, w.window)
		}
		for range 3 {
			d.Skip()
		}
	}
}

// checkOrder checks that there are not too many windows, the newest first.
func (o *options) checkOrder(d *mpack.Decoder, windows []result) {
	valid := len(windows) <= o.stored
	for i := 1; i < len(windows); i++ {
		valid = valid && windows[i-1].start > windows[i].start
	}
	if !valid {
		d.Fail(errWindow)
	}
}

// readParameters reads what appendParameters appends.
func readParameters(d *mpack.Decoder) *keyword {
	name := d.String()
	d.ArrayOf(2)
	d.ArrayOf(2)
	k := newKeyword(name, d.Float64(), d.Float64())
	d.Fail(k.check())
	return k
}

// readWindows reads a list of windows.
func (o *options) readWindows(d *mpack.Decoder, what string, weighted bool) []result {
	return mpack.Read(d, func(r *mpack.Reader) ([]result, error) {
		d := mpack.Decode(r)
		windows := mpack.List(d, func(d *mpack.Decoder) result { return o.readWindow(d, weighted) })
		if err := d.Err(); err != nil {
			return nil, fmt.Errorf("%s: %w", what, err)
		}
		return windows, nil
	})
}

// readWindow reads [batches, start, interval], whose batches have weights if
// weighted is set.
func (o *options) readWindow(d *mpack.Decoder, weighted bool) (r result) {
	d.ArrayOf(3)
	if d.Array() != o.batches {
		d.Fail(errWindow)
		return r
	}
	r.counts = make([]count, o.batches)
	size := 2
	if weighted {
		size, r.weights = 3, make([]float64, o.batches)
	}
	for i := range r.counts {
		d.ArrayOf(size)
		c := count{d.Int32(), d.Int32()}
		if c.relevant < 0 || c.relevant > c.all {
			d.Fail(errBatch)
		}
		r.counts[i] = c
		if weighted {
			r.weights[i] = d.Float64()
		}
	}
	r.start = d.Float64()
	if d.Float64() != o.interval || math.IsInf(r.start, 0) || r.start != r.start {
		d.Fail(errWindow)
	}
	return r
}
