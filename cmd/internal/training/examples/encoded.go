package examples

import (
	"maps"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file arranges examples that a client has converted, so that their columns are those of the model's configuration.

// Decode returns the examples in a sequence of pairs of a target and a datum.
func Decode(encoded []byte, typ string) (all []Example, err error) {
	r := mpack.NewReader(encoded)
	for d := mpack.Decode(&r); r.Len() > 0; {
		x := Example{Labeled: true}
		d.ArrayOf(2)
		if typ == "classifier" {
			x.Label = d.String()
		} else {
			x.Value = d.Float64()
		}
		rest := r.Rest()
		d.Fail(datum.Check(&r))
		if d.Err() != nil {
			return nil, d.Err()
		}
		x.Datum = rest[:len(rest)-r.Len()]
		all = append(all, x)
	}
	return all, nil
}

// PlanEncoded is like Converter.Arrange for a model with the default test, if some examples have the times of events.
func PlanEncoded(all []Example, typ string, k *Knowledge, keep bool) (p forward.Plan, clock forward.Clock, dated bool) {
	candidates := k.clocks(all)
	if len(candidates) == 0 {
		return p, clock, false
	}

	var ids [][]string
	for _, d := range k.declared {
		if d.History {
			ids = append(ids, valuesOf(all, d.Key, "", func(id string) string { return id }, display.Number))
		}
	}
	for i := range candidates {
		c := &candidates[i]
		c.Times = valuesOf(all, c.Key, math.NaN(), c.OfText, c.OfNumber)
	}
	best := forward.Events(candidates, ids)
	if best < 0 || keep && !candidates[best].Rises() {
		return p, clock, false
	}

	events := candidates[best]
	options := forward.DefaultTest(len(all), typ)
	options.Shuffle, options.Keep = !keep && !k.HasHistory(), keep
	for i := 0; i < len(all) && typ == "classifier"; i++ {
		options.Labels = append(options.Labels, all[i].Label)
	}
	options.Print = func(row int) uint64 { return all[row].print(events.Key) }
	return forward.LatestRows(events.Times, options), events.Clock, true
}

// clocks returns the columns that could have the times of some examples, without their times.
func (k *Knowledge) clocks(all []Example) (candidates []forward.Column) {
	const sampled = 20
	values := map[string]any{}
	for _, i := range rowdata.Sample(len(all), sampled) {
		maps.Copy(values, all[i].Data())
	}

	for _, key := range slices.Sorted(maps.Keys(values)) {
		var own declared.Column
		if i := slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Key == key }); i >= 0 {
			own = k.declared[i]
		}
		text, isText := values[key].(string)
		_, isISO := cell.ParseTime([]byte(text))

		clock := forward.Clock{Key: key, Spelling: own.Spelling}
		if isISO || own.Kind == cell.Time {
			clock.Unit = forward.Dates
		} else if !isText && own.Kind != cell.Weight {
			clock.Unit = forward.UnitOfNumbers(key)
		}
		if clock.Unit != forward.NoUnit {
			candidates = append(candidates, forward.Column{Clock: clock})
		}
	}
	return candidates
}

// valuesOf converts the value that each example has for a key.
func valuesOf[T any](all []Example, key string, missing T, ofText func(string) T, ofNumber func(float64) T) []T {
	values := slices.Repeat([]T{missing}, len(all))
	var d datum.Datum
	for i := range all {
		_ = d.Decode(new(mpack.NewReader(all[i].Datum))) // Decode has checked it
		for _, p := range d.Strings {
			if string(p.Key) == key {
				values[i] = ofText(string(p.Value))
			}
		}
		for _, n := range d.Nums {
			if string(n.Key) == key {
				values[i] = ofNumber(n.Value)
			}
		}
	}
	return values
}
