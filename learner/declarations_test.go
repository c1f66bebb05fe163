package learner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
)

// Declarations of the column "at".
const (
	asText     = `{"kind": "text", "guessed": true}`
	asDates    = `{"kind": "time", "notation": "dmy", "guessed": true}`
	asNGrams   = `{"kind": "text", "ngrams": true, "guessed": true}`
	asNumber   = `{"kind": "number", "guessed": true}`
	usersDates = `{"kind": "time", "notation": "mdy"}`
)

func declaring(at string) string {
	return `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}, "columns": {"at": ` + at + `}}`
}

// startDeclaring starts a standalone classifier. state may be empty.
func startDeclaring(t *testing.T, at, state string, change ...func(*Options)) *running {
	t.Helper()
	return start(t, append(change, configFile(t, declaring(at)), func(o *Options) { o.Type, o.State = "classifier", state })...)
}

func dated(day, hour int) []any {
	return []any{[]any{[]any{"at", fmt.Sprintf("%02d.05.2024 %02d:00", day, hour)}}, []any{}, []any{}}
}

// teachHours trains whether it is morning.
func (r *running) teachHours(t testing.TB) {
	t.Helper()
	var examples []any
	for i := range 96 {
		examples = append(examples, []any{fmt.Sprint(i%24 < 12), dated(13+i/24, i%24)})
	}
	r.must(t, "train", "", examples)
}

// reading returns the declaration of the column "at", and the answer to a query.
func (r *running) reading(t testing.TB) string {
	t.Helper()
	_, at, _ := strings.Cut(fmt.Sprint(r.must(t, "get_config", "")), `"at": `)
	return fmt.Sprintf("%s %.4v", at, r.must(t, "classify", "", []any{dated(20, 3)}))
}

func (r *running) expectReading(t testing.TB, when, want string) {
	t.Helper()
	if got := r.reading(t); got != want {
		t.Errorf("%s: %s, want %s", when, got, want)
	}
}

// learnedFile returns the content of a model file that has learned with a declaration, and its reading.
func learnedFile(t *testing.T, at string) (content []byte, reading string) {
	r := startDeclaring(t, at, "")
	defer r.stop(t)
	r.teachHours(t)
	r.must(t, "save", "", "m")
	content, err := os.ReadFile(r.files.saved.Load().path)
	if err != nil {
		t.Fatal(err)
	}
	return content, r.reading(t)
}

// place puts a file where the server loads the id "nightly".
func (r *running) place(t testing.TB, content []byte) {
	t.Helper()
	path, _ := r.files.pathFor("nightly")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func (r *running) loadContent(t testing.TB, content []byte) {
	t.Helper()
	r.place(t, content)
	r.must(t, "load", "", "nightly")
}

// eachChange runs a test for pairs of a server's declaration and a model's.
func eachChange(t *testing.T, test func(t *testing.T, own, learned string)) {
	t.Parallel()
	for name, pair := range map[string][2]string{
		"to dates": {asText, asDates}, "to text": {asDates, asText}, "other kind": {asNumber, asText}, "to n-grams": {asText, asNGrams},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) { test(t, pair[0], pair[1]) })
		})
	}
}

func TestLoadBringsDeclarations(t *testing.T) {
	eachChange(t, func(t *testing.T, own, learned string) {
		file, want := learnedFile(t, learned)
		for _, state := range []string{"", t.TempDir()} {
			r := startDeclaring(t, own, state)
			empty := r.reading(t)
			r.loadContent(t, file)
			r.expectReading(t, "after load", want)

			r.must(t, "save", "", "again")
			if saved, err := modelfile.Describe(r.files.saved.Load().path); err != nil || saved.Config != declaring(learned) {
				t.Errorf("save writes %s: %v", saved.Config, err)
			}

			r.must(t, "clear", "")
			r.expectReading(t, "after clear", empty)
		}
	})
}

