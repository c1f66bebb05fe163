package fv

import (
	"math"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Auto returns edition 1's converter that needs no configuration. It splits strings
// into words and weights them by how often they occur in the datum and how rarely in
// others. It standardizes numbers, and multiplies them with each other if there
// are few. It ignores binary values.
func Auto() *Converter {
	c := &Converter{auto: true, features: defaultFeatures}
	c.fill, c.numbers = c.fillAuto, newStandardizer("@num", &c.weights)
	return c
}

// With up to fewNumbers numbers, their products are features, too. They matter less than the
// numbers themselves: learning starts with the plain numbers.
const fewNumbers, productWeight = 20, 0.2

// fillAuto adds the features of Auto and those of binary rules. It counts
// nothing before all of them have been extracted.
func (c *Converter) fillAuto(d *datum.Datum, v *Vector, s *scratch, update bool) error {
	addWords(d, v, s)
	words := v.Len()
	for i := range d.Nums {
		p := &d.Nums[i]
		if p.Value-p.Value != 0 {
			return finite.Check("the number "+strconv.Quote(string(p.Key)), p.Value)
		}
		s.standard = append(s.standard, int32(v.Len()))
		v.add(p.Value, p.Key, nil, c.numbers.suffix)
	}
	others := v.Len()
	if err := c.addBinaries(d, v, s); err != nil {
		return err
	}
	if v.full || s.tokens.full || v.Call.Steps(v.Len()) != nil {
		return errTooLarge
	}
	if err := v.checkFinite(others); err != nil {
		return err
	}
	data := c.weights.weighWords(v, words, &s.lookups, update)
	normalize(v.features[:words], 1)
	normalize(v.features[others:], 1)
	if len(d.Nums) == 0 {
		return nil
	}
	dense := len(d.Strings) == 0 && v.Len() == others
	v.dense = c.numbers.standardize(v, s.standard, data, update) && dense
	v.dropZeros()
	if v.dense && len(d.Nums) <= fewNumbers {
		for i := range v.Len() {
			s.standard[i] = int32(i)
		}
		s.products.add(v, s.standard[:v.Len()])
	}
	v.add(1, nil, nil, constant)
	return nil
}

// addWords adds the words of all strings with 1 + ln n, where n is how often a
// word occurs in the string.
func addWords(d *datum.Datum, v *Vector, s *scratch) {
	for i := range d.Strings {
		p := &d.Strings[i]
		s.tokens.reset()
		s.tokens.addWords(p.Value)
		for _, t := range s.tokens.tokens {
			value := 1.0
			if t.count > 1 {
				value += math.Log(t.count)
			}
			v.addToken(value, p.Key, t.bytes, "")
		}
	}
}

// weighWords multiplies the first n features by how rare they are, and returns
// the number of data. With update, it counts the datum first.
func (w *WeightManager) weighWords(v *Vector, n int, l *lookups, update bool) (data float64) {
	l.hashes, l.numbers = resize(l.hashes, n), resize(l.numbers, n)
	for i := range n {
		l.hashes[i] = hashKey(v.Key(i))
	}
	data = w.frequencies(v, l, update)
	logData := math.Log(data + 1)
	for i, frequency := range l.numbers {
		v.features[i].value *= logData - logHalf(frequency)
	}
	return data
}

// logHalf returns ln(n + 0.5) for an integer n.
func logHalf(n float64) float64 {
	if n < float64(len(halfLogs)) {
		return halfLogs[int(n)]
	}
	return math.Log(n + 0.5)
}

// halfLogs are the results of logHalf for most words.
var halfLogs = func() (logs [1024]float64) {
	for i := range logs {
		logs[i] = math.Log(float64(i) + 0.5)
	}
	return logs
}()

// frequencies sets l.numbers to the document frequencies of the features with l.hashes, and returns
// the number of data. With update, it counts the datum first.
func (w *WeightManager) frequencies(v *Vector, l *lookups, update bool) (data float64) {
	if update {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.documents.own++
		w.current++
	} else {
		w.mu.RLock()
		defer w.mu.RUnlock()
	}
	const batch = prefetch.Most / 2
	data = float64(w.documents.total())
	for i, hash := range l.hashes {
		if i%batch == 0 {
			w.features.prefetch(&l.lines, l.hashes[i:min(i+batch, len(l.hashes))])
		}
		id, ok := uint32(0), update
		if update {
			id = w.features.intern(v.Key(i), hash)
			w.countFeature(id)
		} else {
			id, ok = w.features.keys.find(v.Key(i), hash)
		}
		l.numbers[i] = 0
		if ok {
			l.numbers[i] = min(w.features.frequency(id), data) // other servers may send anything
		}
	}
	return data
}
