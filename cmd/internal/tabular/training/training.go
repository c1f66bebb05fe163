// Package training trains models with the examples of a table, and measures how good they are.
package training

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/tabular/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/score"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/table"
	"github.com/jubatus/jubatus-go/docs"
)

// Trainer trains models with the same rows.
type Trainer struct {
	Rows, Tests *examples.Converter // Tests is nil if there are none
	Dir         string              // where the models save their files
	Verbatim    bool                // whether configurations must not get the kinds of the columns
	KeepOrder   bool                // whether the servers of a cluster must not learn at the same time
	Progress    table.Progress
}

// Stopped returns why the rows have ended before their file, or nil.
func (r *Trainer) Stopped() error {
	if r.Rows.Stopped == nil && r.Tests != nil {
		return r.Tests.Stopped
	}
	return r.Rows.Stopped
}

// Trial is a model and how good it is.
type Trial struct {
	Model  *estimator.Model
	Config []byte
	Kinds  bool     // whether the model in this process records its columns
	Labels []string // of a classifier

	Method                 string // its name, if several are compared
	Passes                 int    // how often it learned all rows
	Seconds                float64
	Rows                   int          // that a model without labels has learned
	Oddest                 []OddRow     // of an anomaly detector, sorted by score
	Learned                *score.Score // of every row before it was learned; nil for a model without labels
	Tested                 *score.Score // of the test; nil if there is none
	Skipped, Weightless    int          // rows without a label, and with the weight 0
	Warnings, TestWarnings []string
	Err                    error // why the method is not comparable
}

// Score returns the score that counts.
func (t *Trial) Score() *score.Score { return cmp.Or(t.Tested, t.Learned) }

// Teach trains a model that exists: a server, or one from a file. k is its knowledge.
func (r *Trainer) Teach(ctx context.Context, m *estimator.Model, k *examples.Knowledge) (*Trial, error) {
	t := &Trial{Model: m, Config: k.Config, Kinds: k.Kinds, Passes: 1}
	err := r.measure(ctx, t, 0)
	if err == nil {
		t.Labels, err = m.Labels(ctx)
	}
	return t, err
}

// Train trains a new model with a configuration. The caller closes it, unless there is an error.
func (r *Trainer) Train(ctx context.Context, config []byte) (*Trial, error) {
	return r.try(ctx, "", config, 0)
}

// try is Train with the name of the method and a limit for each pass. The trial is nil if there is no model.
func (r *Trainer) try(ctx context.Context, method string, config []byte, limit time.Duration) (*Trial, error) {
	k, err := examples.Configured(r.Rows.Type, config)
	if err != nil {
		return nil, err
	}
	k.Declarable = k.Declarable && !r.Verbatim
	t := &Trial{Method: method, Config: r.Rows.Declare(config, k), Kinds: k.Kinds, Passes: 1}
	if r.Rows.Whole && k.Recommended && k.Edition < 3 { // a few hundred rows are too few for it to learn them just once
		t.Passes = min(max(1, 1000/len(r.Rows.First)), 10)
	}
	if t.Model, err = estimator.Open(r.Rows.Type, t.Config, k, r.Dir); err != nil {
		return nil, err
	}
	if err = r.measure(ctx, t, limit); err != nil {
		t.Model.Close()
	}
	return t, err
}

// measure trains the model of a trial with all rows, and tests it. Only the first pass counts for
// the score of what it learned.
func (r *Trainer) measure(ctx context.Context, t *Trial, limit time.Duration) error {
	r.Rows.Reset()
	m := t.Model
	step, end := r.Progress.Begin(strings.TrimSpace("learning "+t.Method), r.Rows.Estimate())
	defer func() { end() }()
	if !examples.Supervised(m.Type) {
		return t.observe(ctx, r.Rows, step)
	}
	begin := time.Now()
	learn := pass{model: m, rows: r.Rows, score: score.New(m.Type), step: step, limit: limit, learn: true, keepOrder: r.KeepOrder}
	err := learn.run(ctx)
	t.Learned, t.Skipped, t.Weightless, t.Warnings = learn.score, learn.skipped, learn.weightless, r.Rows.Warnings()
	t.Labels = slices.Collect(maps.Keys(t.Learned.Labels))
	if err == nil && t.Learned.Rows == 0 && t.Weightless > 0 {
		err = errors.New("all rows with a label have the weight 0")
	} else if err == nil && t.Learned.Rows == 0 {
		err = cmp.Or(r.Rows.Stopped, errors.New("no row has a label"))
	}
	for pass := 1; pass < t.Passes && err == nil; pass++ {
		err = m.Learn(ctx, r.Rows.LabeledInMemory())
	}
	if s, ok := m.Transport().(interface{ Settle() }); ok && err == nil {
		s.Settle()
	}
	known := &examples.Knowledge{}
	if err == nil && r.Tests != nil && r.Tests.Format().Sparse() {
		known, err = m.Knowledge(ctx)
	}
	if err == nil && r.Tests != nil && r.Rows.Stopped == nil {
		end()
		step, end = r.Progress.Begin(strings.TrimSpace("testing "+t.Method), r.Tests.Estimate())
		t.Tested = score.New(m.Type)
		t.Tested.CompareWith(t.Learned.Usual())
		r.Tests.Follow(r.Rows, t.Labels, known)
		test := pass{model: m, rows: r.Tests, score: t.Tested, step: step, limit: limit}
		if err = test.run(ctx); err == nil && t.Tested.Rows == 0 {
			err = errors.New("no row of the test has a label")
		}
		if t.TestWarnings = r.Tests.Warnings(); r.Tests.Stopped != nil { // which does not affect the model
			t.Tested, err = nil, nil
		}
	}
	t.Seconds = time.Since(begin).Seconds()
	return err
}

// patience is how long a method may take when several are compared.
const patience = 30 * time.Second

// Compare trains a model with each method. The best trial comes first, and those that failed last. The
// caller closes the model of the first one.
func (r *Trainer) Compare(ctx context.Context) (all []*Trial, err error) {
	if !r.Rows.Whole || r.Tests != nil && !r.Tests.Whole {
		return nil, fmt.Errorf("%s is larger than the memory for it, and --compare needs all rows several times", r.Rows.Name)
	}
	configs, err := docs.Examples(r.Rows.Type)
	if err != nil {
		return nil, err
	}
	for _, method := range slices.Sorted(maps.Keys(configs)) {
		if strings.HasSuffix(method, "unlearner") { // the method of another one
			continue
		}
		t, err := r.try(ctx, method, configs[method], patience)
		if t == nil {
			return nil, err
		}
		if stopped := r.Stopped(); stopped != nil {
			return nil, fmt.Errorf("%w before all methods were compared", stopped)
		}
		t.Err = err
		place := slices.IndexFunc(all, t.better)
		if place < 0 {
			place = len(all)
		}
		if all = slices.Insert(all, place, t); len(all) > 1 {
			all[max(place, 1)].Model.Close() // the one that is not the best, or no longer
		}
	}
	if all[0].Err != nil {
		return nil, fmt.Errorf("no method can learn this: %w", all[0].Err)
	}
	return all, nil
}

// better reports whether a trial has succeeded, and another one has failed or has a worse score.
func (t *Trial) better(than *Trial) bool {
	a, _ := t.Score().Results()
	b, _ := than.Score().Results()
	return t.Err == nil && (than.Err != nil || a.Better(b))
}
