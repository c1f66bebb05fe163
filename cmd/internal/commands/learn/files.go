package learn

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/training"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/report"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
)

// A run's output files are named by its prefix and these extensions.
const (
	configFile = ".json"
	modelFile  = ".jubatus"
	curveFile  = ".svg"

	modelID = "learn" // the first word of the id in the model files of this command
	svgMark = `id="jubatus-learn"`
)

// checkFiles fails if the files to write exist and are not from an earlier run.
func (r *run) checkFiles() error {
	if _, err := os.Stat(filepath.Dir(r.prefix)); err != nil {
		return err
	}
	if r.checkEachFile() == nil {
		return nil
	}

	// Another run may have replaced only some of the files so far.
	unlock := files.LockSets(filepath.Dir(r.prefix))
	defer unlock()
	return r.checkEachFile()
}

// checkEachFile is checkFiles without the lock against concurrent runs.
func (r *run) checkEachFile() error {
	for _, kind := range []string{modelFile, configFile, curveFile} {
		path := filepath.Clean(r.prefix + kind)
		switch ours, err := r.ours(kind); {
		case r.addr != "" && kind != curveFile: // with --server, only the curve is written locally
		case slices.ContainsFunc(r.files, func(file string) bool { return path == filepath.Clean(file) }) || path == filepath.Clean(r.test) || path == filepath.Clean(r.join.Outcomes):
			return fmt.Errorf("%s would be replaced, which is to be read. --out sets another name", path)
		case path == filepath.Clean(r.config): // the user's configuration is not rewritten
		case err != nil:
			return err
		case !ours && !r.force:
			return fmt.Errorf("%s exists and is not from an earlier run. --force replaces it, and --out sets another name", path)
		}
	}
	return nil
}

// prefix returns the start of the names of the files for an input file.
func prefix(file string) string {
	name := dataset.Uncompressed(filepath.Base(file))
	name = strings.TrimSuffix(name, filepath.Ext(name))
	switch {
	case file == "-" || strings.Trim(name, "./") == "" || strings.Contains(name, "*") || name == "_SUCCESS":
		return "model"
	case filepath.Base(file) == name+configFile:
		return name + "-model" // so that the configuration does not overwrite the input
	default:
		return name
	}
}

// ours reports whether a file is absent or was written by this command.
func (r *run) ours(kind string) (bool, error) {
	text, err := os.ReadFile(r.prefix + kind)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil:
		return false, err
	case kind == curveFile:
		return strings.Contains(string(text), svgMark), nil
	}
	model, err := modelfile.Read(r.prefix + modelFile)
	if err != nil || !isOwnID(model.System.ID) {
		return false, nil // an unreadable file counts as someone else's
	}
	return kind == modelFile || model.System.Config == string(text), nil
}

// isOwnID reports whether the id in a model file shows that this command wrote the file.
func isOwnID(id string) bool { return strings.HasPrefix(id+" ", modelID+" ") }

// idOf returns the id for a model's file. The id includes the model's quality, which a server's web page then shows.
func idOf(t *training.Candidate) string {
	if t.Learned == nil {
		return modelID
	}
	model, baseline := t.Score().Results()
	metric, learned, tested := "accuracy", t.Learned.Rows, 0
	if t.Model.Type == "regression" {
		metric = "rmse"
	}
	if t.Tested != nil {
		learned, tested = t.TestedAfter, t.Tested.Rows
	}
	return fmt.Sprintf("%s %s=%.4g baseline=%.4g learned=%d tested=%d", modelID, metric, model.Main, baseline.Main, learned, tested)
}

// next prints the files that were written, and the commands that use them.
func (r *run) next(w io.Writer, p *report.Report, best *training.Candidate) {
	what := map[string]string{modelFile: "the model", configFile: "its configuration", curveFile: "the learning curve"}
	if best.Method != "" {
		what[modelFile] += ", " + best.Method
	}
	fmt.Fprintln(w)
	for _, file := range p.Files {
		fmt.Fprintf(w, "%s: %s\n", display.Cut(file, 200), what[filepath.Ext(file)])
	}
	addr, path, model := "localhost:9199", "/v1/", shell.Quote(r.addr)
	if r.addr == "" {
		model = shell.Quote(p.Files[0])
	} else {
		addr = gateways.Split(r.addr)[0]
		if r.name != "" {
			path += strings.ReplaceAll(url.PathEscape(r.name), "%2F", "/") + "/"
			model += " --name " + shell.Quote(r.name)
		}
	}
	fmt.Fprintf(w, "\nAdd the answers to the rows of a file:\n\n  %s %s FILE\n\n", r.called("predict"), model)
	if r.addr == "" {
		fmt.Fprintf(w, "Start a server with the model:\n\n  %s %s\n", r.called("serve"), model)
	} else {
		fmt.Fprintf(w, "The server's page shows what it does: http://%s/\n", addr)
	}
	if request := r.Rows.FirstRequest; request != "" {
		method := map[string]string{"classifier": "predict", "regression": "predict", "anomaly": "calc_score", "clustering": "get_nearest_cluster",
			recommender: "recommend_from_id", examples.NearestNeighbor: "neighbor_row_from_datum"}[p.Type]
		if p.Type == examples.NearestNeighbor {
			request = "[" + request + ", 10]"
		}
		fmt.Fprintf(w, "\nAsk the server about the first row:\n\n  curl %s -d %s\n", shell.Quote(addr+path+method), shell.Quote(request))
	}
}
