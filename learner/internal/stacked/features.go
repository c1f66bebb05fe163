package stacked

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/internal/stacked/linear"
	"github.com/jubatus/jubatus-go/learner/internal/words"
	"github.com/jubatus/jubatus-go/learner/storage/prefetch"
)

// The features of a column with numbers.
const (
	scoreFeature   = iota // the standard score
	presentFeature        // if some rows lack the column
	belowFeature          // outliers
	aboveFeature
	knotFeature // the first of knots+1, of which a rank activates the two nearest

	knots           = 12
	numericFeatures = knotFeature + knots + 1
)

var suffixes = [...]string{"@num", "@present", "@below", "@above", "@rank"}

// The larger the value of a feature is, the faster models learn from it.
const (
	constantValue = 2
	numberValue   = 0.5
	categoryValue = 0.7
	productValue  = 0.2
	textLength    = 1.5  // the largest length of the words of a cell
	vectorLength  = 3    // of a typical vector
	furthest      = 5    // standard deviations
	usualNumbers  = 16   // beyond which all numbers of a row are scaled down
	fewNumbers    = 20   // that have products
	frequentShare = 0.25 // of all rows, from which on a column has products
)

// features are those of a row, with reusable memory.
type features struct {
	model *Model
	row   *rows.Row
	adds  bool // whether unknown features are added to the model

	vectors [2]linear.Vector // the second is for a regression's logarithm
	inputs  deep.Inputs
	origins []*rows.Key // of the categories
	numbers []number
	known   bool // whether the model has learned any of the row's columns
	pairs   pairs
	lines   prefetch.Lines
}

// number is a number of a column that has a shape.
type number struct {
	key    *rows.Key
	column *column
	x      float64
	rank   float64
	bin    int
	raw    float32 // its factors in products
	log    float32
}

// pairs caches the features of products, because most rows have the same columns.
type pairs struct {
	columns []int32
	ids     []uint32
	stamp   uint64
	known   int // the model's features, if some of the ids were unknown; otherwise 0
	of      []*number
}

// resolve gives the cells of a row the readings that depend on what the model has learned.
func (t *catalog) resolve(row *rows.Row) error {
	for i := 0; i < len(row.Cells); i++ {
		switch x := &row.Cells[i]; {
		case x.Kind == cell.Number:
			if c := t.find(x.Key); c != nil && c.tally[cell.Time] > c.tally[cell.Number] && !x.Key.Declared() {
				if when, ok := cell.UnixTime(x.Number); ok {
					x.Kind, x.Number, x.Quoted = cell.Time, cell.Seconds(when), false
				}
			}
		case x.Kind == cell.Vector:
			if err := t.check(x); err != nil {
				return err
			}
		case x.Instead > 0:
			c, n := t.find(x.Key), int(x.Instead)
			if x.Instead = 0; c != nil && c.tally[cell.Set] > 0 || x.Quoted && t.find(row.Cells[i+1].Key) == nil {
				row.Cells = slices.Delete(row.Cells, i+1, i+1+n)
			} else {
				row.Cells = slices.Delete(row.Cells, i, i+1)
				i--
			}
		}
	}
	return nil
}

