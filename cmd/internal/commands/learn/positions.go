package learn

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/kafka"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/report"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file reads and stores how far a model has learned its topics.

// positionsOf returns a model's positions in its topics. They are zero for the original and for push mixers, which store none.
func (r *run) positionsOf(ctx context.Context, m *estimator.Model) (positions.State, error) {
	result, err := m.Transport().Call(ctx, positions.Get.Name, mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), r.name), true)
	if outcome.Has(err, outcome.NoMethod, outcome.ProxyNoMethod, outcome.WrongType) {
		return positions.State{}, nil
	}
	if err != nil {
		return positions.State{}, err
	}
	return positions.ReadState(result)
}

// recordPositions stores in a local model how far it has learned a topic, so that a consumer continues there once
// the model is served. After an interruption, it has not learned all records up to any offset. Its positions then stay as they
// are, so a consumer learns these records again.
func (r *run) recordPositions(ctx context.Context, m *estimator.Model) error {
	if r.topic == nil || r.Stopped() != nil {
		return nil
	}
	params := kafka.Reached(r.Rows.Table).Append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), ""))
	_, err := m.Transport().Call(ctx, positions.Set.Name, params, false)
	return err
}

// examplesOf returns the examples in a table. The records that are new to a model may be few, and must not fail a command
// that fits the whole topic: they may lack columns, or wait for the next run.
func (r *run) examplesOf(t *table.Table) (*examples.Converter, error) {
	if !kafka.Continues(t) {
		return examples.ForTraining(t, r.known, r.Choices)
	}
	if strings.HasSuffix(r.test, "%") && len(t.First) < 2 {
		return nil, kafka.ErrNothingNew
	}

	// The label is the model's own, so that a misspelled --label is still an error.
	label, weight := r.known.Given()
	for _, name := range slices.Concat(r.Text, r.Numbers, r.Ignore, []string{label, cmp.Or(r.Weight, weight)}) {
		_, missing := examples.Find(t, name)
		if name == "" || missing == nil || examples.Covers(t, name) {
			continue
		}
		if _, err := t.AddColumn(name); err != nil {
			return nil, err
		}
	}

	rows, err := examples.ForTraining(t, r.known, r.Choices)
	if errors.Is(err, examples.ErrNoLabels) && t.Whole {
		return nil, kafka.ErrNothingNew
	}
	return rows, err
}

// keepUnchanged writes the model of --from as the result, because its topic has nothing new. A nightly job needs that file
// after a quiet day, too.
func (r *run) keepUnchanged() (*report.Report, error) {
	f, err := modelfile.Read(r.from)
	if err != nil {
		return nil, err
	}
	model, err := f.Model()
	if err != nil {
		return nil, err
	}

	// The id lets the next run replace the file.
	if !isOwnID(f.System.ID) {
		f.System.ID = modelID
	}
	f.System.Config = string(r.known.Config) // with the changes of --config and --ignore
	head := modelfile.Head(f.System, model.Rest())

	p := report.Of(r.file, r.Type, r.out, r.diag)
	if err := r.write(p, outputOf(modelFile, head, model.Rest()), outputOf(configFile, []byte(f.System.Config))); err != nil {
		return nil, err
	}
	p.Warn(r.file, kafka.ErrNothingNew.Error()+", so "+p.Files[0]+" has the same model")
	return p, nil
}
