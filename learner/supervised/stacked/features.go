package stacked

import (
	"math"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/features/words"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/linear"
)

// The larger the value of a feature is, the faster models learn from it.
const (
	constantValue = 2
	numberValue   = 0.5
	categoryValue = 0.7
	productValue  = 0.2
	textLength    = 1.5  // the largest length of the words of a cell
	vectorLength  = 3    // the length of a typical vector
	furthest      = 5    // the limit of a standard score
	usualNumbers  = 16   // in rows with more numbers, all of them are scaled down
	frequentShare = 0.25 // a column has products if at least this share of all rows has it
)

// constantHash is the hash of the feature that every row has.
const constantHash = 0

// features are the features of a row, with reusable memory. They point into the row and the model, and are valid until either
// changes.
type features struct {
	ensemble *ensemble
	row      *rows.Row
	adds     bool // whether unknown features are added to the model

	admission admission
	skipped   []*rows.Key // the column of each unknown feature that was not admitted

	vectors [2]linear.Vector // the second is for a regression's logarithm
	inputs  deep.Inputs
	origins []*rows.Key // the column of each category among the inputs
	numbers []number
	special []int // the indexes of the numbers that may have features besides those of their shapes
	known   bool  // whether the model has learned any of the row's columns
	pairs   pairs
	hashes  []uint64 // reusable memory for Prefetch
}

// set sets the features of a resolved row. The slots of its categories are loaded while the numbers are computed.
func (f *features) set(e *ensemble, row *rows.Row, adds bool) {
	f.ensemble, f.row, f.adds = e, row, adds
	f.known = false
	f.numbers, f.origins, f.skipped = f.numbers[:0], f.origins[:0], f.skipped[:0]
	f.inputs.Reset()
	first, second := &f.vectors[0], &f.vectors[1]
	first.Reset()
	second.Reset()

	if !e.resolved(row) {
		f.hashes = categoryHashes(f.hashes, row)
		e.linear.Index().Prefetch(f.hashes)
	}

	// Numbers and their products have other values in each linear model, so they go into both vectors.
	f.placeNumbers()
	f.addNumbers()
	f.addProducts()
	shared := len(first.IDs)
	first.Counted = shared

	// All further features go into the first vector, and are copied at the end.
	f.addCategories()
	for _, i := range f.special {
		f.addSpecial(&row.Numbers[i])
	}
	for i := range row.Cells {
		x := &row.Cells[i]
		if x.Kind == cell.Vector {
			f.addVector(x)
		}
		if !f.known && x.Kind != cell.Ignored {
			f.known = e.knows(x.Key)
		}
	}

	// The constant grows with the first rows. Otherwise the order of a few examples would count more than their values.
	constant := constantValue * min(e.rows()/50, 1)
	if e.totals.all[numbersAt] == 0 { // only numbers need it to be large, and its noise would drown words
		constant /= 4
	}
	first.Append(f.essential(constantHash, "constant", ""), float32(constant))

	first.Words = first.Pad()
	for i := range row.Cells {
		if x := &row.Cells[i]; x.Kind != cell.Vector && x.From < x.To {
			f.addWords(x)
		}
	}
	for i := range row.NGrams {
		f.addNGrams(&row.NGrams[i])
	}
	first.Pad()

	if e.regression {
		second.IDs = append(second.IDs, first.IDs[shared:]...)
		second.Values = append(second.Values, first.Values[shared:]...)
		second.Words = first.Words
	}
}

// damping returns the linear.Vector.Damping of a classifier. Beside a text, the many large features of a time or an amount, and the
// constant that numbers enlarge, would otherwise fit each row before its words could.
func (f *features) damping() float32 {
	e := f.ensemble
	if e.totals.all[numbersAt] == 0 {
		return 0
	}

	var damping float32
	for i := range f.row.Cells {
		x := &f.row.Cells[i]
		if x.Kind == cell.Vector { // an embedding is worth as much as the words
			return 0
		}
		if c := e.catalog.find(x.Key); c != nil && c.kind() == cell.Text {
			damping = 0.75
		}
	}
	return damping
}

