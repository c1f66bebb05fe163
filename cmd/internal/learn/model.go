package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// callTimeout limits the time of each call to a server.
const callTimeout = time.Minute

// types are those of the models that files can train.
var types = []string{"classifier", "regression", "anomaly", "clustering"}

// model is a model in this process, on a server, or on the
// servers behind a proxy.
type model struct {
	*client.Client
	typ    string
	remote bool    // whether it is on a server
	name   string  // of the cluster
	factor float64 // for the scores of a classifier; 0 if they need none

	// predicted receives what the model answers to each example before it learns it. It is nil unless
	// the model is in this process and has the recommended method in edition 2, which evaluates all
	// examples and ignores the order of keys.
	predicted func(answer)
}

// openModel creates a model in this process. Its files are saved in a folder.
func openModel(typ, config, dir string) (*model, error) {
	m, options := &model{typ: typ}, embedded.Config{Type: typ, Text: config, Dir: dir}
	if supervised(typ) && recommended([]byte(config)) && hasColumns([]byte(config)) {
		m.predicted = func(answer) {}
		options.Predicted = func(label string, value float64) { m.predicted(answer{label: label, value: value}) }
	}
	var err error
	m.Client, err = embedded.Open(options)
	return m, err
}

// openFile opens a saved model in this process.
func openFile(path string) (*model, error) {
	system, err := modelfile.Describe(path)
	if err != nil {
		return nil, fmt.Errorf("%s is not a model file: %w", path, err)
	}
	if !slices.Contains(types, system.Type) {
		return nil, fmt.Errorf("%s is a model of type %q; files are for the types %s", path, system.Type, strings.Join(types, ", "))
	}
	c, err := embedded.Open(embedded.Config{Type: system.Type, Model: path})
	return &model{Client: c, typ: system.Type}, err
}

// dial connects to a server, or to a proxy with the name of a cluster.
func dial(ctx context.Context, addr, name string, options ...client.Option) (*model, error) {
	m := &model{Client: client.Dial(addr, options...), remote: true, name: name}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	status, err := m.Classifier(name).GetStatus(ctx) // which all types have
	if err != nil && strings.Contains(err.Error(), "no server found") {
		err = fmt.Errorf("%s is a proxy without servers of a cluster named %q; --name sets the name", addr, name)
	}
	for _, values := range status {
		m.typ = values["type"]
	}
	if err == nil && !slices.Contains(types, m.typ) {
		err = fmt.Errorf("%s is a server of type %q; files are for the types %s", addr, m.typ, strings.Join(types, ", "))
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// columns returns those of the model, if it knows their kinds. One that does not either
// lacks the method, or answers that it needs edition 2.
func (m *model) columns(ctx context.Context) (all []client.Column, known bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	all, err = m.Classifier(m.name).GetColumns(ctx) // which the other types have, too
	if err != nil && (errors.Is(err, rpc.ErrMethodNotFound) || strings.Contains(err.Error(), "the model records no columns")) {
		return nil, false, nil
	}
	return all, err == nil, err
}

// answer is what a model says about an example: a label or a number.
type answer struct {
	label string
	value float64 // of a classifier: the label's score
	share float64 // the softmax of that score, with the model's factor
}

// answers returns the answers to some examples.
func (m *model) answers(ctx context.Context, batch []example) ([]answer, error) {
	switch m.typ {
	case "anomaly":
		return m.scores(ctx, batch)
	case "clustering":
		return m.nearestClusters(ctx, batch)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	data, all := make([]client.Datum, len(batch)), make([]answer, len(batch))
	for i := range batch {
		data[i] = batch[i].data
	}
	if m.typ == "regression" {
		values, err := m.Regression(m.name).Estimate(ctx, data...)
		if err == nil && len(values) != len(batch) {
			err = errWrongNumber
		}
		for i := range min(len(values), len(batch)) {
			all[i].value = values[i]
		}
		return all, err
	}
	results, err := m.Classifier(m.name).Classify(ctx, data...)
	if err == nil && len(results) != len(batch) {
		err = errWrongNumber
	}
	for i := range min(len(results), len(batch)) {
		scores := make([]float64, len(results[i]))
		for j, s := range results[i] {
			scores[j] = s.Score * cmp.Or(m.factor, 1)
		}
		if best, _ := evaluation.Judge(scores, -1); best >= 0 {
			all[i] = answer{results[i][best].Label, results[i][best].Score, math.Exp(-evaluation.Loss(scores, scores[best], scores[best], true))}
		}
	}
	return all, err
}

var errWrongNumber = errors.New("the server returned another number of answers than it was asked for")

// totals are the sums of a server's evaluation: see score.
type totals struct{ rows, model, off float64 }

func (t totals) minus(before totals) totals {
	return totals{t.rows - before.rows, t.model - before.model, t.off - before.off}
}

// totals returns how good the answers of the server have been.
func (m *model) totals(ctx context.Context) (totals, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if m.typ == "regression" {
		e, err := m.Regression(m.name).GetEvaluation(ctx)
		n := float64(e.Examples)
		return totals{n, n * e.Rmse * e.Rmse, n * e.Mae}, err
	}
	e, err := m.Classifier(m.name).GetEvaluation(ctx)
	return totals{float64(e.Examples), float64(e.Right), 0}, err
}

// learn trains the model with some examples.
func (m *model) learn(ctx context.Context, batch []example) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if m.typ == "regression" {
		all := make([]client.Observation, len(batch))
		for i, x := range batch {
			all[i] = client.Observation{Value: x.value, Data: x.data}
		}
		_, err := m.Regression(m.name).Train(ctx, all...)
		return err
	}
	all := make([]client.Example, len(batch))
	for i, x := range batch {
		all[i] = client.Example{Label: x.label, Data: x.data}
	}
	_, err := m.Classifier(m.name).Train(ctx, all...)
	return err
}

// labels returns those that a classifier has learned.
func (m *model) labels(ctx context.Context) ([]string, error) {
	if m.typ != "classifier" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	counts, err := m.Classifier(m.name).GetLabels(ctx)
	return slices.Collect(maps.Keys(counts)), err
}
