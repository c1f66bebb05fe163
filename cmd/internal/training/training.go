// Package training trains models with the examples of a table, and measures how good they are.
package training

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/outliergroup"
	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
)

// Trainer trains models with the same rows.
type Trainer struct {
	Rows, Tests *examples.Converter // Tests is nil if there are none
	Order       examples.Order      // the order of Rows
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

// Candidate is a trained model and how good it is. If methods are compared, there is one for each.
type Candidate struct {
	Model  *estimator.Model
	Config []byte
	Kinds  bool     // whether the model in this process records its columns
	Labels []string // only for a classifier

	Method                 string // the method's name, if several are compared
	Passes                 int    // how often it learned all rows
	Seconds                float64
	Rows                   int                 // how many rows a model without labels has learned
	Oddest                 []OddRow            // an anomaly detector's highest-scoring rows, sorted by score
	Sample                 outliergroup.Sample // the first rows that an anomaly detector has learned
	Learned                *score.Score        // from predicting each row before it was learned; nil for a model without labels
	Tested                 *score.Score        // from the test; nil if there is none
	TestedLabels           []string            // the labels that a classifier had in the test
	TestedAfter            int                 // the rows that the model had learned by then
	Rare                   *score.Rare         // nil unless a classifier has a rare label
	Skipped, Weightless    int                 // rows without a label or an id, and with the weight 0
	Warnings, TestWarnings []string
	Err                    error // the error that excludes the method from the comparison
}

// Score returns the score of the test, or without a test the score during learning.
func (c *Candidate) Score() *score.Score { return cmp.Or(c.Tested, c.Learned) }

// Teach trains a model that exists: a server, or one from a file. k describes the model.
func (r *Trainer) Teach(ctx context.Context, m *estimator.Model, k *examples.Knowledge) (*Candidate, error) {
	c := &Candidate{Model: m, Config: k.Config, Kinds: k.Kinds, Passes: 1}
	err := r.measure(ctx, c, 0)
	if err == nil {
		c.Labels, err = m.Labels(ctx)
	}
	return c, err
}

// Train trains a new model with a configuration. The caller closes it, unless there is an error.
func (r *Trainer) Train(ctx context.Context, config []byte) (*Candidate, error) {
	return r.try(ctx, "", config, 0)
}

// try is Train with the name of the method and a limit for each pass. The candidate is nil if there is no model.
func (r *Trainer) try(ctx context.Context, method string, config []byte, limit time.Duration) (*Candidate, error) {
	k, err := examples.Configured(r.Rows.Type, config)
	if err != nil {
		return nil, err
	}
	k.Declarable = k.Declarable && !r.Verbatim
	c := &Candidate{Method: method, Config: r.Rows.Declare(config, k), Kinds: k.Kinds, Passes: 1}
	if r.Rows.Whole && k.Recommended && k.Edition < 3 { // these editions need several passes over a small table
		c.Passes = min(max(1, 1000/len(r.Rows.First)), 10)
	}
	if c.Model, err = estimator.Open(r.Rows.Type, c.Config, k); err != nil {
		return nil, err
	}
	if err = r.measure(ctx, c, limit); err != nil {
		c.Model.Close()
	}
	return c, err
}

// patience is how long a method may take when several are compared.
const patience = 30 * time.Second

// Compare trains a model with each method. The best candidate comes first, and those that failed last. The
// caller closes the model of the first one.
func (r *Trainer) Compare(ctx context.Context) (all []*Candidate, err error) {
	if !r.Rows.Whole || r.Tests != nil && !r.Tests.Whole {
		return nil, fmt.Errorf("%s is larger than the memory for it, and --compare needs all rows several times", r.Rows.Name)
	}
	configs, err := docs.Examples(r.Rows.Type)
	if err != nil {
		return nil, err
	}
	for _, method := range slices.Sorted(maps.Keys(configs)) {
		if strings.HasSuffix(method, "unlearner") { // only a variant of another method
			continue
		}
		// The winner must record its columns, so that predict and servers read rows as the comparison did.
		config := newmodel.WithEdition(string(configs[method]))
		c, err := r.try(ctx, method, []byte(config), patience)
		if c == nil {
			return nil, err
		}
		if stopped := r.Stopped(); stopped != nil {
			return nil, fmt.Errorf("%w before all methods were compared", stopped)
		}
		c.Err = err
		place := slices.IndexFunc(all, c.better)
		if place < 0 {
			place = len(all)
		}
		if all = slices.Insert(all, place, c); len(all) > 1 {
			all[max(place, 1)].Model.Close() // closes the model that is not, or no longer, the best
		}
	}
	if all[0].Err != nil {
		return nil, fmt.Errorf("no method can learn this: %w", all[0].Err)
	}
	return all, nil
}

// better reports whether c has succeeded, and the other candidate has failed or has a worse score.
func (c *Candidate) better(than *Candidate) bool {
	a, _ := c.Score().Results()
	b, _ := than.Score().Results()
	return c.Err == nil && (than.Err != nil || a.Better(b))
}