// addCategories adds the categories of the row.
func (f *features) addCategories() {
	e, list := f.ensemble, f.row.Categories
	index := e.linear.Index()
	v := &f.vectors[0]

	// Without a network, one loop is enough if all categories are known.
	ids, values := v.Extend(len(list))
	complete := e.network == nil
	if e.resolved(f.row) {
		copy(ids, f.row.Features)
	} else {
		clear(ids)
	}
	for i := range ids {
		values[i] = categoryValue
		if ids[i] == 0 {
			ids[i] = index.Find(list[i].Hash)
			complete = complete && ids[i] != 0
		}
	}

	known := 0 // unknown categories must not keep their places, which would change how sums are rounded
	for i := 0; i < len(ids) && !complete; i++ {
		x, id := &list[i], ids[i]
		if id == 0 && f.adds {
			id = f.feature(x.Hash, x.Key, "$", x.Text)
		} else if e.network != nil {
			f.addInput(id, x.Key, x.Hash)
		}
		ids[known] = id
		if id != 0 {
			known++
		}
	}
	if !complete {
		end := len(v.IDs) - len(ids) + known
		v.IDs, v.Values = v.IDs[:end], v.Values[:end]
	}

	for i := 0; i < len(list) && !f.known; i++ {
		f.known = e.knows(list[i].Key)
	}
}

// addInput gives a category to the network, if an earlier row had it. The network cannot tell many
// ids apart, so for ids with a history, it gets only the history.
func (f *features) addInput(id uint32, key *rows.Key, hash uint64) {
	if key.HasHistory() && f.ensemble.catalog.isCrowded(key) {
		return
	}
	if id != 0 && id <= f.ensemble.settled {
		f.inputs.Categories = append(f.inputs.Categories, deep.Slot(hash))
		f.origins = append(f.origins, key)
	}
}

// addSpecial adds what a number has besides the features of its shape.
func (f *features) addSpecial(n *rows.Number) {
	t := &f.ensemble.catalog
	c := t.find(n.Key)
	f.known = f.known || f.ensemble.knows(n.Key)
	if n.Time {
		if c == nil || !t.hidesWeekdays(c) {
			f.addClock(n, c == nil || !c.datesHidden())
		}
		return
	}

	// A number without a column has no shape, so it can only be compressed.
	hasColumn := c != nil || (f.adds && t.hasRoom(n.Key.Name, f.row.Limit))
	if !hasColumn {
		size := math.Copysign(min(math.Log1p(math.Abs(n.X)), furthest), n.X)
		f.vectors[0].Append(f.feature(derived(n.Key, scoreFeature), n.Key, suffixes[scoreFeature], nil), float32(size*numberValue))
	}

	// A code, such as a postal one, is also a category.
	amongCodes := c != nil && c.coded() && !n.Key.Declared() && n.X == math.Trunc(n.X)
	hidden := c != nil && c.datesHidden()
	if (n.Coded || amongCodes) && !hidden {
		digits := f.row.Digits(n)
		f.addCategory(n.Key, rows.Hash(n.Key.Hash, digits), "$", digits, true)
	}
}

// maxName is the number of bytes of a key, and of a value, in the name of a feature.
const maxName = maxKey

// feature returns the number of a feature that needs admission, or 0.
func (f *features) feature(hash uint64, key *rows.Key, infix string, value []byte) uint32 {
	if id := f.ensemble.linear.Index().Find(hash); id != 0 || !f.adds {
		return id
	}
	if !f.admission.admits(hash) {
		f.skipped = append(f.skipped, key)
		return 0
	}
	return f.add(hash, key.Name, infix, value)
}

// essential is like feature for a feature that is always admitted.
func (f *features) essential(hash uint64, key, infix string) uint32 {
	if id := f.ensemble.linear.Index().Find(hash); id != 0 || !f.adds {
		return id
	}
	return f.add(hash, key, infix, nil)
}

func (f *features) add(hash uint64, key, infix string, value []byte) uint32 {
	return f.ensemble.linear.Add(hash, key[:min(len(key), maxName)], infix, value[:min(len(value), maxName)])
}

