package linear

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Diff is what one server, or all, have learned since the last MIX. It stays encoded, and is read in place.
//
// The record of a feature has the length of its name, the name, its count, and a flat.Pair with the squares
// of the tables. A pair of weight and lag follows for each narrow table, or the number of cells, and for
// each a label and such a pair. Integers are varints. Features that all servers know have no name.
type Diff struct {
	wide    bool
	tables  int
	hashes  []uint64
	records []byte
	space   int // about how many numbers its cells take in a table; only known if it was read

	starts    Starts      // only known after SetStarts
	lastNames Attachments // the names in the last two records, if the diff was read
}

// change is a decoded record, with reusable memory.
type change struct {
	name  []byte
	rows  [2]row
	cells []labeled
}

type labeled struct {
	label       int
	weight, lag float32
}

// newDiff returns an empty diff with room for the given number of features.
func (w *weights) newDiff(features int) *Diff {
	const cellBytes = 2 // the bytes for each number in a table
	usual := (len(w.index.names) + cellBytes*w.tables[0].used) / max(w.index.Len(), 1)
	size := features * (8 + 4*len(w.tables) + usual)
	return &Diff{wide: w.wide(), tables: len(w.tables), hashes: make([]uint64, 0, features), records: make([]byte, 0, size)}
}

// Wide reports whether the diff has weights for each label, not one for the log odds of two.
func (d *Diff) Wide() bool { return d.wide }

// push adds a feature. It leaves out cells that are no larger than the error of rounding its
// largest one. A rare feature only keeps the cells of likely labels, as it would in a sparse span.
func (d *Diff) push(hash uint64, c *change) {
	precision := float32(1.0 / 256)
	if count := c.rows[0][countAt]; count > 0 {
		precision = max(precision, 2*likely/count)
	}
	b := roomy(d.records, len(c.name)+16*(len(c.cells)+2))
	b = append(binary.AppendUvarint(b, uint64(len(c.name))), c.name...)
	b = appendPair(binary.AppendUvarint(b, uint64(min(c.rows[0][countAt], math.MaxInt32/2))), c.rows[0][squaresAt], c.rows[1][squaresAt])
	for k := 0; k < d.tables && !d.wide; k++ {
		b = appendPair(b, c.rows[k][weightAt], c.rows[k][lagAt])
	}
	if d.wide {
		var weight, lag float32
		for _, x := range c.cells {
			weight, lag = max(weight, abs(x.weight)), max(lag, abs(x.lag))
		}
		c.cells = slices.DeleteFunc(c.cells, func(x labeled) bool { return abs(x.weight) <= precision*weight && abs(x.lag) <= precision*lag })
		b = binary.AppendUvarint(b, uint64(len(c.cells)))
		for _, x := range c.cells {
			b = appendPair(binary.AppendUvarint(b, uint64(x.label)), x.weight, x.lag)
		}
	}
	d.hashes, d.records = append(d.hashes, hash), b
}

func appendPair(b []byte, x, y float32) []byte {
	return binary.LittleEndian.AppendUint32(b, uint32(flat.NewPair(x, y)))
}

func abs(x float32) float32 { return math.Float32frombits(math.Float32bits(x) &^ (1 << 31)) }

// uvarint reads a varint. It returns the largest int if the varint is not valid.
func uvarint(b []byte) (int, []byte) {
	if len(b) > 0 && b[0] < 0x80 {
		return int(b[0]), b[1:]
	}
	if n, size := binary.Uvarint(b); size > 0 && n < math.MaxInt32 {
		return int(n), b[size:]
	}
	return math.MaxInt, nil
}

