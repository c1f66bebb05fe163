package learn

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// This file applies --config and --ignore to a model that exists.

// openFrom opens the model of --from, with the configuration of --config if there is one.
func (r *run) openFrom() (*estimator.Model, error) {
	if r.config == "" {
		return estimator.OpenFile(r.from)
	}
	text, err := os.ReadFile(r.config)
	if err != nil {
		return nil, err
	}
	m, err := estimator.OpenFileAs(r.from, string(text))
	if err != nil {
		return nil, fmt.Errorf("--config %s: %w", r.config, err)
	}
	return m, nil
}

// ignoreLearned applies ignore to the columns of --ignore that are inputs of the model. The file need not have these columns.
func (r *run) ignoreLearned(ctx context.Context, m *estimator.Model) (*estimator.Model, error) {
	keys := r.known.Inputs(r.Ignore)
	if !m.Remote {
		r.Ignore = slices.DeleteFunc(r.Ignore, func(name string) bool { return slices.Contains(keys, name) })
	}
	return r.ignore(ctx, m, keys)
}

// ignore replaces m by a model whose answers do not depend on the given columns. m must not have learned any rows of this run.
func (r *run) ignore(ctx context.Context, m *estimator.Model, keys []string) (*estimator.Model, error) {
	if m.Remote {
		return m, r.checkIgnored(keys)
	}
	if len(keys) == 0 {
		return m, nil
	}
	if inputs := r.known.Inputs(keys); len(inputs) > 0 && !r.known.Guessing {
		return nil, fmt.Errorf("--ignore: %s has learned %s. Only the recommended classifier and regression can stop using a column, "+
			"so train a new model without it", r.from, display.Some(inputs))
	}

	cfg, err := config.Parse(r.known.Config)
	if err != nil {
		return nil, err
	}
	next, err := estimator.OpenFileAs(r.from, config.Encode(declared.WithIgnored(cfg, keys)))
	if err != nil {
		return nil, fmt.Errorf("--ignore: %w", err)
	}
	m.Close()
	r.known, err = next.Knowledge(ctx)
	return next, err
}

// checkIgnored fails if a server would still use one of the ignored columns. The key of a join is ignored even if
// the user has not asked for that.
func (r *run) checkIgnored(keys []string) error {
	inputs := slices.DeleteFunc(r.known.Inputs(keys), func(key string) bool { return key == r.join.On.Event })
	if len(inputs) == 0 {
		return nil
	}
	return fmt.Errorf(`--ignore: the server has learned %s, and would continue to use that. Declare it as "ignored" in the server's `+
		"configuration (docs/editions.md)", display.Some(inputs))
}
