package evaluation

import (
	"cmp"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Merge appends the combined evaluation of several servers, given their responses to get_evaluation
// of one service. The baselines come from the servers that report them.
//
// The windows have the latest examples of all servers if the calls had the params of
// optional.AskForLatest. Otherwise, they are the sums of the servers' windows.
func Merge(out []byte, responses [][]byte) ([]byte, error) {
	results, lists := make([][]byte, len(responses)), make([][]byte, len(responses))
	for i, response := range responses {
		results[i], lists[i] = optional.SplitLatest(response)
	}

	if len(results) == 1 {
		return append(out, results[0]...), nil
	}
	if areRankings(results) {
		return mergeRankings(out, results, lists)
	}

	sum := result{precisions: map[string]float64{}}
	var k kind
	for i, encoded := range results {
		r := mpack.NewReader(encoded)
		header := r
		n, err := header.ArrayHeader()
		if err != nil {
			return out, err
		}
		if i == 0 {
			for k = answers; k < rewards && n < k.size(); {
				k++
			}
		}
		d := mpack.Decode(&r)
		next := k.read(d)
		if err := d.Err(); err != nil {
			return out, err
		}
		sum.add(next)
	}
	sum.finish()

	if err := sum.mergeWindows(lists, k.windowMerger()); err != nil {
		return out, err
	}
	return k.append(out, &sum), nil
}

func (r *result) add(next *result) {
	// The servers have the same average precisions, apart from the answers since the last MIX.
	maps.Copy(r.precisions, next.precisions)
	r.total.add(&next.total)
	r.few.add(&next.few)
	r.many.add(&next.many)
	r.curve = append(r.curve, next.curve...)
	r.drifts += next.drifts
	r.extended = r.extended || next.extended
	r.mistakes = append(r.mistakes, next.mistakes...)
}

// finish sorts the added entries by time, and reduces them to the limits of a result.
func (r *result) finish() {
	for _, p := range []*part{&r.total, &r.few, &r.many} {
		p.merge()
	}
	slices.SortStableFunc(r.curve, func(a, b point) int { return cmp.Compare(a.until, b.until) })
	if n := (len(r.curve) + curvePoints - 1) / curvePoints; n > 1 {
		r.curve = merged(r.curve, n)
	}
	slices.SortStableFunc(r.mistakes, func(a, b mistake) int { return cmp.Compare(b.at, a.at) })
	r.mistakes = r.mistakes[:min(len(r.mistakes), maxMistakes)]
}

func (p *part) add(next *part) {
	p.sums.add(next.sums)
	p.baselines.add(&next.baselines)
	p.labels = append(p.labels, next.labels...)
	p.confusion = append(p.confusion, next.confusion...)
}

// merge adds up the entries that belong to the same labels.
func (p *part) merge() {
	labels, pairs := map[string]counts{}, map[[2]string]uint64{}
	for _, l := range p.labels {
		c := labels[l.name]
		labels[l.name] = counts{c.examples + l.examples, c.answers + l.answers, c.right + l.right}
	}
	for _, c := range p.confusion {
		pairs[[2]string{c.label, c.answer}] += c.count
	}
	p.labels, p.confusion = p.labels[:0], p.confusion[:0]
	for name, c := range labels {
		p.labels = append(p.labels, label{name, c})
	}
	for names, n := range pairs {
		p.confusion = append(p.confusion, confusion{names[0], names[1], n})
	}
	p.sort()
}

// read reads what append wrote.
func (k kind) read(d *mpack.Decoder) *result {
	r := &result{precisions: map[string]float64{}}
	r.extended = k.readHeader(d, k.size())
	k.readPart(d, &r.total, r.precisions)
	for _, p := range []*part{&r.few, &r.many} {
		extended := k.readHeader(d, k.members())
		k.readPart(d, p, r.precisions)
		k.readOptional(d, p, extended)
	}
	r.curve = mpack.List(d, k.readPoint)
	r.drifts = d.Uint64()
	if k != rewards {
		r.mistakes = mpack.List(d, func(d *mpack.Decoder) (m mistake) {
			m.encoded = mpack.Read(d, (*mpack.Reader).Object)
			if d.Err() == nil {
				r := mpack.NewReader(m.encoded)
				e := mpack.Decode(&r)
				e.Fields(&m.at)
				d.Fail(e.Err())
			}
			return m
		})
	}
	k.readOptional(d, &r.total, r.extended)
	return r
}

// readHeader reads the header of a struct with n members, and reports whether the optional one follows them.
func (k kind) readHeader(d *mpack.Decoder, n int) bool {
	got := d.Array()
	extended := got == n+1
	if got != n && !extended {
		d.Fail(mpack.ErrLength)
	}
	return extended
}

// readOptional completes a part with its optional member. Without one, each example counts as answered.
func (k kind) readOptional(d *mpack.Decoder, p *part, present bool) {
	n := float64(p.examples)
	if !present {
		p.baselines = baselines{answered: n, weights: n}
		return
	}
	p.baselines = k.readBaselines(d, p.examples)
	if k == values && 0 < p.baselines.unanswered && p.baselines.unanswered <= n {
		p.blanks = uint64(p.baselines.unanswered)
		p.first *= p.terms() / n
		p.second *= p.terms() / n
	}
}

// readPart reads a part into p, and adds the average precisions of its labels to precisions.
func (k kind) readPart(d *mpack.Decoder, p *part, precisions map[string]float64) {
	p.examples = d.Uint64()
	if k != answers {
		k.readMeans(d, &p.sums)
		return
	}
	p.first = float64(d.Uint64())
	d.Skip() // the accuracy
	k.readMeans(d, &p.sums)
	p.labels = mpack.List(d, func(d *mpack.Decoder) (l label) {
		extended := k.readHeader(d, labelFields)
		l.name = d.String()
		l.counts = counts{d.Uint64(), d.Uint64(), d.Uint64()}
		d.Skip() // the precision
		d.Skip() // the recall
		if extended {
			precisions[l.name] = d.Float64()
		}
		return l
	})
	p.confusion = mpack.List(d, func(d *mpack.Decoder) (c confusion) {
		d.Tuple(&c.label, &c.answer, &c.count)
		return c
	})
}

func (k kind) readPoint(d *mpack.Decoder) (p point) {
	shifted := k.readHeader(d, k.pointSize())
	p.until = int64(d.Float64() * 1e9)
	p.examples = d.Uint64()
	if k == answers {
		p.first = float64(d.Uint64())
	}
	k.readMeans(d, &p.sums)
	p.drifts = d.Uint64()
	if shifted {
		p.shift = d.Float64()
	}
	return p
}

// readMeans reads the means that appendMeans appended, and multiplies them by
// the number of examples.
func (k kind) readMeans(d *mpack.Decoder, s *sums) {
	n := float64(s.examples)
	switch k {
	case answers:
		s.second = d.Float64() * n
	case values:
		s.first = d.Float64() * n
		rmse := d.Float64()
		s.second = rmse * rmse * n
	default:
		s.first = d.Float64() * n
	}
}
