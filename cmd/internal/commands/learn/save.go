package learn

import (
	"context"
	"fmt"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/ratings"
	"github.com/jubatus/jubatus-go/cmd/internal/training/report"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
)

// output is a file to write.
type output struct {
	extension string
	content   [][]byte
}

func outputOf(extension string, content ...[]byte) output { return output{extension, content} }

// save writes a local model, its configuration, and its learning curve if it has one.
func (r *run) save(ctx context.Context, p *report.Report, t *training.Candidate) error {
	if err := r.recordPositions(ctx, t.Model); err != nil {
		return err
	}

	id := idOf(t) + ratings.IDSuffix(r.ratings.User)
	return t.Model.Local.Export(ctx, id, func(head, model []byte) error {
		if err := saves.CheckSpace(filepath.Dir(r.prefix), int64(len(model))); err != nil {
			return modelfile.Detailed(err)
		}

		outputs := []output{outputOf(modelFile, head, model), outputOf(configFile, t.Config)}
		if t.Learned != nil {
			outputs = append(outputs, r.curve(p, t))
		}
		return r.write(p, outputs...)
	})
}

// showClusters reports the clusters that a model has after loading. It loads a copy, because another run may have
// replaced the saved file.
func (r *run) showClusters(ctx context.Context, p *report.Report, t *training.Candidate) error {
	f, err := files.Create(r.prefix+modelFile, files.Private)
	if err != nil {
		return err
	}
	defer f.Discard()

	err = t.Model.Local.Export(ctx, modelID, func(head, model []byte) error {
		_, err := f.Write(slices.Concat(head, model))
		return err
	})
	if err != nil {
		return err
	}
	return p.ShowClusters(ctx, f.Name())
}

// curve returns the image file with the learning curve.
func (r *run) curve(p *report.Report, t *training.Candidate) output {
	title := filepath.Base(r.file) + ": " + p.Label
	if t.Method != "" {
		title += ", " + t.Method
	}
	return outputOf(curveFile, []byte(t.Learned.SVG(title)))
}

// write replaces the files of an earlier run together, and lists them in the report.
func (r *run) write(p *report.Report, outputs ...output) error {
	var set files.Set
	defer set.Discard()

	// The model is replaced last, because deleting a large earlier one takes time, in which the process may be killed.
	for _, o := range slices.Backward(outputs) {
		path := r.prefix + o.extension
		if err := set.Add(path, o.content...); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
		p.Files = slices.Insert(p.Files, 0, path)
	}

	// Signals are ignored meanwhile, because the next run would refuse a configuration that is not the model's.
	_, restore := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer restore()
	return set.Commit()
}
