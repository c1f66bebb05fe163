// Package fv converts data to feature vectors as described in the "converter"
// block of an engine's configuration. Filters add values to the datum, rules
// extract features from the values, global weights such as idf depend on
// earlier data, combinations add pairs of features, and hashing limits the
// number of names.
//
// The key of a feature shows where it comes from: "text$word@space#tf/idf" is
// the token "word" of the value "text", split by the type "space", counted
// (tf) and weighted by idf. Other servers and clients in other languages
// identify features by these keys, so their spelling and order are part of the
// protocol.
package fv

import (
	"errors"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/pattern"
	"github.com/jubatus/jubatus-go/learner/features/plugin"
	"github.com/jubatus/jubatus-go/learner/features/plugin/standard"
	"github.com/jubatus/jubatus-go/learner/features/words"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// Converter turns data into feature vectors. It is safe for concurrent use.
type Converter struct {
	// fill adds the features of a datum. It depends on the edition and on auto; nil means fillRules.
	fill func(d *datum.Datum, v *Vector, s *scratch, update bool) error
	auto bool // all rules but those for binary values are empty

	stringFilters []stringFilter
	numFilters    []numFilter
	stringRules   []stringRule
	numRules      []numRule
	binaryRules   []binaryRule
	combinations  []combinationRule
	hashMax       uint64 // the number of hash buckets for keys, or 0 if keys are not hashed

	weighted bool // features may have a global weight other than bin
	counting bool // rules use document frequencies
	bm25     bool // rules use BM25
	plain    bool // each number has at most one feature, with the number as value
	combined bool // plugins combine features

	features int // the maximum number of features of a datum

	unitLength bool // the features of strings are scaled to length 1

	weights WeightManager
	numbers *standardizer  // in edition 1; nil if no rule standardizes numbers
	columns *columns.Table // in edition 2
	options Options        // only used in edition 2

	strings, nums, binaries *resolver
	scratch                 sync.Pool
}

type stringFilter struct {
	filter plugin.StringFilter
	suffix string
}

type numFilter struct {
	filter plugin.NumFilter
	suffix string
}

type stringRule struct {
	extract extraction
	feature plugin.StringFeature // only set if extract is extractPlugin
	sample  sampleWeight
	global  globalWeight
	suffix  string // the suffix of the feature keys, such as "@space#tf/idf"
}

type numRule struct {
	extract extraction
	feature plugin.NumFeature
	global  globalWeight
	suffix  string
}

type binaryRule struct {
	feature plugin.BinaryFeature
	suffix  string
}

type combinationRule struct {
	left, right pattern.Keys
	combine     combination
	plugin      plugin.Combination
	commutative bool
	suffix      string
}

type extraction uint8

const (
	extractPlugin extraction = iota
	extractString            // the whole value
	extractSpace             // words between blanks
	extractNum
	extractLog
	extractStandard // the number, which is standardized later
)

type combination uint8

const (
	combinePlugin combination = iota
	combineAdd
	combineMul
)

type sampleWeight uint8

const (
	sampleBin sampleWeight = iota
	sampleTF
	sampleLogTF
)

type globalWeight uint8

const (
	globalBin globalWeight = iota
	globalIDF
	globalIDF1
	globalBM25
	globalUser
)

// errTooLarge means that the features of a datum would need too much memory.
var errTooLarge = errors.New("feature vector is too large")

// New builds a converter of edition 1 from a block of the configuration, which may also be
// "auto"; path is the location of the block, for error messages. remote reports
// whether it is from another host, see engine.Env. Errors are those of package config.
func New(converter *config.Value, path string, remote bool) (*Converter, error) {
	if converter != nil && converter.Kind == config.String && converter.Str == "auto" {
		return Auto(), nil
	}
	return compile(config.Read(converter, path), standard.Plugins(remote))
}

// FromReader is like New for a local block that is read through r, which may be
// lenient.
func FromReader(r *config.Reader) (*Converter, error) { return compile(r, standard.Plugins(false)) }

// Weights returns the converter's weight manager.
func (c *Converter) Weights() *WeightManager { return &c.weights }

// Convert sets v to the features of d. It fails if a key with features contains
// "$", if a type cannot read a value, if there are too many features, or with a
// *finite.Error if the value of one is infinite or extreme. After an error, v is
// empty.
func (c *Converter) Convert(d *datum.Datum, v *Vector) error { return c.convert(d, v, false, false) }

// ConvertUpdate is like Convert, but for training: it also counts the features
// in the weight manager, before weighting them. If it fails, it counts nothing.
func (c *Converter) ConvertUpdate(d *datum.Datum, v *Vector) error {
	return c.convert(d, v, true, false)
}

// ConvertSorted is equivalent to Convert followed by SortMerge, but faster.
func (c *Converter) ConvertSorted(d *datum.Datum, v *Vector) error {
	return c.convert(d, v, false, true)
}

// ConvertUpdateSorted is equivalent to ConvertUpdate followed by SortMerge, but
// faster.
func (c *Converter) ConvertUpdateSorted(d *datum.Datum, v *Vector) error {
	return c.convert(d, v, true, true)
}

func (c *Converter) convert(d *datum.Datum, v *Vector, update, sorted bool) error {
	v.Reset()
	v.limit(c.features)
	s, _ := c.scratch.Get().(*scratch)
	if s == nil {
		s = &scratch{}
	}
	// The keys of combinations depend on the order of the features, and so does
	// the rounding of BM25's sums.
	s.unordered = sorted && len(c.combinations) == 0 && !c.bm25
	s.tokens.call = v.Call
	update = update && !v.probe
	fill := c.fill
	if fill == nil {
		fill = c.fillRules
	}
	err := fill(d, v, s, update)
	s.release()
	c.scratch.Put(s)
	if ended := v.Call.Ended(); ended != nil {
		err = ended
	}
	if err == errTooLarge {
		err = fmt.Errorf("a datum has more than %d features, or their names are too long: see max_features in the converter", c.features)
	}
	switch {
	case err != nil:
		v.Reset()
	case v.Len() == 0:
		v.zero = len(d.Nums) > 0 && (c.auto || len(c.numRules) > 0)
	case sorted:
		v.SortMerge()
	}
	return err
}

// fillRules adds the features of the rules.
func (c *Converter) fillRules(d *datum.Datum, v *Vector, s *scratch, update bool) error {
	if len(c.stringRules) > 0 && len(d.Strings) > 0 {
		if err := c.addStrings(d, v, s); err != nil {
			return err
		}
	}
	strings := v.Len() // the number of features whose values are counts
	if len(c.numRules) > 0 && len(d.Nums) > 0 {
		if err := c.addNums(d, v, s); err != nil {
			return err
		}
	}
	if len(c.binaryRules) > 0 && len(d.Binaries) > 0 {
		if err := c.addBinaries(d, v, s); err != nil {
			return err
		}
	}
	if v.full || v.Call.Steps(v.Len()) != nil {
		return errTooLarge
	}
	// After this check, only a plugin's combinations can become infinite.
	if err := v.checkFinite(strings); err != nil {
		return err
	}
	if c.weighted {
		c.weigh(v, s, update && c.counting)
	}
	if c.numbers != nil {
		c.numbers.standardize(v, s.standard, c.weights.data(update && !c.counting), update)
	} else if c.columns != nil {
		c.standardizeColumns(v, s, update)
	}
	if c.unitLength {
		normalize(v.features[:strings], 1)
	}
	if c.weighted && c.options.Numbers == Rescaled {
		v.dropZerosExcept(standardSuffix)
	} else if c.weighted {
		v.dropZeros()
	}
	n := v.Len()
	for i := 0; i < len(c.combinations) && n > 1; i++ {
		if err := c.combinations[i].apply(v, s, n); err != nil {
			return err
		}
	}
	if c.combined {
		if err := v.checkFinite(n); err != nil {
			return err
		}
	}
	if len(s.standard) > 0 {
		v.add(1, nil, nil, constant)
	}
	if c.hashMax > 0 {
		v.hashKeys(c.hashMax)
	}
	if v.full {
		return errTooLarge
	}
	return nil
}

// scratch is reusable memory for one conversion.
type scratch struct {
	tokens  tokenCounter
	arena   []byte // results of filters, keys for plugins
	strings []stringValue
	nums    []numValue
	ranges  []weightRange

	unordered bool    // the features are going to be sorted
	standard  []int32 // features to standardize
	products  products

	// The following fields are for edition 2.
	row           columns.Row
	repeated      bool       // the rules get the same keys as in the last conversion
	stringRules   []*ruleSet // the rules of the last conversion's keys
	cells         []int      // for each feature in standard, the index of its cell
	words         words.Splitter
	stringColumns []stringColumn
	singles       []feature // categories of one word

	numCache numCache
	lookups  lookups
	matches  []match
}

type stringValue struct {
	key, value []byte
	rules      *ruleSet
}

type numValue struct {
	key   []byte
	value float64
	rules *ruleSet
}

// weightRange is a range of features with the same global weight. It starts at
// the end of the previous range.
type weightRange struct {
	end    int
	global globalWeight
}

// weighUpTo sets the global weight of the features before end that have none
// yet.
func (s *scratch) weighUpTo(end int, global globalWeight) {
	if last := len(s.ranges) - 1; last >= 0 && s.ranges[last].global == global {
		s.ranges[last].end = end
		return
	}
	s.ranges = append(s.ranges, weightRange{end, global})
}

// release drops references to the datum, and memory that is rarely needed.
func (s *scratch) release() {
	if cap(s.arena) > 1<<20 || cap(s.tokens.tokens) > 1<<16 || max(cap(s.lookups.hashes), cap(s.standard)) > 1<<18 ||
		s.words.Size() > 1<<20 {
		*s = scratch{}
		return
	}
	s.row.Release()
	clear(s.strings)
	clear(s.nums)
	s.tokens.reset()
	s.tokens.call = nil
	s.strings, s.nums, s.ranges, s.arena = s.strings[:0], s.nums[:0], s.ranges[:0], s.arena[:0]
	s.standard = s.standard[:0]
}
