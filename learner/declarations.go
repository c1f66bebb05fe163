package learner

import (
	"context"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file connects a server with the column declarations of its model, which a load or clear can change.

// modelConfig returns the text of the configuration with the column declarations of the present model.
func (s *servedModel) modelConfig() string { return s.storedEngine.Declarations.Present().Text }

// configForLoadedModel returns the configuration that the server has after loading a model. The parameter learned is the
// configuration with which that model was trained. It implements member.Server.ConfigFor.
func (s *servedModel) configForLoadedModel(learned string) string {
	c, err := s.storedEngine.Declarations.For(learned)
	if err != nil {
		// The error can be ignored, because loading the model later fails on the same configuration (see
		// prepareModelFromFile).
		return learned
	}
	return c.Text
}

// checkAddedColumns fails if the model in f, whose configuration is learned, has learned a column with another kind than the server
// declares. Only the model knows that, so it is decoded into a second engine if there are such declarations.
func (s *servedModel) checkAddedColumns(f *modelfile.File, learned *config.Value) error {
	added := declared.Added(s.opts.Type, learned, s.config)
	if len(added) == 0 {
		return nil
	}

	e, err := s.newEngine(declared.WithColumnsOf(s.config, learned), false)
	if err != nil {
		return err
	}
	r, err := f.Model()
	if err != nil {
		return err
	}
	commit, err := e.Unpack(&r, engine.FromFile)
	if err != nil {
		return modelfile.Broken(err)
	}
	commit()
	return declarations.Check(e, added)
}

// retryIfColumnsChanged returns a handler that calls query, and calls it again if the model's column declarations have
// changed meanwhile. A query decodes its data before it locks the model, so the model may have been replaced by one for
// which the data must be decoded differently.
func (s *servedModel) retryIfColumnsChanged(query rpc.Handler) rpc.Handler {
	declarations := s.storedEngine.Declarations
	if !declarations.Variable() {
		return query
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		for {
			before := declarations.Present()
			result, err := query(ctx, req, out)
			if declarations.Present() == before {
				return result, err
			}
		}
	}
}
