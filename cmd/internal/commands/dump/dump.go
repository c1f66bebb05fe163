// Package dump implements jubadump, which prints a model file as JSON.
package dump

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"syscall"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// exitFailure is the original's exit code for a file that it cannot print.
const exitFailure = 255

// Run runs the program, and returns its exit code.
func Run(args []string, stdout, stderr io.Writer) int {
	o := option.New("jubadump")
	input := o.Required("input", 'i', "Input file")
	if err := o.Parse(args); err != nil {
		return o.Explain(stderr, err)
	}
	o.WarnOfIgnored(stderr)
	f, err := readInput(*input)
	if err == nil {
		err = write(f, stdout, stderr)
	}
	if err != nil {
		fmt.Fprintf(stderr, "Error: failed to dump %q: %v\n", *input, err)
		return exitFailure
	}
	return 0
}

// readInput reads a model from a file or a pipe. The temporary copy of a pipe is removed even after a signal.
func readInput(name string) (f *modelfile.File, err error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	err = stream.Read(ctx, name, func(path string) (err error) {
		if f, err = modelfile.Read(path); err != nil {
			return modelfile.Detailed(err)
		}
		return context.Cause(ctx)
	})
	return f, err
}

// write prints a model, and a warning if it leaves something out. It prints no part of a damaged model.
func write(f *modelfile.File, stdout, stderr io.Writer) error {
	result, omitted, err := convert(f)
	if err != nil {
		return modelfile.Detailed(err)
	}
	if omitted != "" {
		fmt.Fprintln(stderr, "Warning: the dump leaves out "+omitted)
	}
	encoder := json.NewEncoder(stdout)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(result)
}

// convert returns the JSON of a model, and a description of what that lacks.
func convert(f *modelfile.File) (result object, omitted string, err error) {
	cfg, err := config.Parse([]byte(f.System.Config))
	if err != nil {
		return nil, "", fmt.Errorf("its configuration is damaged: %w", err)
	}
	model, err := f.Model()
	if err != nil {
		return nil, "", err
	}
	typ, method := f.System.Type, setting(cfg, "method").Str
	l, known := layoutOf(typ, method, setting(cfg, "parameter", "method").Str)
	switch {
	case known:
		d := mpack.Decode(&model)
		result = l.read(d)
		if d.Err() != nil {
			return nil, "", modelfile.Broken(d.Err())
		}
		return result, l.omitted, nil
	case setting(cfg, "edition").Int > 1 || isNew(typ, method):
		return summarize(f.System, cfg, &model)
	case slices.Contains([]string{"classifier", "regression", "recommender"}, typ):
		return nil, "", fmt.Errorf("%s method %.100q is not supported for dump", typ, method)
	}
	return nil, "", fmt.Errorf("type %.100q is not supported for dump", typ)
}

// isNew reports whether a method of edition 1 does not exist in the original Jubatus.
func isNew(typ, method string) bool {
	searches := typ == "nearest_neighbor" || typ == "recommender"
	return method == "adaptive" || method == "tails" || searches && slices.Contains([]string{"items", "euclid", "cosine"}, method)
}

// setting returns the value at a path in a configuration, or an empty one.
func setting(v *config.Value, path ...string) *config.Value {
	for _, name := range path {
		member, ok := v.Member(name)
		if !ok {
			return new(config.Value)
		}
		v = member
	}
	return v
}
