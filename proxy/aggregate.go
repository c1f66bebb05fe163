package proxy

import (
	"bytes"
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// errNoResult is the error for a result that does not have the type required by
// its method's aggregation.
var errNoResult = errors.New("no result")

// aggregateResults combines results as how says, and appends the encoded value to out. results has at least one encoded
// object, in the order of arrival.
func aggregateResults(out []byte, how service.Aggregation, engines *service.EngineRules, results [][]byte) ([]byte, error) {
	switch how {
	case service.AllAnd:
		return foldBools(out, results, func(a, b bool) bool { return a && b })
	case service.AllOr:
		return foldBools(out, results, func(a, b bool) bool { return a || b })
	case service.Merge:
		return mergeMaps(out, results)
	case service.Evaluate:
		return engines.MergeEvaluations(out, results)
	case service.Pool:
		return engines.MergeThresholds(out, results)
	default:
		return append(out, results[0]...), nil
	}
}

func foldBools(out []byte, results [][]byte, op func(a, b bool) bool) ([]byte, error) {
	var all bool
	for i, result := range results {
		r := mpack.NewReader(result)
		v, err := r.Bool()
		if err != nil {
			return out, errNoResult
		}
		if i == 0 {
			all = v
		} else {
			all = op(all, v)
		}
	}
	return mpack.AppendBool(out, all), nil
}

// mergeMaps merges results, which are maps with string keys, and appends the merged map to out, sorted by key. If
// several maps have the same key, the last value wins.
func mergeMaps(out []byte, results [][]byte) ([]byte, error) {
	type entry struct{ key, value []byte }
	var all []entry
	for _, result := range results {
		r := mpack.NewReader(result)
		n, err := r.MapHeader()
		if err != nil {
			return out, errNoResult
		}
		for range n {
			var e entry
			if e.key, err = r.Raw(); err != nil {
				return out, errNoResult
			}
			if e.value, err = r.Object(); err != nil {
				return out, errNoResult
			}
			all = append(all, e)
		}
	}
	slices.SortStableFunc(all, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
	last := all[:0]
	for _, e := range all {
		if n := len(last); n > 0 && bytes.Equal(last[n-1].key, e.key) {
			last[n-1] = e
		} else {
			last = append(last, e)
		}
	}
	out = mpack.AppendMapHeader(out, len(last))
	for _, e := range last {
		out = mpack.AppendRaw(out, e.key)
		out = append(out, e.value...)
	}
	return out, nil
}