// set sets the features of a resolved row. The slots of its categories are loaded while the numbers are computed.
func (f *features) set(m *Model, row *rows.Row, adds bool) {
	f.model, f.row, f.adds, f.known = m, row, adds, false
	f.numbers, f.origins = f.numbers[:0], f.origins[:0]
	f.inputs.Reset()
	first, second := &f.vectors[0], &f.vectors[1]
	first.Reset()
	second.Reset()
	for i := range row.Cells {
		switch x := &row.Cells[i]; x.Kind {
		case cell.Category:
			m.linear.Index().Prefetch(x.Hash, &f.lines)
		case cell.Number, cell.Time:
			if c := m.catalog.find(x.Key); c != nil && c.numeric >= 0 && m.catalog.numeric[c.numeric].Cuts() > 0 {
				f.numbers = append(f.numbers, number{})
				n := &f.numbers[len(f.numbers)-1]
				n.key, n.column, n.x = x.Key, c, x.Number
			}
		}
	}
	f.lines.Load()
	f.addNumbers()
	f.addProducts()
	shared := len(first.IDs) // from here on, both models have the same values
	for i := range row.Cells {
		if x := &row.Cells[i]; x.Kind == cell.Category && f.known {
			f.addCategory(x.Key, x.Hash, "$", x.Text, true)
		} else {
			f.addCell(x)
		}
	}
	// The constant grows with the first rows. Otherwise the order of a few examples would count more than their values.
	constant := constantValue * min(m.rows()/50, 1)
	if m.totals.all[numbersAt] == 0 { // only numbers need it to be large, and its noise would drown words
		constant /= 4
	}
	first.Append(f.feature(0, "constant", "", nil), float32(constant))
	first.Words = first.Pad()
	for i := 0; i < len(row.Cells) && len(row.Words) > 0; i++ {
		if x := &row.Cells[i]; x.Kind != cell.Vector && x.From < x.To {
			f.addWords(x)
		}
	}
	if first.Pad(); m.regression {
		second.IDs, second.Values, second.Words = append(second.IDs, first.IDs[shared:]...), append(second.Values, first.Values[shared:]...), first.Words
	}
}

// addCell adds the features of a cell, except for its words and for what its shape makes of a number.
func (f *features) addCell(x *rows.Cell) {
	t := &f.model.catalog
	c := t.find(x.Key)
	unrecorded := c == nil && !t.hasRoom(x.Key.Name)
	f.known = f.known || x.Kind != cell.Ignored && (unrecorded || c != nil && c.tally[dataAt] > 0)
	switch x.Kind {
	case cell.Category:
		f.addCategory(x.Key, x.Hash, "$", x.Text, true)
	case cell.Number:
		if unrecorded { // it can only be compressed
			size := math.Copysign(min(math.Log1p(math.Abs(x.Number)), furthest), x.Number)
			f.vectors[0].Append(f.feature(derived(x.Key, scoreFeature), x.Key.Name, suffixes[scoreFeature], nil), float32(size*numberValue))
		}
		if x.Coded || c != nil && c.coded() && !x.Key.Declared() && x.Number == math.Trunc(x.Number) {
			digits := f.row.Digits(x)
			f.addCategory(x.Key, rows.Hash(x.Key.Hash, digits), "$", digits, true)
		}
	case cell.Time:
		f.addClock(x)
	case cell.Vector:
		f.addVector(x, c)
	}
}

// maxName is the number of bytes of a key, and of a value, in the name of a feature.
const maxName = maxKey

// feature returns the number of a feature, or 0.
func (f *features) feature(hash uint64, key, infix string, value []byte) uint32 {
	if id := f.model.linear.Index().Find(hash); id != 0 || !f.adds {
		return id
	}
	return f.add(hash, key, infix, value)
}

func (f *features) add(hash uint64, key, infix string, value []byte) uint32 {
	return f.model.linear.Add(hash, key[:min(len(key), maxName)], infix, value[:min(len(value), maxName)])
}

// addCategory adds a category. The network gets it if input is set, once the model knows it.
func (f *features) addCategory(key *rows.Key, hash uint64, infix string, value []byte, input bool) {
	id := f.model.linear.Index().Find(hash)
	if id != 0 && input && f.model.network != nil && id <= f.model.settled {
		f.inputs.Categories, f.origins = append(f.inputs.Categories, deep.Slot(hash)), append(f.origins, key)
	} else if id == 0 && f.adds {
		id = f.add(hash, key.Name, infix, value)
	}
	f.vectors[0].Append(id, categoryValue)
}

// derived returns the hash of a feature that is derived from a column's values. No word has it.
func derived(key *rows.Key, n int) uint64 { return rows.Fold(uint64(n), key.Hash) }

