package dump

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file prints the models of the original's methods, whose layouts are in docs/internals/formats.md. It builds no
// engine, so it needs no dictionary or plugin that a configuration names.

// layout is how the model of a method is printed.
type layout struct {
	key     string // the JSON key of the engine's part
	engine  func(d *mpack.Decoder) object
	omitted string
}

var linearMethods = []string{"perceptron", "PA", "PA1", "PA2", "CW", "AROW", "NHERD",
	"passive_aggressive", "passive_aggressive_1", "passive_aggressive_2", "confidence_weighted", "arow", "normal_herd"}

// layoutOf returns the layout of a method that the original's jubadump supports. backend is the method in its parameter.
func layoutOf(typ, method, backend string) (l layout, known bool) {
	switch {
	case typ == "classifier" && slices.Contains(linearMethods, method):
		return layout{key: "storage", engine: classifier}, true
	case typ == "regression" && slices.Contains(linearMethods, method):
		return layout{key: "storage", engine: regression}, true
	case typ == "recommender" && (method == "inverted_index" || method == "inverted_index_euclid"):
		return layout{key: "index", engine: recommender}, true
	case typ == "anomaly" && method == "lof" && backend == "inverted_index":
		return layout{key: "storage", engine: lof(recommender)}, true
	case typ == "anomaly" && method == "lof":
		return layout{key: "storage", engine: lof(unsupported), omitted: fmt.Sprintf("the rows of the method %.100q", backend)}, true
	case typ == "anomaly" && method == "light_lof":
		return layout{key: "storage", engine: unsupported, omitted: `the rows of the method "light_lof"`}, true
	case typ == "nearest_neighbor" && !isNew(typ, method):
		return layout{key: "table", engine: table}, true
	}
	return layout{}, false
}

func (l layout) read(d *mpack.Decoder) object {
	d.ArrayOf(2)
	return object{l.key: l.engine(d), "weights": converter(d)}
}

// beginPair reads the header of an array of two elements. The state of an unlearner may precede them.
func beginPair(d *mpack.Decoder) {
	switch d.Array() {
	case 2:
	case 3:
		d.Skip()
	default:
		d.Fail(mpack.ErrLength)
	}
}

func unsupported(d *mpack.Decoder) object {
	d.Skip()
	return object{"(dump not supported)": nil}
}

func classifier(d *mpack.Decoder) object {
	beginPair(d)
	return object{"storage": linear(d), "label": labels(d)}
}

func regression(d *mpack.Decoder) object {
	d.ArrayOf(1)
	return object{"storage": linear(d)}
}

// weight is a feature's weight for a label, with its variance and an unused number.
type weight struct {
	V1 number `json:"v1"`
	V2 number `json:"v2"`
	V3 number `json:"v3"`
}

// linear returns the sums of the mixed weights and their changes.
func linear(d *mpack.Decoder) object {
	var all numbered[weight]
	cells := all.cellsOf(func(d *mpack.Decoder) weight {
		d.ArrayOf(3)
		return weight{float(d), float(d), float(d)}
	})
	d.Fields(cells, all.readNames, cells)
	return object{"weight": all.byName(d, func(a, b weight) weight { return weight{a.V1 + b.V1, a.V2 + b.V2, a.V3 + b.V3} })}
}

func labels(d *mpack.Decoder) object {
	var version uint64
	counts := map[string]uint64{}
	add := entries(func(d *mpack.Decoder) {
		label := name(d.String())
		counts[label] += d.Uint64()
	})
	d.Fields(add, add, wrapped(&version))
	return object{"label_count": counts, "version_number": version}
}

// recommender returns the features of each row, and the index as of the last MIX.
func recommender(d *mpack.Decoder) object {
	var rows, index numbered[number]
	beginPair(d)
	d.Fields(rows.cellsOf(float), rows.readNames)
	d.Fields(index.cellsOf(float), nil, nil, nil, index.readNames)
	last := func(_, b number) number { return b }
	return object{"original": object{"inv": rows.byName(d, last)}, "storage": object{"inv": index.byName(d, last)}}
}

// lof returns the reader of an anomaly model, given the reader of its rows.
func lof(rows func(*mpack.Decoder) object) func(*mpack.Decoder) object {
	return func(d *mpack.Decoder) object {
		densities := object{}
		update := entries(func(d *mpack.Decoder) {
			id := name(d.String())
			d.ArrayOf(2)
			distance, density := float(d), float(d)
			if distance < 0 { // the row was removed after the last MIX
				delete(densities, id)
			} else {
				densities[id] = object{"kdist": distance, "lrd": density}
			}
		})
		beginPair(d)
		d.Fields(update, update)
		return object{"lof_records": object{"entry": densities}, "nn_records": rows(d)}
	}
}

// converter returns the counts for global weights. A converter with columns or moments has them in its first element.
func converter(d *mpack.Decoder) object {
	r := mpack.NewReader(mpack.Read(d, (*mpack.Reader).Object))
	ahead := r
	probe, inner := mpack.Decode(&ahead), mpack.Decode(&r)
	for range 3 { // without that wrapper, the third level is the version's number
		probe.Array()
	}
	if probe.Err() == nil {
		inner.Array()
	}
	result := counts(inner)
	d.Fail(inner.Err())
	return result
}

// counts returns the sums of the converter's mixed and unmixed counts.
func counts(d *mpack.Decoder) object {
	var version, documents uint64
	result := object{}
	fields := []any{func(d *mpack.Decoder) { documents += d.Uint64() }}
	for _, key := range []string{"document_frequencies", "group_frequencies", "group_total_lengths"} {
		sums := map[string]number{}
		result[key] = sums
		fields = append(fields, wrapped(entries(func(d *mpack.Decoder) {
			feature := name(d.String())
			sums[feature] += float(d)
		})))
	}
	d.Fields(wrapped(&version), wrapped(fields...), wrapped(fields...))
	result["version_number"] = version
	result["document_count"] = documents
	return result
}
