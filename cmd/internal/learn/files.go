package learn

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// outputs are the files of a run: PREFIX.json, PREFIX.jubatus and PREFIX.svg.
type outputs struct{ prefix string }

const (
	configFile = ".json"
	modelFile  = ".jubatus"
	curveFile  = ".svg"

	modelID = "learn" // the first word of the id in the model files of this command
	svgMark = `id="jubatus-learn"`
)

// outputs returns the files to write. It fails if they exist and are not from an
// earlier run.
func (r *run) outputs() (outputs, error) {
	o := outputs{r.settings.out}
	if o.prefix == "" {
		o.prefix = prefix(r.file)
	}
	if _, err := os.Stat(filepath.Dir(o.prefix)); err != nil {
		return o, err
	}
	for _, kind := range []string{modelFile, configFile, curveFile} {
		path := filepath.Clean(o.prefix + kind)
		switch ours, err := o.ours(kind); {
		case r.addr != "" && kind != curveFile: // the server keeps these
		case path == filepath.Clean(r.file) || path == filepath.Clean(r.test):
			return o, fmt.Errorf("%s would be replaced, which is to be read. --out sets another name", path)
		case path == filepath.Clean(r.config): // remains the same
		case err != nil:
			return o, err
		case !ours && !r.force:
			return o, fmt.Errorf("%s exists and is not from an earlier run. --force replaces it, and --out sets another name", path)
		}
	}
	return o, nil
}

// prefix returns the start of the names of the files for an input file.
func prefix(file string) string {
	name := strings.TrimSuffix(filepath.Base(file), ".gz")
	name = strings.TrimSuffix(name, filepath.Ext(name))
	switch {
	case file == "-" || name == "":
		return "model"
	case filepath.Base(file) == name+configFile:
		return name + "-model" // the input is not the configuration
	default:
		return name
	}
}

// ours reports whether a file is absent or was written by this command.
func (o outputs) ours(kind string) (bool, error) {
	text, err := os.ReadFile(o.prefix + kind)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil:
		return false, err
	case kind == curveFile:
		return strings.Contains(string(text), svgMark), nil
	}
	model, err := modelfile.Read(o.prefix + modelFile)
	if err != nil || !strings.HasPrefix(model.System.ID+" ", modelID+" ") {
		return false, nil // whatever is wrong with it
	}
	return kind == modelFile || model.System.Config == string(text), nil
}

// id returns the id of a model's file, which says how good the model is. The page of a server shows that.
func (t *trial) id() string {
	model, baseline := t.score().results()
	figure, tested := "accuracy", 0
	if model.typ == "regression" {
		figure = "rmse"
	}
	if t.tested != nil {
		tested = t.tested.rows
	}
	return fmt.Sprintf("%s %s=%.4g baseline=%.4g learned=%d tested=%d", modelID, figure, model.main, baseline.main, t.learned.rows, tested)
}

// save writes the model and its configuration.
func (o outputs) save(ctx context.Context, m *model, id string, config []byte) error {
	paths, err := m.Classifier("").Save(ctx, id) // which all types have
	if err != nil {
		return err
	}
	for _, path := range paths {
		err = errors.Join(err, os.Rename(path, o.prefix+modelFile))
	}
	return errors.Join(err, files.Replace(o.prefix+configFile, config))
}