// addClock adds the place of a time in the day, the week and the year.
func (f *features) addClock(x *rows.Cell) {
	const hour, dayHour, weekday, month, waves = 100, 200, 300, 400, 500 // the first numbers of derived features
	t := time.UnixMilli(int64(x.Number*1e3) + 1e3*int64(x.Detail)).UTC()
	var memory [16]byte
	digits, day, offset := strconv.AppendInt(memory[:0], int64(t.Hour()), 10), "@workday_hour$", 0
	if t.Weekday()%6 == 0 {
		day, offset = "@weekend_hour$", 24
	}
	f.addCategory(x.Key, derived(x.Key, hour+t.Hour()), "@hour$", digits, true)
	f.addCategory(x.Key, derived(x.Key, dayHour+offset+t.Hour()), day, digits, false)
	f.addCategory(x.Key, derived(x.Key, weekday+int(t.Weekday())), "@weekday$", append(memory[:0], t.Weekday().String()...), true)
	f.addCategory(x.Key, derived(x.Key, month+int(t.Month())), "@month$", append(memory[:0], t.Month().String()...), true)
	// Neighboring hours learn from each other through these.
	sin, cos := math.Sincos((float64(t.Hour()) + float64(t.Minute())/60) * (2 * math.Pi / 24))
	f.vectors[0].Append(f.feature(derived(x.Key, waves), x.Key.Name, "@hour_sin", nil), float32(sin*categoryValue))
	f.vectors[0].Append(f.feature(derived(x.Key, waves+1), x.Key.Name, "@hour_cos", nil), float32(cos*categoryValue))
}

// addVector adds the elements of a vector. All vectors of a column are scaled by the same factor.
func (f *features) addVector(x *rows.Cell, c *column) {
	typical := x.Number
	if c != nil && c.numeric >= 0 {
		typical = max(f.model.catalog.numeric[c.numeric].Raw.Mean, x.Number/furthest)
	}
	for _, e := range f.row.Elements[x.From:x.To] {
		if e.Value != 0 && typical > 0 {
			f.vectors[0].Append(f.feature(derived(e.Key, numericFeatures), e.Key.Name, suffixes[scoreFeature], nil), float32(e.Value/typical*vectorLength))
		}
	}
}

// addOfNumber adds one of the features of a number, with its values for both models.
func (f *features) addOfNumber(n *number, which int, raw, log float64) {
	id := n.column.features[which]
	if id == 0 {
		if id = f.feature(derived(n.key, which), n.key.Name, suffixes[min(which, knotFeature)], nil); f.adds {
			n.column.features[which] = id
		}
	}
	if f.vectors[0].Append(id, float32(raw)); f.model.regression {
		f.vectors[1].Append(id, float32(log))
	}
}

func clip(x, limit float64) float64 {
	if x > limit {
		return limit
	}
	if x < -limit {
		return -limit
	}
	return x
}

// addNumbers adds the features of the numbers with shapes.
func (f *features) addNumbers() {
	const (
		furthestFactor = 2.5 // standard deviations in products
		furthestAmount = 100 // the same in a regression, whose target may grow with a number
	)
	m := f.model
	value := numberValue * min(1, math.Sqrt(usualNumbers*m.rows()/m.totals.all[numbersAt]))
	for i := range f.numbers { // in a loop of their own, the searches overlap
		n := &f.numbers[i]
		n.rank, n.bin = m.catalog.numeric[n.column.numeric].Place(n.x)
	}
	for i := range f.numbers {
		n := &f.numbers[i]
		s := &m.catalog.numeric[n.column.numeric]
		raw, log, limit := s.Raw.Score(n.x), 0.0, float64(furthest)
		if m.regression {
			log, limit = s.Log.Score(s.Squash(n.x)), furthestAmount
		}
		if n.x < s.Low || n.x > s.High {
			which := belowFeature
			if limit = furthest; n.x > s.High {
				which = aboveFeature
			}
			f.addOfNumber(n, which, value, value)
		}
		n.raw, n.log = float32(clip(raw, furthestFactor)), float32(clip(log, furthestFactor))
		f.addOfNumber(n, scoreFeature, clip(raw, limit)*value, clip(log, furthest)*value)
		if n.column.numbers() < m.rows() {
			f.addOfNumber(n, presentFeature, value, value)
		}
		if s.Cuts() > 2 {
			knot := min(int(n.rank*knots), knots-1)
			upper := (n.rank*knots - float64(knot)) * value
			f.addOfNumber(n, knotFeature+knot, value-upper, value-upper)
			f.addOfNumber(n, knotFeature+knot+1, upper, upper)
		}
		if m.network != nil {
			f.inputs.Columns, f.inputs.Numbers = append(f.inputs.Columns, uint32(n.column.numeric)), append(f.inputs.Numbers, n.x)
		}
	}
}

