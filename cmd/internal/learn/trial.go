package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/progress"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/learner/config"
)

// trial is a model and how good it is.
type trial struct {
	model  *model
	config []byte

	method              string // its name, if several are compared
	passes              int    // how often it learned all rows
	seconds             float64
	learned             *score // of every row before it was learned
	tested              *score // of the test; nil if there is none
	skipped, weightless int
	learning, testing   problems // of the values in these rows
	failed              error    // why the method is not comparable
}

// score returns the score that counts.
func (t *trial) score() *score {
	if t.tested != nil {
		return t.tested
	}
	return t.learned
}

// passes returns how often the recommended method of editions 1 and 2 should learn all rows. A few
// hundred are too few for it to learn them just once.
func passes(rows int) int { return min(max(1, 1000/rows), 10) }

// linearConfig is the configuration for --linear.
const linearConfig = `{
  "edition": 3,
  "method": "adaptive",
  "parameter": {"linear": true}
}
`

// recommended reports whether a configuration has nothing but the recommended method, in any
// edition, with any columns, and with or without its network.
func recommended(text []byte) bool {
	v, _ := config.Parse(text)
	method, ok := v.Member("method")
	if parameter, ok := v.Member("parameter"); ok && len(parameter.Without("linear").Members) == 0 {
		v = v.Without("parameter")
	}
	return ok && method.Str == "adaptive" && len(v.Without("edition").Without("columns").Members) == 1
}

// measure trains a model with all rows, and tests it. Only the first pass counts for
// the score of what it learned.
func (r *run) measure(ctx context.Context, m *model, method string, passes int, limit time.Duration) (*trial, error) {
	t := &trial{model: m, method: method, passes: passes, learned: newScore(m.typ)}
	bar := progress.New(r.diag, strings.TrimSpace("learning "+method), r.train.estimate())
	defer func() { bar.Clear() }()
	begin := time.Now()
	learn := pass{model: m, rows: r.train, score: t.learned, step: bar.Set, limit: limit, learn: true, problems: &t.learning}
	err := learn.run(ctx)
	t.skipped, t.weightless = learn.skipped, learn.weightless
	if err == nil && t.learned.rows == 0 && t.weightless > 0 {
		err = errors.New("all rows with a label have the weight 0")
	} else if err == nil && t.learned.rows == 0 {
		err = cmp.Or(r.train.stopped, errors.New("no row has a label"))
	}
	for pass := 1; pass < passes && err == nil; pass++ {
		err = learn.again(ctx)
	}
	if s, ok := m.Transport().(interface{ Settle() }); ok && err == nil {
		s.Settle()
	}
	if err == nil && r.tests != nil {
		r.tests.guessing = r.train.guessing
		err = r.tests.useZerosOf(ctx, m)
	}
	if err == nil && r.tests != nil && r.train.stopped == nil {
		bar.Clear()
		bar = progress.New(r.diag, strings.TrimSpace("testing "+method), r.tests.estimate())
		t.tested = newScore(m.typ)
		r.tests.known = newKnownLabels(slices.AppendSeq(slices.Collect(maps.Keys(r.train.known.all)), maps.Keys(t.learned.labels)))
		r.tests.reset()
		test := pass{model: m, rows: r.tests, score: t.tested, step: bar.Set, limit: limit, problems: &t.testing}
		if err = test.run(ctx); err == nil && t.tested.rows == 0 {
			err = errors.New("no row of the test has a label")
		}
		if r.tests.stopped != nil { // which does not affect the model
			t.tested, err = nil, nil
		}
	}
	t.seconds = time.Since(begin).Seconds()
	return t, err
}

// try trains a new model with a configuration.
func (r *run) try(ctx context.Context, method string, config []byte, limit time.Duration) (*trial, error) {
	again := 1
	if r.train.whole && recommended(config) && editionOf(config) < 3 {
		again = passes(len(r.train.ahead))
	}
	config, r.schema.guessing = r.declaring(config), takesGuesses(config)
	m, err := openModel(r.schema.typ, string(config), filepath.Dir(r.files.prefix))
	if err != nil {
		return nil, err
	}
	t, err := r.measure(ctx, m, method, again, limit)
	t.config = config
	if err != nil {
		m.Close()
	}
	return t, err
}

// declaring returns a configuration with the kinds of the columns, if it gets them.
func (r *run) declaring(config []byte) []byte {
	if !r.declares(config) {
		return config
	}
	return r.schema.declare(config)
}

// declares reports whether a configuration gets the kinds of the columns: not if it has edition 1 or
// columns of its own, or if that would replace the user's file.
func (r *run) declares(text []byte) bool {
	v, _ := config.Parse(text)
	_, own := v.Member("columns")
	return !own && hasColumns(text) && filepath.Clean(r.config) != filepath.Clean(r.files.prefix+configFile)
}

// patience is how long a method may take when several are compared.
const patience = 30 * time.Second

// tryAll trains a model with each method, and returns the best one.
func (r *run) tryAll(ctx context.Context, p *report) (*trial, error) {
	if !r.train.whole || r.tests != nil && !r.tests.whole {
		return nil, fmt.Errorf("%s is larger than the memory for it, and --compare needs all rows several times", r.file)
	}
	configs, err := docs.Examples(r.schema.typ)
	if err != nil {
		return nil, err
	}
	var best *trial
	for _, method := range slices.Sorted(maps.Keys(configs)) {
		if strings.HasSuffix(method, "unlearner") { // the method of another one
			continue
		}
		t, err := r.try(ctx, method, configs[method], patience)
		if t == nil {
			return nil, err
		}
		if stopped := r.stopped(); stopped != nil {
			return nil, fmt.Errorf("%w before all methods were compared", stopped)
		}
		t.failed = err
		p.add(t)
		switch {
		case err != nil:
		case best == nil:
			best = t
		case t.better(best):
			best.model.Close()
			best = t
		default:
			t.model.Close()
		}
	}
	if best == nil {
		return nil, fmt.Errorf("no method can learn this: %w", p.trials[0].failed)
	}
	return best, nil
}

// better reports whether a model has a better score than another one.
func (t *trial) better(than *trial) bool {
	a, _ := t.score().results()
	b, _ := than.score().results()
	return a.better(b)
}
