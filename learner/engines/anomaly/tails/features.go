package tails

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/moments"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// id is the hash of a key, or of a key with a string value. Its lowest bits are
// the kind.
type id uint64

const (
	numberKey = iota
	stringKey
	stringValue
	seriesKey
	kinds
)

// hash returns the id of a key and a value (FNV-1a).
func hash(kind id, key, value []byte) id {
	const prime = 1099511628211
	h := uint64(14695981039346656037)
	for _, b := range key {
		h = (h ^ uint64(b)) * prime
	}
	h = (h ^ 256) * prime // the end of the key
	for _, b := range value {
		h = (h ^ uint64(b)) * prime
	}
	return id(mixed(h))&^(kinds-1) | kind
}

// mixed distributes the bits of a number (SplitMix64; Steele, Lea, Flood 2014).
func mixed(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// id returns an id as the name of a row.
func (s *Scratch) id(x id) []byte {
	binary.LittleEndian.PutUint64(s.name[:], uint64(x))
	return s.name[:]
}

// key is what is known about the data with a key.
type key struct {
	count   float64         // how many data have had the key
	numbers moments.Moments // the moments of at least the last memory numbers
	odd     tail
}

func mergeKeys(a, b key) key {
	k := key{addCounts(a.count, b.count), moments.Merge(a.numbers, b.numbers), mergeTails(a.odd, b.odd)}
	k.fade()
	return k
}

func (k *key) fade() {
	for k.numbers.N() >= 2*memory {
		k.numbers.Fade()
	}
}

// mostCounted limits counts, so that they stay exact.
const mostCounted = 1 << 52

func addCounts(a, b float64) float64 { return min(a+b, mostCounted) }

// known returns how many data have had the key.
func known(p *shared.Parts[key]) float64 { return p[0].count + p[1].count + p[2].count }

func odds(p *shared.Parts[key]) [3]*tail { return [3]*tail{&p[0].odd, &p[1].odd, &p[2].odd} }

// spreadOf returns the mean and the deviation of the numbers with a key.
func spreadOf(p *shared.Parts[key]) (mean, deviation float64) {
	m := p[2].numbers
	for i := range p[:2] {
		if p[i].numbers.N() > 0 {
			m = moments.Merge(p[i].numbers, m)
		}
	}
	return m.Spread()
}

// rarity returns the oddness of a string value that occurred in count of n data.
func rarity(n, count float64) float64 { return (n + 1) / (count + 1) }

func (m *Model) count(s *Scratch, value id) float64 {
	p := m.values.parts(s.id(value))
	return p[0] + p[1] + p[2]
}

// feature is a number of a datum, or 1 for a string value.
type feature struct {
	id    id
	value float64
	scale float64 // 1 / the standard deviation in all data, where missing features are 0
}

// numberScale returns the scale of a number that occurs in the given share of all data.
func numberScale(share, mean, deviation float64) float64 {
	share = min(share, 1)
	return inverse(math.Sqrt(share * (deviation*deviation + (1-share)*mean*mean)))
}

// valueScale returns the scale of a string value that occurs in the given share of all data.
func valueScale(share float64) float64 {
	share = min(share, 1)
	return inverse(math.Sqrt(share * (1 - share)))
}

// inverse returns 1/deviation. If a feature has always been the same, any
// difference is large.
func inverse(deviation float64) float64 { return min(1/deviation, math.MaxFloat64) }

// scale returns the scale of a feature. all is the total number of data.
func (m *Model) scale(x id, all float64, s *Scratch) float64 {
	if x%kinds == stringValue {
		return valueScale(m.count(s, x) / all)
	}
	p := m.keys.parts(s.id(x))
	mean, deviation := spreadOf(p)
	return numberScale(known(p)/all, mean, deviation)
}

const (
	// maxFeatures limits the features that are compared. They are those with the
	// smallest ids, which are the same for all data.
	maxFeatures = 1000
	// handicap reduces the scores of keys, because the highest of several scores
	// is high by chance.
	handicap = 0.5
)

// describe sets the features of a datum, and returns the score of its rarest key.
func (m *Model) describe(d *datum.Datum, s *Scratch) (rarest float64) {
	all := max(known(m.keys.parts(allData)), 1)
	s.features = s.features[:0]
	for _, n := range d.Nums {
		x := hash(numberKey, n.Key, nil)
		p := m.keys.parts(s.id(x))
		mean, deviation := spreadOf(p)
		rarest = max(rarest, score(math.Abs(n.Value-mean), odds(p)))
		s.features = append(s.features, feature{x, n.Value, numberScale(known(p)/all, mean, deviation)})
	}
	for _, v := range d.Strings {
		x := hash(stringValue, v.Key, v.Value)
		count := m.count(s, x)
		p := m.keys.parts(s.id(hash(stringKey, v.Key, nil)))
		rarest = max(rarest, score(rarity(known(p), count), odds(p)))
		s.features = append(s.features, feature{x, 1, valueScale(count / all)})
	}
	if n := len(s.features); n > 0 {
		rarest = max(rarest-math.Log10(float64(n))-handicap, 0)
	}
	s.features = ordered(s.features)
	return rarest
}

// ordered sorts features by their ids, and removes duplicates and those beyond maxFeatures.
func ordered(list []feature) []feature {
	slices.SortFunc(list, func(a, b feature) int { return cmp.Compare(a.id, b.id) })
	list = slices.CompactFunc(list, func(a, b feature) bool { return a.id == b.id })
	return list[:min(len(list), maxFeatures)]
}

// learnKeys learns the numbers and strings of a datum.
func (m *Model) learnKeys(d *datum.Datum, s *Scratch) {
	for _, n := range d.Nums {
		k := m.keys.own(s.id(hash(numberKey, n.Key, nil)))
		p := m.keys.parts(s.name[:])
		if known(p) > 0 {
			mean, _ := spreadOf(p)
			k.odd.add(math.Abs(n.Value - mean))
		}
		k.count++
		k.numbers.Add(n.Value)
		k.fade()
	}
	for _, v := range d.Strings {
		value := hash(stringValue, v.Key, v.Value)
		count := m.count(s, value)
		k := m.keys.own(s.id(hash(stringKey, v.Key, nil)))
		k.odd.add(rarity(known(m.keys.parts(s.name[:])), count))
		k.count++
		*m.values.own(s.id(value))++
	}
}