func TestDeclarationsSurviveRestarts(t *testing.T) {
	eachChange(t, func(t *testing.T, own, learned string) {
		file, _ := learnedFile(t, learned)
		state := t.TempDir()
		r := startDeclaring(t, own, state)
		r.loadContent(t, file)
		r.teachHours(t)
		want := r.reading(t)

		startDeclaring(t, own, CopyState(t, state)).expectReading(t, "after a crash", want)
		r.stop(t)
		startDeclaring(t, own, state).expectReading(t, "after a stop", want)
	})
}

func TestRegeneratedConfiguration(t *testing.T) {
	eachChange(t, func(t *testing.T, own, learned string) {
		state := t.TempDir()
		r := startDeclaring(t, learned, state)
		startDeclaring(t, own, CopyState(t, state)).expectReading(t, "without examples", startDeclaring(t, own, "").reading(t))

		r.teachHours(t)
		startDeclaring(t, own, CopyState(t, state)).expectReading(t, "with examples", r.reading(t))
	})
}

// A table may gain a column of dates, which the model has either learned without a declaration, or will learn later.
func TestRegeneratedConfigurationWithNewColumn(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		state := t.TempDir()
		r := start(t, configFile(t, strings.Replace(declaring(asText), `"at"`, `"x"`, 1)), func(o *Options) { o.Type, o.State = "classifier", state })
		r.train(t, "true", "x", 1)
		if got := startDeclaring(t, asDates, CopyState(t, state)).reading(t); !strings.HasPrefix(got, asDates) {
			t.Errorf("before it is learned: %s", got)
		}

		r.teachHours(t)
		startDeclaring(t, asDates, CopyState(t, state)).expectReading(t, "after it is learned", r.reading(t))
	})
}

// The examples after a clear are replayed with the declarations of that time, which neither the checkpoint nor the new configuration has.
func TestReplayOfClear(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		file, _ := learnedFile(t, asText)
		state := t.TempDir()
		r := startDeclaring(t, asDates, state)
		r.loadContent(t, file)
		r.must(t, "clear", "")
		r.teachHours(t)
		startDeclaring(t, asNumber, CopyState(t, state)).expectReading(t, "after a crash", r.reading(t))
	})
}

func TestUsersDeclarationWins(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		expectOwn := func(r *running) {
			t.Helper()
			if got := r.reading(t); !strings.HasPrefix(got, usersDates) || r.log.count("the model has learned with others") != 1 {
				t.Errorf("%s, with the log %s", got, r.log)
			}
		}
		file, _ := learnedFile(t, asDates)
		r := startDeclaring(t, usersDates, "")
		r.loadContent(t, file)
		expectOwn(r)

		state := t.TempDir()
		r = startDeclaring(t, asText, state)
		r.teachHours(t)
		r.stop(t)
		r = startDeclaring(t, usersDates, state)
		expectOwn(r)

		r.teachHours(t) // which the journal must not replay as texts
		startDeclaring(t, usersDates, CopyState(t, state)).expectReading(t, "after a crash", r.reading(t))
	})
}

// Users edit the configuration that learn has written, and leave "guessed": true in it.
func TestEditedGuess(t *testing.T) {
	const monthFirst = `{"kind": "time", "notation": "mdy", "guessed": true}`
	inZone := func(zone string) string {
		return `{"kind": "time", "notation": "dmy", "zone": "` + zone + `", "guessed": true}`
	}

	for name, test := range map[string]struct {
		learned, edited, want string
		zoneWarnings          int
	}{
		"notation":      {asDates, monthFirst, monthFirst, 0},
		"added zone":    {asDates, inZone("Asia/Tokyo"), inZone("Asia/Tokyo"), 0},
		"other zone":    {inZone("UTC"), inZone("Asia/Tokyo"), inZone("Asia/Tokyo"), 0},
		"inferred zone": {inZone("UTC"), inZone("+09:00"), inZone("UTC"), 1},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				state := t.TempDir()
				earlier := startDeclaring(t, test.learned, state)
				earlier.teachHours(t)
				earlier.stop(t)
				restarted := startDeclaring(t, test.edited, state)

				file, _ := learnedFile(t, test.learned)
				loaded := startDeclaring(t, test.edited, "")
				loaded.loadContent(t, file)

				for when, r := range map[string]*running{"a restart": restarted, "load": loaded} {
					got := r.reading(t)
					if !strings.HasPrefix(got, test.want) || r.log.count("zones of") != test.zoneWarnings {
						t.Errorf("after %s: %s, with the log %s", when, got, r.log)
					}
				}
			})
		})
	}
}

