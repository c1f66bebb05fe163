package compat

import (
	"fmt"
	"strings"
	"testing"
)

// ngrams writes a classifier and a regression whose texts have n-grams. The queries are misspelled, or have the learned
// words in another order, so a program that ignored the n-grams would answer differently.
func (w writer) ngrams(t *testing.T, dir string) {
	const config = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true},
	"columns": {"text": {"kind": "text", "ngrams": true}}}`
	phrases := []string{"refund missing", "card lost", "lost card", "parcel delayed"}

	var labeled, valued [][]any
	for i := range 200 {
		phrase := i % len(phrases)
		data := datum(map[string]any{"text": fmt.Sprintf("%s since day%d", phrases[phrase], i%7)})
		labeled = append(labeled, []any{fmt.Sprint("queue", phrase), data})
		valued = append(valued, []any{float64(10*phrase) + 0.5, data})
	}
	var queries []any
	for _, text := range []string{"refnud misssing", "card lost", "lost card", "parcels delay"} {
		queries = append(queries, datum(map[string]any{"text": text}))
	}

	for _, m := range []struct {
		engine, query string
		examples      [][]any
	}{{"classifier", "classify", labeled}, {"regression", "estimate", valued}} {
		a := addition{sample: sample{m.engine, "texts", config}}
		a.checkpointed = []exchange{newExchange(t, "train", "", m.examples)}
		a.reads = []exchange{newExchange(t, "get_columns", ""), newExchange(t, m.query, "", queries)}
		w.writeAddition(t, a, dir)
	}
}

// cleared writes a classifier that was cleared while its server's configuration guessed another zone than the fixture's.
// Only the journal's record of that call has this zone.
func (w writer) cleared(t *testing.T, dir string) {
	const config = `{"edition": 3, "method": "adaptive", "columns": {"at": {"kind": "time", "zone": "Asia/Tokyo", "guessed": true}}}`
	const laterZone = "America/New_York"
	regenerated := writeFile(t, []byte(strings.Replace(config, "Asia/Tokyo", laterZone, 1)), t.TempDir(), configFile)
	train := func(label string) exchange {
		return newExchange(t, "train", "", []any{[]any{label, datum(map[string]any{"at": "2025-07-01T12:00:00Z"})}})
	}

	a := addition{sample: sample{"classifier", "zones", config}, second: []any{"-f", regenerated}}
	a.checkpointed = []exchange{train("before")}
	a.journaled = []exchange{newExchange(t, "clear", ""), train("after")}
	a.reads = []exchange{newExchange(t, "get_config", ""), newExchange(t, "get_labels", "")}
	w.writeAddition(t, a, dir)

	if calls := readFile(t, dir, a.engine, a.name, callsFile); !strings.Contains(string(calls), laterZone) {
		t.Fatalf("the replayed model lacks the zone %s: %s", laterZone, calls)
	}
}

// periods writes a regression whose target depends on a month and on a quarter. The queries spell them in other ways.
func (w writer) periods(t *testing.T, dir string) {
	const config = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}, "columns": {
	"month": {"kind": "time", "notation": "period"}, "quarter": {"kind": "time", "notation": "period"}}}`

	var examples [][]any
	for i := range 300 {
		random := newStep(i)
		month, quarter := 1+random.IntN(12), 1+random.IntN(4)
		row := map[string]any{"month": fmt.Sprintf("2025-%02d", month), "quarter": fmt.Sprint("2024Q", quarter)}
		examples = append(examples, []any{float64(month+10*quarter) + 0.5, datum(row)})
	}
	queries := []any{
		datum(map[string]any{"month": "Feb 2025", "quarter": "Q1 2024"}),
		datum(map[string]any{"month": "2025/11", "quarter": "Q1 2024"}),
		datum(map[string]any{"month": "2025-02", "quarter": "2024-Q4"}),
	}

	a := addition{sample: sample{"regression", "periods", config}}
	a.checkpointed = []exchange{newExchange(t, "train", "", examples)}
	a.reads = []exchange{newExchange(t, "get_columns", ""), newExchange(t, "estimate", "", queries)}
	w.writeAddition(t, a, dir)
}

// numerals writes regressions with the declarations of numbers that format 10 has added. The queries spell durations in
// other ways than the examples, and omit zeros.
func (w writer) numerals(t *testing.T, dir string) {
	const config = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}, "columns": {
	"lap": {"kind": "number", "notation": "h:mm:ss"}, "load": {"kind": "number", "sparse": true},
	"price": {"kind": "ignored", "target": true, "notation": "1.234,5"}}}`

	var examples [][]any
	for i := range 300 {
		random := newStep(i)
		hours, minutes := random.IntN(24), random.IntN(60)
		load := float64(random.IntN(10)) + 0.5
		row := map[string]any{"lap": fmt.Sprintf("%d:%02d:00", hours, minutes), "load": load}
		examples = append(examples, []any{float64(hours) + 10*load + 0.25, datum(row)})
	}
	queries := []any{
		datum(map[string]any{"lap": "2:30:05 PM", "load": 4.5}),
		datum(map[string]any{"lap": "03:15", "load": 4.5}),
		datum(map[string]any{"lap": "03:15"}),
	}

	a := addition{sample: sample{"regression", "laps", config}}
	a.checkpointed = []exchange{newExchange(t, "train", "", examples)}
	a.reads = []exchange{newExchange(t, "get_config", ""), newExchange(t, "get_columns", ""), newExchange(t, "estimate", "", queries)}
	w.writeAddition(t, a, dir)
}

// words writes recommenders whose keys contain a $, and whose journals replace words of rows.
func (w writer) words(t *testing.T, dir string) {
	update := func(id int, row map[string]any) exchange {
		return newExchange(t, "update_row", "", fmt.Sprint("row", id), datum(row))
	}
	query := datum(map[string]any{"Price ($)": 30.5, "Cost ($)": "level1", "color": "red"})

	const rows = 12
	for _, method := range []string{"cosine", "euclid"} {
		a := addition{sample: sample{"recommender", method, fmt.Sprintf(`{"edition": 3, "method": %q}`, method)}}
		for i := range rows {
			row := map[string]any{"Price ($)": float64(7*i) + 0.5, "Cost ($)": fmt.Sprint("level", i%3), "color": "red"}
			a.checkpointed = append(a.checkpointed, update(i, row))
		}
		a.journaled = []exchange{update(0, map[string]any{"color": "blue"}), update(1, map[string]any{"Cost ($)": "level2"})}
		a.reads = []exchange{
			newExchange(t, "decode_row", "", "row0"),
			newExchange(t, "decode_row", "", "row1"),
			newExchange(t, "similar_row_from_datum", "", query, rows),
		}
		w.writeAddition(t, a, dir)
	}
}