// next decodes the first record in b into c, given the number of labels, and returns the remaining records.
func (d *Diff) next(b []byte, c *change, labels int) (rest []byte, valid bool) {
	const largestExponent = 80 // so that numbers are below largest
	excess := uint32(0)
	pair := func() (x, y float32) {
		if len(b) < 4 {
			excess = 1
			return 0, 0
		}
		p := flat.Pair(binary.LittleEndian.Uint32(b))
		b, excess = b[4:], excess|p.Excess(largestExponent)
		return p.Numbers()
	}
	var n int
	if n, b = uvarint(b); n > min(len(b), math.MaxUint16) {
		return nil, false
	}
	c.name, c.rows, c.cells = b[:n], [2]row{}, c.cells[:0]
	n, b = uvarint(b[n:])
	c.rows[0][countAt] = float32(n)
	c.rows[0][squaresAt], c.rows[1][squaresAt] = pair()
	for k := 0; k < d.tables && !d.wide; k++ {
		c.rows[k][weightAt], c.rows[k][lagAt] = pair()
	}
	n = 0
	if d.wide {
		n, b = uvarint(b)
	}
	for ; n > 0; n-- {
		var x labeled
		if x.label, b = uvarint(b); x.label >= labels {
			return nil, false
		}
		x.weight, x.lag = pair()
		c.cells = append(c.cells, x)
	}
	return b, excess == 0 && c.rows[0][squaresAt] >= 0 && c.rows[1][squaresAt] >= 0
}

// Append appends [wide, hashes, records].
func (d *Diff) Append(b []byte) []byte {
	return mpack.AppendRaw(flat.Append(mpack.AppendBool(mpack.AppendArrayHeader(b, 3), d.wide), d.hashes), d.records)
}

// Attachments are two strings of up to 65,535 bytes that travel with a diff. Either may be empty.
type Attachments [2][]byte

// Attach adds attachments, if the diff has the feature with the given hash. They are stored as the names in further records
// of that feature, which change no weight. The second is always in the last record, where a server that knows only one reads it.
func (d *Diff) Attach(hash uint64, a Attachments) {
	if len(a[0])+len(a[1]) == 0 || !slices.Contains(d.hashes, hash) {
		return
	}
	if len(a[0]) > 0 {
		d.push(hash, &change{name: a[0]})
	}
	d.push(hash, &change{name: a[1]})
}

// Attachments returns what Attach has added to a diff that was read.
func (d *Diff) Attachments(hash uint64) (a Attachments) {
	own := slices.Index(d.hashes, hash)
	for i := range a {
		if at := len(d.hashes) - len(a) + i; at > own && d.hashes[at] == hash {
			a[i] = d.lastNames[i]
		}
	}
	return a
}

// Size returns about how many bytes Append appends.
func (d *Diff) Size() int { return 8*len(d.hashes) + len(d.records) }

// ReadDiff reads what Diff.Append wrote for n models and the given number of labels. The diff refers to the decoder's memory.
func ReadDiff(d *mpack.Decoder, n, labels int) *Diff {
	d.ArrayOf(3)
	x := &Diff{wide: d.Bool(), tables: n, hashes: flat.Read[uint64](d), records: d.Raw()}
	var c change
	rest, valid := x.records, x.wide && n == 1 || !x.wide && labels <= 2
	for i := 0; i < len(x.hashes) && valid; i++ {
		rest, valid = x.next(rest, &c, labels)
		x.lastNames = Attachments{x.lastNames[1], c.name}
		if fitsDense(len(c.cells)-1, labels) {
			x.space += 2 * (labels + denseStep - 1)
		} else {
			x.space += 3 * len(c.cells)
		}
	}
	flat.Require(d, valid && len(rest) == 0)
	return x
}

// each yields the changes of a valid diff with the numbers of their features, and adds those that
// are unknown. It also reserves room for the given number of further diffs of the same size.
func (w *weights) each(d *Diff, further int, yield func(id uint32, c *change)) {
	ids, unknown := make([]uint32, len(d.hashes)), 0
	for i, hash := range d.hashes {
		w.index.prefetchAt(d.hashes, i)
		if ids[i] = w.index.Find(hash); ids[i] == 0 {
			unknown++
		}
	}
	w.index.expect(unknown, further)
	for k := range w.tables {
		w.tables[k].expect(unknown, int(float64(d.space)*float64(unknown)/float64(len(ids)+1)), further)
	}
	var c change
	records := d.records
	for i, id := range ids {
		records, _ = d.next(records, &c, math.MaxInt)
		if unknown > 0 {
			w.index.prefetchAt(d.hashes, i)
		}
		if i%ahead == 0 {
			w.tables[0].prefetch(ids[i:min(i+2*ahead, len(ids))])
		}
		if id == 0 {
			if id = w.index.Find(d.hashes[i]); id == 0 { // look again, because the diff may have the feature twice
				id = w.reserve(w.index.Add(d.hashes[i], "", "", c.name))
			}
		}
		yield(id, &c)
	}
}