func TestRollbackBringsDeclarations(t *testing.T) {
	eachChange(t, func(t *testing.T, own, learned string) {
		file, loaded := learnedFile(t, learned)
		kept := versions.Options{Store: versions.Store(t.TempDir()), For: "7d"}
		r := startDeclaring(t, own, t.TempDir(), func(o *Options) { o.Versions = kept })
		r.teachHours(t)
		r.teachHours(t)
		first := r.reading(t)

		r.place(t, file)
		path, _ := r.files.pathFor("nightly")
		undo, err := r.history.replace(t.Context(), incomingModelFile{path: path, cause: versions.Load})
		for _, want := range []string{first, loaded} {
			if err == nil {
				undo, err = r.history.rollback(t.Context(), versions.Request{Number: undo.Number})
			}
			if err != nil {
				t.Fatal(err)
			}
			r.expectReading(t, "after a rollback", want)
		}
	})
}

func TestQueryIsRepeatedAfterLoad(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		file, _ := learnedFile(t, asDates)
		r := startDeclaring(t, asText, "")
		query := r.model.retryIfColumnsChanged(func(context.Context, *rpc.Request, []byte) ([]byte, error) {
			readBy := r.model.modelConfig()
			if readBy == declaring(asText) {
				r.loadContent(t, file)
			}
			return []byte(readBy), nil
		})
		if got, _ := query(t.Context(), nil, nil); string(got) != declaring(asDates) {
			t.Errorf("the query was read by %s", got)
		}
	})
}

func TestSaveDuringLoad(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		r := startDeclaring(t, asText, "")
		state := r.model.storedEngine.Declarations
		loaded, _ := state.For(declaring(asDates))
		pack := r.files.Copies.Pack
		r.files.Copies.Pack = func(b []byte) []byte {
			state.Use(loaded)
			return pack(b)
		}

		r.must(t, "save", "", "m")
		if saved, err := modelfile.Describe(r.files.saved.Load().path); err != nil || saved.Config != loaded.Text {
			t.Errorf("save writes %s: %v", saved.Config, err)
		}

		state.Use(state.Given())
		head, model, err := r.files.packModelWithFileHeader(t.Context(), "m")
		if err != nil || !strings.Contains(string(head), loaded.Text) {
			t.Fatalf("an export begins with %q: %v", head, err)
		}
		model.Release()
	})
}

func (f *fleet) declare(at string) {
	if err := coord.WriteConfig(f.Context(), f.store.Coordinator, "classifier", "test", []byte(declaring(at))); err != nil {
		f.Fatal(err)
	}
}

func TestDeclarationsInCluster(t *testing.T) {
	eachChange(t, func(t *testing.T, own, learned string) {
		file, want := learnedFile(t, learned)
		f := newFleet(t)
		f.declare(own)
		a := f.start(f.dir())
		empty := a.reading(t)

		a.loadContent(t, file)
		a = f.start(a.kill(t))
		a.expectReading(t, "after a load and a crash", want)
		if report, _ := a.modelVersionMetadata(); report.Config != declaring(learned) {
			t.Errorf("its versions get %s", report.Config)
		}

		b := f.start(f.dir())
		b.expectReading(t, "on a new server", want)

		a.must(t, "clear", "")
		b.expectReading(t, "after clear", empty)

		a.must(t, "load", "", "nightly")
		b.expectReading(t, "on a server without the file", want)
	})
}