// addCategory adds a category that is derived from a number. The network gets it if input is set.
func (f *features) addCategory(key *rows.Key, hash uint64, infix string, value []byte, input bool) {
	id := f.feature(hash, key, infix, value)
	f.vectors[0].Append(id, categoryValue)
	if input && f.ensemble.network != nil {
		f.addInput(id, key, hash)
	}
}

// derived returns the hash of a feature that is derived from a column's values. It differs from the hashes of words.
func derived(key *rows.Key, n int) uint64 { return rows.Fold(uint64(n), key.Hash) }

// The first numbers of the features that are derived from a time.
const hourFeature, dayHourFeature, weekdayFeature, monthFeature, waveFeature = 100, 200, 300, 400, 500

// addClock adds the place of a time in the day and the week and, if it is dated, in the year.
func (f *features) addClock(x *rows.Number, dated bool) {
	t := time.UnixMilli(int64(x.X*1e3) + 1e3*int64(x.Offset)).UTC()
	var memory [16]byte
	digits := strconv.AppendInt(memory[:0], int64(t.Hour()), 10)
	day, offset := "@workday_hour$", 0
	if t.Weekday()%6 == 0 { // Sunday or Saturday
		day, offset = "@weekend_hour$", 24
	}

	f.addCategory(x.Key, derived(x.Key, hourFeature+t.Hour()), "@hour$", digits, true)
	f.addCategory(x.Key, derived(x.Key, dayHourFeature+offset+t.Hour()), day, digits, false)
	f.addCategory(x.Key, derived(x.Key, weekdayFeature+int(t.Weekday())), "@weekday$", append(memory[:0], t.Weekday().String()...), true)
	if dated {
		f.addCategory(x.Key, derived(x.Key, monthFeature+int(t.Month())), "@month$", append(memory[:0], t.Month().String()...), true)
	}

	// The sine and cosine let neighboring hours learn from each other.
	sin, cos := math.Sincos((float64(t.Hour()) + float64(t.Minute())/60) * (2 * math.Pi / 24))
	f.vectors[0].Append(f.feature(derived(x.Key, waveFeature), x.Key, "@hour_sin", nil), float32(sin*categoryValue))
	f.vectors[0].Append(f.feature(derived(x.Key, waveFeature+1), x.Key, "@hour_cos", nil), float32(cos*categoryValue))
}

// addVector adds the elements of a vector. All vectors of a column are scaled by the same factor.
func (f *features) addVector(x *rows.Cell) {
	typical := x.Length
	if c := f.ensemble.catalog.find(x.Key); c != nil && c.numeric >= 0 {
		typical = max(f.ensemble.catalog.numeric[c.numeric].Raw.Mean, x.Length/furthest)
	}
	for _, e := range f.row.Elements[x.From:x.To] {
		if e.Value != 0 && typical > 0 {
			f.vectors[0].Append(f.feature(derived(e.Key, numericFeatures), e.Key, suffixes[scoreFeature], nil), float32(e.Value/typical*vectorLength))
		}
	}
}

// addWords weights the words of a cell by tf-idf, and scales them together. A compound that is unknown
// does not weaken its words.
func (f *features) addWords(x *rows.Cell) {
	e, v := f.ensemble, &f.vectors[0]
	start := len(v.IDs)
	squares, n := 0.0, 0.0 // the squared length and the number of the words that count
	all := math.Log(e.rows() + 2)
	for i := x.From; i < x.To; i++ {
		const ahead = 32
		if (i-x.From)%ahead == 0 {
			f.hashes = f.hashes[:0]
			for j := i; j < min(i+ahead, x.To); j++ {
				f.hashes = append(f.hashes, f.row.Words[j].Hash)
			}
			e.linear.Index().Prefetch(f.hashes)
		}

		w := &f.row.Words[i]
		id := f.feature(w.Hash, x.Key, "$", w.Text)
		count := e.linear.Count(id)
		value := max(all-logOf(count+1), 0)
		if w.Count > 1 {
			value *= 1 + logOf(float32(w.Count))
		}
		v.Append(id, float32(value))
		if count > 0 || !words.IsCompound(w.Text) {
			squares += value * value
			n++
		}
	}

	scale := float32(min(categoryValue*math.Sqrt(math.Sqrt(n)), textLength) / math.Sqrt(squares+1e-9))
	scale *= wordFactor(x)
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
