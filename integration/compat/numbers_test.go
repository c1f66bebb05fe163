package compat

import (
	"bytes"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// The release of format 1 learned from any number. Each model in the fixture has learned
// one extreme value, in a feature, key or arm named "odd".
func TestModelFilesWithExtremeNumbers(t *testing.T) {
	eachFormat(t, "numbers", func(t *testing.T, dir string) {
		eachCase(t, dir, func(t *testing.T, engine, dir string) {
			for number := range extremes {
				t.Run(number+"/model_file", func(t *testing.T) { openExtreme(t, engine, dir, number, false) })
				t.Run(number+"/load", func(t *testing.T) { openExtreme(t, engine, dir, number, true) })
			}
		})
	})
}

func openExtreme(t *testing.T, engine, dir, number string, byLoad bool) {
	path := filepath.Join(dir, number, modelFile)
	file, err := modelfile.Read(path)
	check(t, err)
	var log strings.Builder
	o := learner.Options{Type: engine, Log: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	var c caller
	if byLoad {
		o.DataDir, o.Port = filepath.Dir(path), storedServer
		writeFile(t, readFile(t, path), o.DataDir, "127.0.0.1_6500_"+engine+"_old.jubatus")
		n := newNode(t, o)
		check(t, n.Open(file.System.Config))
		c = n.RPCServer()
		call[bool](t, c, "load", "", "old")
	} else {
		o.ModelPath = path
		n := newNode(t, o)
		check(t, n.Open(""))
		c = n.RPCServer()
	}
	warning := strings.ReplaceAll(log.String(), dir, "")

	switch without := filepath.Join(dir, "without"); {
	case finite.Scan(engine, file.User) == nil: // large numbers stay, and so do infinite scores
		if strings.Contains(warning, "left out") {
			t.Errorf("nothing has to be left out, but the log has: %s", warning)
		}
		expectModel(t, c, filepath.Join(dir, number))
	case engine == "classifier" || engine == "regression":
		if !strings.Contains(warning, "left out") {
			t.Errorf("the log has no warning: %s", warning)
		}
		if strings.Contains(warning, "cannot be left out") { // of nearest neighbor methods
			expectModel(t, c, filepath.Join(dir, number))
		} else {
			expectNumbers(t, c, without)
		}
	case !strings.Contains(warning, "are left out") || !strings.Contains(warning, "odd") || strings.Contains(warning, "cannot"):
		t.Errorf("the log does not name what was left out: %s", warning)
	case engine == "stat" || engine == "recommender":
		expectAnswers(t, c, without)
	default: // the value has affected other data, or its whole row or point is left out
		expectNumbers(t, c, without)
	}
}

// expectNumbers checks that the calls in dir that had results still succeed, without NaN.
func expectNumbers(t testing.TB, c caller, dir string) {
	t.Helper()
	for _, e := range readCalls(t, dir) {
		if e.Result == nil {
			continue
		}
		if got, err := e.send(t.Context(), c); err != nil || bytes.Contains(got, []byte("NaN")) {
			t.Errorf("%s%s returns %s, %v", e.Method, e.Params, got, err)
		}
	}
}