func TestFinishedLoadBringsDeclarations(t *testing.T) {
	simulateFleet(t, func(f *fleet) {
		file, want := learnedFile(f.T, asDates)
		f.declare(asText)
		a := f.start(f.dir())
		defer disktest.Fill(filepath.Join(a.opts.State, "checkpoint-"))()
		a.loadContent(f.T, file)
		f.start(a.kill(f.T)).expectReading(f.T, "after a crash", want)
	})
}

func TestDeclarationsWithoutManifest(t *testing.T) {
	simulateUnmanaged(t, "classifier", declaring(asText), func(t *testing.T, c *unmanagedCluster) {
		file, want := learnedFile(t, asDates)
		a := c.start(1, t.TempDir())
		a.loadContent(t, file)
		a.expectReading(t, "after load", want)

		c.start(2, "").expectReading(t, "on a new server", want)
	})
}

// A server with points of its own clears them if it has missed a load, but needs the declarations of the loaded model.
func TestMissedLoadOfPoints(t *testing.T) {
	points := func(at string) string {
		return `{"edition": 3, "method": "kmeans", "parameter": {"k": 2, "seed": 0}, "converter": "auto",
			"compressor_method": "simple", "compressor_parameter": {"bucket_size": 10}, "columns": {"at": ` + at + `}}`
	}
	simulateUnmanaged(t, "clustering", points(`"text"`), func(t *testing.T, c *unmanagedCluster) {
		source := start(t, configFile(t, points(usersDates)), func(o *Options) { o.Type = "clustering" })
		source.must(t, "push", "", []any{[]any{"point", dated(1, 1)}})
		source.must(t, "save", "", "m")
		file, _ := os.ReadFile(source.files.saved.Load().path)

		state := t.TempDir()
		startWithState := func() *running {
			r := c.prepare(2)
			r.opts.State = state
			r.run(t)
			r.waitActive(t, c.service)
			return r
		}
		away := startWithState()
		other := c.start(1, "")
		away.stop(t)
		other.loadContent(t, file)

		if got := startWithState().must(t, "get_config", ""); got != points(usersDates) {
			t.Errorf("the configuration is %v", got)
		}
	})
}

// A restart keeps the model for a new declaration, unless it has learned the column with another kind. So does load.
func TestUsersDeclarationsForATrainedModel(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		state := t.TempDir()
		declare := func(columns, state string) []func(*Options) {
			text := `{"edition": 3, "method": "adaptive", "columns": {` + columns + `}}`
			return []func(*Options){configFile(t, text), func(o *Options) { o.Type, o.State = "classifier", state }}
		}
		r := start(t, declare(``, state)...)
		var examples []any
		for i := range 200 {
			examples = append(examples, []any{fmt.Sprint(i%2 == 0), []any{[]any{}, []any{[]any{"x", i % 2}, []any{"y", i % 7}}, []any{}}})
		}
		r.must(t, "train", "", examples)
		r.must(t, "save", "", "m")
		file, err := os.ReadFile(r.files.saved.Load().path)
		if err != nil {
			t.Fatal(err)
		}
		labels, size := r.labels(t), len(engine.AppendState(nil, r.model.engine))
		r.stop(t)

		prepare(t, declare(`"x": "category"`, state)...).fails(t)
		other := start(t, declare(`"x": "category"`, "")...)
		other.place(t, file)
		if _, failure := other.call(t, "load", "", "nightly"); !strings.Contains(failure, `has learned the column "x"`) {
			t.Errorf("load fails with %q", failure)
		}

		r = start(t, declare(`"x": "ignored", "code": "category"`, state)...)
		ask := func(x float64) string { return fmt.Sprint(r.must(t, "classify", "", []any{numbered(x)})) }
		if r.labels(t) != labels || ask(0) != ask(1) {
			t.Errorf("the model has the labels %s, and answers %s and %s", r.labels(t), ask(0), ask(1))
		}
		if now := len(engine.AppendState(nil, r.model.engine)); now > size-200*8 {
			t.Errorf("the network keeps its rows with the column: the state has %d of %d bytes", now, size)
		}
		r.must(t, "train", "", examples)
	})
}
