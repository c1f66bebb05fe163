package compat

// This file writes what format 10 has added to the classifier and the regression "adaptive".

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

const (
	linearConfig  = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}}`
	historyConfig = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true},
	"columns": {"card": {"kind": "category", "history": true}}}`
)

// payment returns the payment of an hour. Every tenth one is a fraud, with one of three stolen cards and a larger amount.
func payment(hour int) (data []any, fraud bool, amount float64) {
	random := newStep(hour)
	fraud = hour%10 == 0
	amount = 10*random.Float64() + 0.5
	if fraud {
		amount += 6
	}
	row := map[string]any{"time": hourAfterStart(hour).Format(time.DateTime), "card": fmt.Sprint("card", hour%30), "amount": amount}
	return datum(row), fraud, amount
}

// paymentExample returns an example for train. A regression learns the loss.
func paymentExample(engine string, hour int) []any {
	data, fraud, amount := payment(hour)
	switch {
	case engine == "classifier":
		return []any{fmt.Sprint(fraud), data}
	case fraud:
		return []any{amount, data}
	}
	return []any{amount / 10, data}
}

// trainPayments returns a call that teaches the payments of every step-th hour from first on, and before end.
func trainPayments(t testing.TB, engine string, first, end, step int) exchange {
	var examples [][]any
	for hour := first; hour < end; hour += step {
		examples = append(examples, paymentExample(engine, hour))
	}
	return newExchange(t, "train", "", examples)
}

// askPayments returns a call for the answers to the payments of ten hours.
func askPayments(t testing.TB, engine string, first int) exchange {
	var queries []any
	for hour := first; hour < first+10; hour++ {
		data, _, _ := payment(hour)
		queries = append(queries, data)
	}
	method := map[string]string{"classifier": "classify", "regression": "estimate"}[engine]
	return newExchange(t, method, "", queries)
}

// histories writes a classifier and a regression that know what each card has done.
func (w writer) histories(t *testing.T, dir string) {
	for _, engine := range []string{"classifier", "regression"} {
		a := addition{sample: sample{engine, "cards", historyConfig}}
		a.checkpointed = []exchange{trainPayments(t, engine, 0, 400, 1)}
		a.reads = []exchange{newExchange(t, "get_columns", ""), askPayments(t, engine, 400)}
		w.writeAddition(t, a, dir)
	}
}

// calibrated writes a classifier with thresholds and a regression with quantiles. Some of their recent answers are in the
// checkpoint, and the others in the journal's record of a call with several examples.
func (w writer) calibrated(t *testing.T, dir string) {
	data, _, _ := payment(600)
	for engine, read := range map[string]exchange{
		"classifier": newExchange(t, "get_thresholds", "", "true"),
		"regression": newExchange(t, "estimate_quantiles", "", []any{data}, []float64{0.05, 0.5, 0.95}),
	} {
		a := addition{sample: sample{engine, "payments", linearConfig}}
		for first := 0; first < 400; first += 50 {
			a.checkpointed = append(a.checkpointed, trainPayments(t, engine, first, first+50, 1))
		}
		a.journaled = []exchange{trainPayments(t, engine, 400, 500, 1)}
		a.reads = []exchange{read}
		w.writeAddition(t, a, dir)
	}
}

// delays writes classifiers of whose latest payments only the frauds have arrived. One has hidden its dates before the
// checkpoint. The other needs both the statistics in the checkpoint and the frauds in the journal for that.
func (w writer) delays(t *testing.T, dir string) {
	const engine = "classifier"
	complete := trainPayments(t, engine, 0, 400, 1)
	earlyFrauds := trainPayments(t, engine, 400, 500, 10)
	laterFrauds := trainPayments(t, engine, 500, 600, 10)

	for name, calls := range map[string]supplement{
		"hidden": {
			checkpointed: []exchange{complete, earlyFrauds, laterFrauds},
			reads:        []exchange{askPayments(t, engine, 600)},
		},
		"suspected": {
			checkpointed: []exchange{complete, earlyFrauds},
			journaled:    []exchange{laterFrauds},
			reads:        []exchange{newExchange(t, "get_labels", "")},
		},
	} {
		promise := map[string]string{"hidden_dates": "time"}
		w.writeAddition(t, addition{sample: sample{engine, name, linearConfig}, supplement: calls, promise: promise}, dir)
	}
}

// predictions writes a regression whose waiting predictions have their 90 % ranges, and histories that have changed since.
func (w writer) predictions(t *testing.T, dir string) {
	s := sample{"regression", "cards", historyConfig}
	dir = filepath.Join(dir, s.engine, s.name)
	server, m := w.withState(t, s, dir)
	for first := 0; first < 400; first += 50 {
		result[int](t, m, trainPayments(t, s.engine, first, first+50, 1))
	}

	var calls []exchange
	for hour := 400; hour < 430; hour++ {
		example := paymentExample(s.engine, hour)
		id := call[[]any](t, m, "predict", "", example[1])[0]
		calls = append(calls, newExchange(t, "label", "", id, example[0]))
	}
	result[int](t, m, trainPayments(t, s.engine, 430, 500, 1))
	server.stop(t, syscall.SIGTERM)

	record(t, dir, append(calls, askPayments(t, s.engine, 500)), w.stateOpener(s, dir))

	server, m = w.withState(t, s, copyDir(t, dir))
	sendAll(t, m, calls)
	checked := checkedRanges(t, server)
	if checked.Ranges != float64(len(calls)) {
		t.Fatalf("the evaluation has checked %v ranges, want %d", checked.Ranges, len(calls))
	}
	writeJSON(t, checked, dir, rangesFile)
}
