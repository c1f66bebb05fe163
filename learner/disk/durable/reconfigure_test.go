package durable

import (
	"errors"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// A model survives only those changes of its configuration that do not affect what it has learned.
func TestKeeps(t *testing.T) {
	const before = `{"method": "PA1", "parameter": {"regularization_weight": 1}, "columns": {"x": "number"}}`
	for text, want := range map[string]bool{
		`{"method": "PA1", "parameter": {"regularization_weight": 2}, "columns": {"x": "number"}}`: true,
		`{"method": "PA1", "columns": {"x": "number"}, "evaluate": true, "label_timeout": 5}`:      true,
		`{"method": "PA2", "parameter": {"regularization_weight": 1}, "columns": {"x": "number"}}`: false,
		`{"method": "PA1", "parameter": {"hash_num": 64}, "columns": {"x": "number"}}`:             false,
		`{"method": "PA1", "parameter": 7, "columns": {"x": "number"}}`:                            false,
		`{"method": "PA1", "parameter": {"regularization_weight": 1}, "columns": {"x": "text"}}`:   false,
	} {
		after, err := config.Parse([]byte(text))
		succeed(t, err)

		if got := Keeps("classifier", before, after); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}

	if Keeps("classifier", "{", nil) {
		t.Error("a model whose configuration cannot be read is kept")
	}
}

// After a harmless change of the configuration, the journal is replayed with the old one, and the model continues with the new one.
func TestReconfigure(t *testing.T) {
	const (
		before   = `{"window_size": 1, "max_keys": 1}`
		harmless = `{"window_size": 1, "max_keys": 2}`
		harmful  = `{"window_size": 2}`
	)
	var built *config.Value
	building := func(o *Options) {
		o.Build = func(c *config.Value) (engine.Engine, error) {
			built = c
			return new(notes), nil
		}
	}
	first := openServer(t, newDir(t), configured(t, before))
	first.push("a", unreplayable)

	for name, s := range map[string]*server{
		"a harmful change":             newServer(t, first.crash(), configured(t, harmful), building),
		"no way to build an old model": newServer(t, first.crash(), configured(t, harmless)),
	} {
		if err := s.Open(t.Context()); !errors.As(err, new(*configMismatchError)) {
			t.Errorf("%s: Open returns %v", name, err)
		}
	}

	s := openServer(t, first.crash(), configured(t, harmless), building)
	s.push("b")
	if lost := s.restorer.lostCalls.Load(); lost != 1 || !config.Equal(built, first.Config) {
		t.Errorf("%d calls are lost, on an engine for %v", lost, built)
	}
	expectModel(t, s.crash(), "ab", configured(t, harmless))

	// The earlier checkpoint has the old configuration, but the journal after it continues with the new one.
	if err := newServer(t, s.crash(), configured(t, before)).Open(t.Context()); !errors.As(err, new(*configMismatchError)) {
		t.Errorf("with the old configuration again, Open returns %v", err)
	}
}

// A change of the configuration writes no checkpoint unless the old model has been restored completely.
func TestFailedReconfiguration(t *testing.T) {
	failure := errors.New("a plugin is missing")
	for name, test := range map[string]struct {
		build  error
		record []byte
		want   error
	}{
		"the old engine cannot be built": {failure, appendRecordHeader(nil, new(engine.Change)), failure},
		"a record cannot be read":        {nil, []byte{0xc1}, errRecord},
	} {
		first := openServer(t, newDir(t))
		first.journal.Append(test.record)
		first.push("a")

		s := newServer(t, first.crash(), configured(t, `{"window_size": 1, "max_keys": 2}`), func(o *Options) {
			o.Build = func(*config.Value) (engine.Engine, error) { return new(notes), test.build }
		})
		expectError(t, name+": Open", s.Open(t.Context()), test.want)
		s.expectCheckpoints(name, 1)
	}
}

// declaring is an engine that reads data according to the declarations of columns.
type declaring struct{ *notes }

func (d declaring) Mixables() []engine.Mixable { return []engine.Mixable{columns{notes: d.notes}} }

type columns struct {
	engine.Mixable
	notes *notes
}

func (columns) Declare(*config.Value) (use func(), err error) { return func() {}, nil }
func (c columns) Empty() bool                                 { return c.notes.text == "" }
func (columns) HasLearned(string) bool                        { return true }

// guessing returns the option for a server whose configuration guesses the kind of a column.
func guessing(t *testing.T, kind string) func(*Options) {
	configure := configured(t, `{"window_size": 1, "columns": {"x": {"kind": "`+kind+`", "guessed": true}}}`)
	return func(o *Options) {
		configure(o)
		o.Engine = declaring{o.Engine.(*notes)}
	}
}

// A model keeps the declarations with which it has learned. An empty one takes the server's, and its journal is replayed with these.
func TestDeclarationsOfARestoredModel(t *testing.T) {
	for name, test := range map[string]struct {
		learned string
		clears  bool // whether the second server clears the model
		want    string
	}{
		"a model with data": {"a", false, "number"},
		"an empty model":    {"", false, "text"},
		"a cleared model":   {"a", true, "text"},
	} {
		t.Run(name, func(t *testing.T) {
			first := openServer(t, newDir(t), guessing(t, "number"))
			first.push(test.learned)
			second := openServer(t, first.crash(), guessing(t, "text"))
			if test.clears {
				succeed(t, second.Clear(t.Context(), 1))
			}
			second.push("b")

			reader := newServer(t, second.crash(), guessing(t, "category"))
			succeed(t, reader.Restore(t.Context()))
			if !strings.Contains(reader.Text, `"`+test.want+`"`) {
				t.Errorf("the model has the configuration %s, want the kind %s", reader.Text, test.want)
			}
		})
	}
}

// A model whose columns contradict those that the user has declared is refused, and its checkpoint stays.
func TestContradictingDeclarations(t *testing.T) {
	dir := newDir(t)
	leaveModel(t, dir, "a", configured(t, `{"window_size": 1, "columns": {"x": "number"}}`))

	s := newServer(t, dir, configured(t, `{"window_size": 1, "columns": {"x": "text"}}`))
	if err := s.Open(t.Context()); !errors.As(err, new(*configMismatchError)) {
		t.Errorf("Open returns %v", err)
	}
	succeed(t, checkpoint.Check(dir, 2))
}

// A keeper that has missed a clear keeps the declarations of the model that it takes, although it clears its own data.
func TestDeclarationsOfAnOutdatedKeeper(t *testing.T) {
	s := openServer(t, newDir(t), guessing(t, "text"))
	s.replica.Rejoin.Keeps = true
	adopted, err := s.declarations.Exactly(strings.Replace(s.Text, `"text"`, `"number"`, 1))
	succeed(t, err)

	_, err = s.Take(t.Context(), func() {
		s.locked(func() {
			s.declarations.Use(adopted)
			s.Version.Epoch++
		})
	})
	if present := s.declarations.Present(); err != nil || present != adopted {
		t.Errorf("the model has the configuration %s: %v", present.Text, err)
	}
}
