// Code generated from the service table by internal/generate; DO NOT EDIT.

package client

import "context"

// Stat keeps the latest values of many keys and computes statistics of them.
type Stat struct{ Common }

// Stat returns the methods of stat servers. The name is that of their cluster;
// a server outside of a cluster accepts any.
func (c *Client) Stat(name string) Stat { return Stat{Common{c, "stat", name}} }

// Push adds a value to a key.
//
//   - key: the key
//   - value: the value
func (s Stat) Push(ctx context.Context, key string, value float64) error {
	e := s.encoder(2)
	e.string(key)
	e.double(value)
	return s.do(ctx, "push", ifNotSent, e)
}

// Sum returns the sum of a key's values.
//
//   - key: the key
//   - sum: the sum
func (s Stat) Sum(ctx context.Context, key string) (sum float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "sum", always, e, (*decoder).Float64)
}

// Stddev returns the standard deviation of a key's values.
//
//   - key: the key
//   - stddev: the standard deviation of the whole population
func (s Stat) Stddev(ctx context.Context, key string) (stddev float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "stddev", always, e, (*decoder).Float64)
}

// Max returns the largest of a key's values.
//
//   - key: the key
//   - max: the largest value
func (s Stat) Max(ctx context.Context, key string) (max float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "max", always, e, (*decoder).Float64)
}

// Min returns the smallest of a key's values.
//
//   - key: the key
//   - min: the smallest value
func (s Stat) Min(ctx context.Context, key string) (min float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "min", always, e, (*decoder).Float64)
}

// Entropy returns how evenly the values are distributed over all keys.
//
//   - key: any key: it makes no difference
//   - entropy: the entropy, 0 if there is only one key
func (s Stat) Entropy(ctx context.Context, key string) (entropy float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "entropy", always, e, (*decoder).Float64)
}

// Moment returns a moment of a key's values about a center.
//
//   - key: the key
//   - degree: the moment's degree, such as 2 for squares
//   - center: the center
//   - moment: the mean of (value - center) to the power of the degree
func (s Stat) Moment(ctx context.Context, key string, degree int, center float64) (moment float64, err error) {
	e := s.encoder(3)
	e.string(key)
	e.integer(degree)
	e.double(center)
	return call(ctx, s.Common, "moment", always, e, (*decoder).Float64)
}

// Clear deletes all keys and values.
func (s Stat) Clear(ctx context.Context) error {
	return s.do(ctx, "clear", ifNotSent, s.encoder(0))
}

// Count returns how many values a key has in the window.
//
//   - key: the key
//   - count: the number of values, 0 for an unknown key
func (s Stat) Count(ctx context.Context, key string) (count uint64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "count", always, e, (*decoder).Uint64)
}

// Mean returns the mean of a key's values.
//
//   - key: the key
//   - mean: the arithmetic mean
func (s Stat) Mean(ctx context.Context, key string) (mean float64, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "mean", always, e, (*decoder).Float64)
}

// Quantile returns a quantile of a key's values.
//
//   - key: the key
//   - probability: from 0 to 1, such as 0.5 for the median and 0.95 for the 95th percentile
//   - quantile: the quantile, interpolated linearly between the values
func (s Stat) Quantile(ctx context.Context, key string, probability float64) (quantile float64, err error) {
	e := s.encoder(2)
	e.string(key)
	e.double(probability)
	return call(ctx, s.Common, "quantile", always, e, (*decoder).Float64)
}

// RemoveKey deletes a key with its values.
//
//   - key: the key
//   - removed: whether the key had values
func (s Stat) RemoveKey(ctx context.Context, key string) (removed bool, err error) {
	e := s.encoder(1)
	e.string(key)
	return call(ctx, s.Common, "remove_key", ifNotSent, e, (*decoder).Bool)
}
