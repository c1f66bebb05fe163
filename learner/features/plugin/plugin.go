// Package plugin defines the interfaces for extensions of a converter.
// Configurations refer to them by library and symbol, as in
//
//	{"method": "dynamic", "path": "libmecab_splitter.so", "function": "create"}
//
// Nothing is loaded from disk. The file name of the path selects a library in
// a Registry of functions that are part of the program.
package plugin

import "github.com/jubatus/jubatus-go/learner/engine"

// StringFilter transforms a text before features are extracted.
type StringFilter interface {
	// Filter appends the filtered text to dst.
	Filter(dst, text []byte) ([]byte, error)
}

// NumFilter transforms a number before features are extracted.
type NumFilter interface {
	Filter(x float64) float64
}

// StringFeature splits a text into scored tokens, which the converter counts.
// Tokens may repeat; a token's count is the sum of its scores.
type StringFeature interface {
	Extract(text []byte, out TokenSink) error
}

// Loader is implemented by plugins that need preparation, such as loading a
// dictionary. A converter calls Load on a StringFeature only if a rule uses the
// type, because configurations often define types that they do not use.
type Loader interface {
	Load() error
}

// TokenSink receives tokens and copies them.
type TokenSink interface {
	Add(token []byte, score float64)
}

// Sink is implemented by the sinks of converters.
type Sink interface {
	// CurrentCall returns the call for which data are converted, or nil.
	CurrentCall() *engine.Call
}

// CallOf returns the call for which a plugin fills a sink, or nil. Plugins that can take
// long call its methods Steps or Long, and return their errors.
func CallOf(sink any) *engine.Call {
	if s, ok := sink.(Sink); ok {
		return s.CurrentCall()
	}
	return nil
}

// NumFeature extracts features from a number. The key is "<datum key>@<type>";
// the plugin chooses the keys of the features.
type NumFeature interface {
	Extract(key []byte, x float64, out FeatureSink) error
}

// BinaryFeature extracts features from a binary value. The key is "<datum
// key>@<type>"; the plugin chooses the keys of the features.
type BinaryFeature interface {
	Extract(key, value []byte, out FeatureSink) error
}

// Combination computes a feature from two features. The key is "<left
// key>&<right key>/<type>".
type Combination interface {
	Combine(key []byte, left, right float64, out FeatureSink) error
	// Commutative reports whether to combine each pair only once instead of
	// once in each order.
	Commutative() bool
}

// FeatureSink receives features and copies their keys.
type FeatureSink interface {
	Append(key []byte, value float64)
}

// Library contains functions by symbol, in one map for each kind of type. A
// function is called once for each type when the converter is built, with all
// parameters of the type, including "method", "path" and "function". Its result
// must be safe for concurrent use.
type Library struct {
	StringFilters  map[string]func(Params) (StringFilter, error)
	NumFilters     map[string]func(Params) (NumFilter, error)
	StringFeatures map[string]func(Params) (StringFeature, error)
	NumFeatures    map[string]func(Params) (NumFeature, error)
	BinaryFeatures map[string]func(Params) (BinaryFeature, error)
	Combinations   map[string]func(Params) (Combination, error)
}

// Registry contains libraries by the base name of their file.
type Registry map[string]Library
