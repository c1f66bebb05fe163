package fv

import (
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/words"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// fillColumns adds the features of the converter "auto" in edition 2. No feature of a column
// depends on the other keys of the datum, except for the products of numbers. It counts nothing
// before it has checked the datum.
func (c *Converter) fillColumns(d *datum.Datum, v *Vector, s *scratch, update bool) error {
	if err := c.read(d, v, s, update); err != nil {
		return err
	}
	cells := s.row.Cells
	single := 1.0
	if c.options.Numbers == Standardized {
		single = categoryLength
	}
	weighted, numbers := addStrings(cells, single, c.options.Numbers == Rescaled, v, s), 0
	for i := range cells {
		switch x := &cells[i]; {
		case x.Kind == cell.Binary:
			if err := c.addBinary(x, v, s); err != nil {
				return err
			}
		case x.Kind == cell.Number && c.options.Numbers != Standardized && !finite.Ok(x.Number):
			return finite.Check("the number "+strconv.Quote(string(x.Key)), x.Number)
		case !x.IsString():
			numbers += max(len(x.Elements), 1)
		}
	}
	if v.full || s.tokens.full || v.Len()+numbers > c.features || v.Call.Steps(v.Len()+numbers) != nil {
		return errTooLarge
	}
	if update {
		c.columns.Learn(&s.row)
	}
	if c.options.Numbers == Standardized {
		c.weighColumns(v, weighted, s, update)
		c.addStandardized(cells, v, s)
		if c.options.Inputs {
			v.addInputs(cells, s)
		}
	} else {
		s.normalizeColumns(v)
		v.addRaw(cells, c.options.Numbers == Rescaled)
	}
	if v.full {
		return errTooLarge
	}
	return nil
}

// stringColumn is the features of a column's strings, which start at the end of the previous column.
type stringColumn struct{ end, prefix int } // prefix is the length of their keys before the word

// addStrings adds the words of all strings with 1 + ln n, where n is how often a word occurs in
// the column, and returns their number. Categories of one word follow them with the value single:
// their columns are scaled to that length, so it does not matter how rare they are. marks is as in addWord.
func addStrings(cells []columns.Cell, single float64, marks bool, v *Vector, s *scratch) (n int) {
	s.stringColumns, s.singles = s.stringColumns[:0], s.singles[:0]
	addSingle := func(key, word []byte) {
		end := v.Len()
		v.addWord(single, key, word, marks)
		s.singles, v.features = append(s.singles, v.features[end:]...), v.features[:end]
	}
	for i, end := 0, 0; i < len(cells) && !s.tokens.full; i = end {
		first := &cells[i]
		end = i + 1
		if !first.IsString() {
			continue
		}
		for end < len(cells) && cells[end].IsString() && string(cells[end].Key) == string(first.Key) {
			end++
		}
		category := end == i+1 && first.Kind == cell.Category
		if category && words.IsLower(first.Text) {
			addSingle(first.Key, first.Text)
			continue
		}
		s.tokens.reset()
		for j := i; j < end; j++ {
			s.words.Split(cells[j].Text, &s.tokens)
		}
		if category && len(s.tokens.tokens) == 1 {
			addSingle(first.Key, s.tokens.tokens[0].bytes)
			continue
		}
		for _, t := range s.tokens.tokens {
			value := 1.0
			if t.count > 1 {
				value += math.Log(t.count)
			}
			v.addWord(value, first.Key, t.bytes, marks)
		}
		s.stringColumns = append(s.stringColumns, stringColumn{v.Len(), len(first.Key) + 1})
	}
	n = v.Len()
	v.features = append(v.features, s.singles...)
	return n
}

// addBinary adds the features that the rules give a binary value, with a length of 1.
func (c *Converter) addBinary(x *columns.Cell, v *Vector, s *scratch) error {
	start := v.Len()
	if err := c.addBinaries(&datum.Datum{Binaries: []datum.Pair{{Key: x.Key, Value: x.Text}}}, v, s); err != nil {
		return err
	}
	err := v.checkFinite(start)
	normalize(v.features[start:], 1)
	return err
}

// weighColumns weights the first n features, which are words, by how rare they are. A compound
// that was never learned is left out, so that it does not weaken its words.
func (c *Converter) weighColumns(v *Vector, n int, s *scratch, update bool) {
	if n == 0 && !update {
		return
	}
	c.weights.weighWords(v, n, &s.lookups, update)
	start := 0
	for _, column := range s.stringColumns {
		counted := column.end - start
		for i := start; i < column.end && !update; i++ {
			if s.lookups.numbers[i] == 0 && words.IsCompound(v.Key(i)[column.prefix:]) {
				v.features[i].value = 0
				counted--
			}
		}
		normalize(v.features[start:column.end], wordsLength(max(counted, 1)))
		start = column.end
	}
	if !update {
		v.dropZeros()
	}
}

// normalizeColumns scales the words of each column to the length 1.
func (s *scratch) normalizeColumns(v *Vector) {
	start := 0
	for _, column := range s.stringColumns {
		normalize(v.features[start:column.end], 1)
		start = column.end
	}
}

// addRaw adds numbers, times and vectors as they are. zeros says whether to add those numbers
// that are 0.
func (v *Vector) addRaw(cells []columns.Cell, zeros bool) {
	for i := range cells {
		switch x := &cells[i]; x.Kind {
		case cell.Number, cell.Time:
			if zeros || x.Number != 0 {
				v.add(x.Number, x.Key, nil, standardSuffix)
			}
		case cell.Vector:
			v.addElements(x, 1)
		}
	}
}

func (v *Vector) addElements(x *columns.Cell, factor float64) {
	for _, e := range x.Elements {
		if e.Value != 0 {
			v.add(factor*e.Value, e.Key, nil, "@num")
		}
	}
}

// The larger a feature is, the faster models learn from it.
const (
	categoryLength = 0.7 // the value of a single word
	textLength     = 1.5 // the largest length of the words of a column
	vectorLength   = 3   // the length of a typical vector; all vectors of a column are scaled by the same factor

	prior, priorValue = "prior", 0.15
	// Constants grow to their values with the first rampData data. Otherwise the order of a few
	// examples would count more than their values.
	rampData = 50
)

// wordsLength returns the length of n words of a column for models with weights.
func wordsLength(n int) float64 {
	return min(categoryLength*math.Sqrt(math.Sqrt(float64(n))), textLength)
}

// A column has products with other columns if at least the share frequent of all data have it.
const frequent = 0.25

// addStandardized adds the features of numbers, times and vectors for models with weights.
func (c *Converter) addStandardized(cells []columns.Cell, v *Vector, s *scratch) {
	s.standard = s.standard[:0]
	factors := 0
	for i := range cells {
		x := &cells[i]
		v.dense = v.dense || !x.IsString() && !x.Coded
		switch x.Kind {
		case cell.Number:
			z, place := standardScore(x, x.Number)
			if x.Share >= frequent {
				factors++
			}
			if z != 0 {
				if x.Share >= frequent {
					s.standard = append(s.standard, int32(v.Len()))
				}
				v.add(z, x.Key, nil, "@num")
			}
			v.addMarks(x, place)
			if x.Coded && place != columns.Sentinel && x.Number == math.Trunc(x.Number) {
				v.addCode(x)
			}
		case cell.Time:
			v.addTime(x)
		case cell.Vector:
			if !c.options.Predicts {
				v.addElements(x, 1)
			} else if typical := max(x.Center, x.Number/furthest); typical > 0 {
				v.addElements(x, vectorLength/typical)
			}
		}
	}
	if factors <= fewNumbers {
		s.products.add(v, s.standard)
	}
	if !c.options.Predicts {
		return
	}
	// Standardized numbers need a constant that learns as fast as they do. Beside words, its noise
	// would drown them, so a small one learns how frequent the labels are.
	ramp := min(s.row.Data/rampData, 1)
	if ramp > 0 {
		v.add(priorValue*ramp, nil, nil, prior)
	}
	if s.row.Measured {
		v.add(ramp, nil, nil, constant)
	}
}

// standardScore returns a number's distance from the mean of its column in standard deviations.
// A sentinel counts as the mean. Without a record of the column, numbers are only compressed.
func standardScore(column *columns.Cell, x float64) (float64, columns.Place) {
	place := column.Place(x)
	switch {
	case !column.Recorded:
		return math.Copysign(min(math.Log1p(math.Abs(x)), furthest), x), place
	case place == columns.Sentinel || column.Unit == 0:
		return 0, place
	}
	return clamp((x - column.Center) / column.Unit), place
}

// addMarks adds what a standardized number does not show: that it is present although some data
// lack it, and that it is an outlier.
func (v *Vector) addMarks(x *columns.Cell, place columns.Place) {
	if x.Recorded && x.Share < 1 && place != columns.Sentinel {
		v.add(1, x.Key, nil, "@present")
	}
	switch place {
	case columns.Sentinel:
		v.addCode(x)
	case columns.Below:
		v.add(1, x.Key, nil, "@below")
	case columns.Above:
		v.add(1, x.Key, nil, "@above")
	}
}

// addCode adds a number as a category.
func (v *Vector) addCode(x *columns.Cell) {
	var text [32]byte
	v.addToken(categoryLength, x.Key, cell.AppendNumber(text[:0], x.Number), "")
}

// addTime adds the position of a time among those of its column, and its place in the day, the
// week and the year.
func (v *Vector) addTime(x *columns.Cell) {
	if z, _ := standardScore(x, x.Number); z != 0 && x.Recorded {
		v.add(z, x.Key, nil, "@num")
	}
	v.addMarks(x, columns.Usual)
	t := x.Clock()
	var memory [16]byte
	hour, day := strconv.AppendInt(memory[:0], int64(t.Hour()), 10), "@workday_hour"
	if t.Weekday()%6 == 0 {
		day = "@weekend_hour"
	}
	v.addToken2(1, x.Key, "@hour", hour)
	v.addToken2(1, x.Key, day, hour)
	v.addToken2(1, x.Key, "@weekday", append(memory[:0], t.Weekday().String()...))
	v.addToken2(1, x.Key, "@month", append(memory[:0], t.Month().String()...))
	// The sine and cosine let neighboring hours learn from each other.
	sin, cos := math.Sincos((float64(t.Hour()) + float64(t.Minute())/60) * (2 * math.Pi / 24))
	if sin != 0 {
		v.add(sin, x.Key, nil, "@hour_sin")
	}
	v.add(cos, x.Key, nil, "@hour_cos")
}
