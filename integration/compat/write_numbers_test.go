package compat

import (
	"fmt"
	"slices"
	"testing"
)

// extremes are numbers that format 1 could store, and that calls can no longer have.
var extremes = map[string]string{"NaN": `{"$f64":"NaN"}`, "Inf": `{"$f64":"Infinity"}`, "1e200": "1e200", "1e60": "1e60"}

// withNumber returns calls that have a number, under the key "odd". If number is empty,
// they are the same calls without it.
func withNumber(engine, number string) (calls []exchange) {
	add := func(method, format string, args ...any) {
		calls = append(calls, exchange{Method: method, Params: fmt.Appendf(nil, `["",`+format+`]`, args...)})
	}
	datum := `[[["text","red pear"]],[["n0",1.5]],[]]`
	if number != "" {
		datum = `[[["text","red pear"]],[["n0",1.5],["odd",` + number + `]],[]]`
	}
	switch {
	case engine == "classifier":
		add("train", `[["l0",%s]]`, datum)
	case engine == "regression":
		add("train", `[[1.5,%s]]`, datum)
	case engine == "recommender":
		add("update_row", `"odd row",%s`, datum)
	case engine == "nearest_neighbor":
		add("set_row", `"odd row",%s`, datum)
	case engine == "anomaly":
		add("overwrite", `"odd row",%s`, datum)
	case engine == "clustering":
		add("push", `[["odd point",%s]]`, datum)
	case engine == "weight":
		add("update", `%s`, datum)
	case number == "":
	case engine == "stat":
		add("push", `"odd",%s`, number)
	case engine == "bandit":
		add("register_arm", `"odd"`)
		add("register_reward", `"p0","odd",%s`, number)
	case engine == "burst":
		add("add_keyword", `["odd",%s,1.0]`, number)
	}
	switch engine {
	case "stat":
		add("push", `"odd",2.5`)
	case "bandit":
		add("register_arm", `"odd"`)
	}
	return calls
}

// numbers writes models that have learned an extreme number, and the answers of a model
// that has learned the same without it. Only the release of format 1 accepts such numbers.
func (w writer) numbers(t *testing.T, dir string) {
	if *writeFormat != 1 {
		t.Skip("the release refuses extreme numbers")
	}
	w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
		if withNumber(s.engine, "1.0") == nil {
			return
		}
		calls := newScript(t, s)
		before, after, reads := calls.updates("", 12), calls.updates("", 2), calls.reads("")
		switch s.engine {
		case "stat":
			reads = append(reads, newExchange(t, "sum", "", "odd"), newExchange(t, "stddev", "", "odd"), newExchange(t, "max", "", "odd"))
		case "recommender":
			reads = append(reads, newExchange(t, "decode_row", "", "odd row"), newExchange(t, "similar_row_from_id", "", "odd row", 20))
		}
		save := func(number, dir string) string {
			return w.saveModel(t, s, slices.Concat(before, withNumber(s.engine, number), after), dir)
		}
		w.recordModel(t, s.engine, save("", t.TempDir()), dir+"/without", reads)
		for name, number := range extremes {
			w.recordModel(t, s.engine, save(number, dir+"/"+name), dir+"/"+name, reads)
		}
	})
}