// ahead is the number of features whose memory is loaded together.
const ahead = 16

// prefetch starts to load the rows and spans of the features in ids, and the cells of the first ones, whose spans the last call
// has loaded.
func (t *table) prefetch(ids []uint32) {
	var lines prefetch.Lines
	for i, id := range ids {
		switch {
		case i >= ahead:
			lines.Add(unsafe.Pointer(&t.rows[id]))
			if t.wide {
				lines.Add(unsafe.Pointer(&t.spans[id]))
			}
		case t.wide && t.spans[id].n > 0:
			cells := t.of(id)
			lines.Add(unsafe.Pointer(&cells[0]))
			lines.Add(unsafe.Pointer(&cells[len(cells)/2]))
		}
	}
	lines.Load()
}

// set sets c to the values of a feature in the tables, times a factor for each table. The count is not scaled.
func (c *change) set(tables []table, id uint32, factors [2]float32) {
	for k := range tables {
		c.rows[k] = tables[k].rows[id]
		for i := range countAt {
			c.rows[k][i] *= factors[k]
		}
	}
	c.cells = c.cells[:0]
	if t := &tables[0]; t.wide {
		t.each(id, func(label int, weight, lag float32) {
			c.cells = append(c.cells, labeled{label, factors[0] * weight, factors[0] * lag})
		})
	}
}

// subtract subtracts the values of a feature in the tables.
func (c *change) subtract(tables []table, id uint32) {
	for k := range tables {
		r := &c.rows[k]
		for i, x := range tables[k].rows[id] {
			r[i] -= x
		}
		r[squaresAt], r[countAt] = max(r[squaresAt], 0), max(r[countAt], 0)
	}
	if t := &tables[0]; t.wide {
		t.each(id, func(label int, weight, lag float32) {
			i := label
			if i >= len(c.cells) || c.cells[i].label != label {
				if i = slices.IndexFunc(c.cells, func(x labeled) bool { return x.label == label }); i < 0 {
					i, c.cells = len(c.cells), append(c.cells, labeled{label: label})
				}
			}
			c.cells[i].weight -= weight
			c.cells[i].lag -= lag
		})
	}
}

// merge adds the row and the cells of a change to a feature, times a factor. The count is added
// whole. numbers maps the change's labels to local labels or -1, and is nil if they are the same.
func (t *table) merge(id uint32, add *row, cells []labeled, factor float32, numbers []int, labels int) {
	r := &t.rows[id]
	r[squaresAt], r[countAt] = r[squaresAt]+float32(factor*add[squaresAt]), r[countAt]+add[countAt]
	if weight, lag := add[weightAt], add[lagAt]; !t.wide && numbers == nil {
		t.add(id, 1, labels, factor*weight, factor*lag)
	} else if weight != 0 || lag != 0 { // only a narrow diff has weights in its rows
		cells = []labeled{{0, -weight / 2, -lag / 2}, {1, weight / 2, lag / 2}}
	}
	var dense []float32
	if t.wide && len(cells) > 0 {
		dense = t.prepare(id, len(cells), labels)
	}
	for _, x := range cells {
		if numbers != nil {
			if x.label >= len(numbers) || numbers[x.label] < 0 {
				continue
			}
			x.label = numbers[x.label]
		}
		if 2*x.label+1 < len(dense) {
			dense[2*x.label] += float32(factor * x.weight)
			dense[2*x.label+1] += float32(factor * x.lag)
		} else {
			t.add(id, x.label, labels, factor*x.weight, factor*x.lag)
		}
	}
}

// prepare makes room for n cells of a feature, and returns them if they are dense for all labels.
func (t *table) prepare(id uint32, n, labels int) (dense []float32) {
	switch s := &t.spans[id]; {
	case s.dense && int(s.n) >= 2*labels:
	case fitsDense(n-1, labels):
		t.convert(id, true, labels)
	case s.n == 0:
		t.resize(id, uint32(3*n))
		t.empty(id, false)
		return nil
	default:
		return nil
	}
	return t.of(id)
}