// addProducts adds those of all pairs of numbers in frequent columns, if there are few.
func (f *features) addProducts() {
	m, p := f.model, &f.pairs
	p.of = p.of[:0]
	for i := range f.numbers {
		if n := &f.numbers[i]; n.column.numbers() >= frequentShare*m.rows() {
			if p.of = append(p.of, n); len(p.of) > fewNumbers {
				return
			}
		}
	}
	same := p.stamp == m.catalog.stamp && (p.known == 0 || !f.adds && p.known == m.linear.Index().Len()) &&
		slices.EqualFunc(p.of, p.columns, func(n *number, column int32) bool { return n.column.numeric == column })
	if !same {
		f.findProducts()
	}
	for model := range m.models() {
		var factors [fewNumbers]float32
		v := &f.vectors[model]
		v.IDs, v.Values = append(v.IDs, p.ids...), slices.Grow(v.Values, len(p.ids))
		for i, n := range p.of {
			if factors[i] = n.raw; model > 0 {
				factors[i] = n.log
			}
			a, start := factors[i]*productValue, len(v.Values)
			v.Values = v.Values[:start+i]
			for j, products := 0, v.Values[start:]; j < len(products); j++ {
				products[j] = a * factors[j]
			}
		}
	}
}

// findProducts looks up the features of the products. Those that are unknown keep their places, with no weights.
func (f *features) findProducts() {
	p := &f.pairs
	p.columns, p.ids, p.stamp, p.known = p.columns[:0], p.ids[:0], f.model.catalog.stamp, 0
	for i, n := range p.of {
		p.columns = append(p.columns, n.column.numeric)
		for _, other := range p.of[:i] {
			hash := rows.Fold(derived(n.key, scoreFeature), other.key.Hash)
			id := f.model.linear.Index().Find(hash)
			if id == 0 && f.adds {
				id = f.add(hash, min(n.key.Name, other.key.Name), "@num&"+max(n.key.Name, other.key.Name)+"@num", nil)
			} else if id == 0 {
				p.known = max(f.model.linear.Index().Len(), 1)
			}
			p.ids = append(p.ids, id)
		}
	}
}

// addWords weights the words of a cell by tf-idf, and scales them together. A compound that is unknown
// does not weaken its words.
func (f *features) addWords(x *rows.Cell) {
	m, v := f.model, &f.vectors[0]
	start, squares, n := len(v.IDs), 0.0, 0.0
	all := math.Log(m.rows() + 2)
	for i := x.From; i < x.To; i++ {
		const ahead = 32
		if (i-x.From)%ahead == 0 {
			for j := i; j < min(i+ahead, x.To); j++ {
				m.linear.Index().Prefetch(f.row.Words[j].Hash, &f.lines)
			}
			f.lines.Load()
		}
		w := &f.row.Words[i]
		id := f.feature(w.Hash, x.Key.Name, "$", w.Text)
		count := m.linear.Count(id)
		value := max(all-logOf(count+1), 0)
		if w.Count > 1 {
			value *= 1 + logOf(float32(w.Count))
		}
		if v.Append(id, float32(value)); count > 0 || !words.IsCompound(w.Text) {
			squares, n = squares+value*value, n+1
		}
	}
	scale := float32(min(categoryValue*math.Sqrt(math.Sqrt(n)), textLength) / math.Sqrt(squares+1e-9))
	for i := start; i < len(v.Values); i++ {
		v.Values[i] *= scale
	}
}

// logs are the logarithms of the counts of most words.
var logs = func() (logs [1024]float64) {
	for n := range logs {
		logs[n] = math.Log(float64(n))
	}
	return logs
}()

func logOf(count float32) float64 {
	if count < float32(len(logs)) {
		return logs[int(count)]
	}
	return math.Log(float64(count))
}
