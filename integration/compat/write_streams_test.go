package compat

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// saveTo copies the model file of a running server to dir.
func saveTo(t testing.TB, c caller, dir string) (path string) {
	for _, saved := range call[map[string]string](t, c, "save", "", "fixture") {
		path = writeFile(t, readFile(t, saved), dir, modelFile)
	}
	return path
}

// kept writes state directories whose checkpoints have examples that the server learns again later.
func (w writer) kept(t *testing.T, dir string) {
	for _, engine := range []string{"classifier", "regression"} {
		w.samples = []sample{{engine, "adaptive", `{"edition": 3, "method": "adaptive", "columns": {"note": "ignored"}}`}}
		w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
			server, m := w.withState(t, s, dir)
			m.train(t, func(i int) (map[string]any, float64) {
				row, y := tableRow(i)
				row["note"] = fmt.Sprintf("kept example %03d", i)
				return row, y
			}, regionRows)
			server.stop(t, syscall.SIGTERM)

			expectKeptExamples(t, lastCheckpoint(t, dir))
		})
	}
}

// trends writes a regression that has learned y = 2x up to x = 100, with its answers beyond that range.
func (w writer) trends(t *testing.T, dir string) {
	w.samples = []sample{w.recommended(t, "regression")}
	w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
		server, m := w.withState(t, s, dir)
		for x := 1.0; x <= 100; x++ {
			call[int](t, m, "train", "", [][]any{{2 * x, datum(map[string]any{"x": x})}})
		}

		beyond := newExchange(t, "estimate", "", []any{datum(map[string]any{"x": 300.0})})
		if got := result[[]float64](t, m, beyond); got[0] < 550 {
			t.Fatalf("the estimate for 300 is %v, so the model has no trend", got)
		}

		file := saveTo(t, m, dir)
		server.stop(t, syscall.SIGTERM)
		w.recordModel(t, s.engine, file, dir, []exchange{beyond})
	})
}

// positions writes a state directory and a model file with storedPositions, for each engine that learns topics.
func (w writer) positions(t *testing.T, dir string) {
	w.samples = nil
	for _, engine := range []string{"anomaly", "classifier", "clustering", "recommender", "regression"} {
		w.samples = append(w.samples, w.recommended(t, engine))
	}

	w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
		advance := func(c caller, source string) {
			setPositions(t, c, positions.Request{Ranges: []positions.Range{{Source: source, To: storedPositions[source]}}})
		}

		server, m := w.withState(t, s, dir)
		sendAll(t, m, newScript(t, s).updates("", 5))
		advance(m, checkpointedSource)
		server.stop(t, syscall.SIGTERM)

		server, m = w.withState(t, s, dir)
		advance(m, journaledSource)
		expectPositions(t, m)
		saveTo(t, m, dir)
		server.stop(t, syscall.SIGKILL)
	})
}

func setPositions(t testing.TB, c caller, request positions.Request) {
	name := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), "")
	_, err := c.Call(t.Context(), positions.Set.Name, request.Append(name))
	check(t, err)
}

// notes writes a state directory and a model file of a classifier that was cleared, and later rolled back with --skip_records.
func (w writer) notes(t *testing.T, dir string) {
	config := writeFile(t, []byte(w.recommended(t, "classifier").config), dir, configFile)
	server, c := w.standalone(t, "classifier", "-f", config, "--state", filepath.Join(dir, stateDir), keepLong)
	learn := func(from, to int64, notes positions.Map) {
		model{c, "classifier", ""}.train(t, region("north"), 5)
		request := positions.Request{Ranges: []positions.Range{{Source: checkpointedSource, From: from, To: positions.Position{Offset: to}}}}
		request.AddNotes(notes)
		setPositions(t, c, request)
	}

	learn(0, clearedOffset, nil)
	call[bool](t, c, "clear", "")
	learn(clearedOffset, storedGap.From, nil)
	target := saveTo(t, c, t.TempDir())

	last := positions.Map{}
	last.SetBookmark(checkpointedSource, 0, storedBookmark)
	learn(storedGap.From, storedGap.To, last)
	w.run(t, "model", "rollback", server.addr, "--to", target, "--skip_records", "--yes")

	expectNotes(t, c)
	saveTo(t, c, dir)
	server.stop(t, syscall.SIGKILL)
}

// epochs writes a state directory and a model file of a classifier whose position has Kafka's leader epoch.
func (w writer) epochs(t *testing.T, dir string) {
	server, m := w.withState(t, sample{"classifier", "linear", linearConfig}, dir)
	m.train(t, region("north"), 5)

	position := storedPositions[checkpointedSource]
	notes := positions.Map{}
	notes.SetLeaderEpoch(checkpointedSource, position.Generation, position.Offset, storedLeaderEpoch)
	request := positions.Request{Ranges: []positions.Range{{Source: checkpointedSource, To: position}}}
	request.AddNotes(notes)
	setPositions(t, m, request)

	expectLeaderEpoch(t, m)
	saveTo(t, m, dir)
	server.stop(t, syscall.SIGKILL)
}
