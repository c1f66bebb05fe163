package positioned

import (
	"bytes"
	"errors"
	"maps"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/internal/format"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// notes is an engine whose model is a text.
type notes struct {
	engine.Engine
	text string
}

func (*notes) Handlers() map[string]engine.Handler { return map[string]engine.Handler{"train": nil} }
func (*notes) Mixables() []engine.Mixable          { return nil }
func (n *notes) Pack(b []byte) []byte              { return mpack.AppendRaw(b, n.text) }

func (n *notes) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	text, err := r.String()
	return func() { n.text = text }, err
}

// at returns an engine with a text that has learned source up to an offset.
func at(text string, offset int64) *Engine {
	e := Wrap(&notes{text: text})
	e.Positions[source] = positions.Position{Offset: offset}
	return e
}

// A model and its positions are replaced together, and only by the commit of a model that is valid as a whole.
func TestUnpack(t *testing.T) {
	unpack := func(e *Engine, model []byte) (commit func(), err error) {
		r := mpack.NewReader(model)
		return e.Unpack(&r, engine.FromFile)
	}
	e, saved := at("present", 9), at("saved", 2)
	present := e.Pack(nil)

	if _, err := unpack(e, saved.Positions.AppendTrailer(mpack.AppendUint(nil, 7))); !errors.Is(err, mpack.ErrType) {
		t.Errorf("for the model of another engine: %v", err)
	}
	later := saved.Pack(nil)
	later[len(saved.Engine.Pack(nil))+1]++ // the trailer's version
	if _, err := unpack(e, later); !errors.As(err, new(*format.LaterError)) {
		t.Errorf("for positions in a later format: %v", err)
	}

	commit, err := unpack(e, saved.Pack(nil))
	if err != nil || !bytes.Equal(e.Pack(nil), present) {
		t.Fatalf("before the commit, the model is %q: %v", e.Pack(nil), err)
	}
	commit()
	if text := e.Engine.(*notes).text; text != "saved" || !maps.Equal(e.Positions, saved.Positions) {
		t.Errorf("the model is %q, at %v", text, e.Positions)
	}
}

// All parts of a server share the positions and declarations of its engine, however often they wrap it.
func TestWrapOnce(t *testing.T) {
	e := Configured(new(notes), "first", nil)

	again := Configured(Wrap(e), "second", nil)
	if text := again.Declarations.Given().Text; again != e || text != "first" {
		t.Errorf("the engine is the same: %t, with the configuration %q", again == e, text)
	}
	if _, kept := again.Handlers()["train"]; !kept {
		t.Error("the engine's own method is missing")
	}
}

// journal keeps the changes that it receives.
type journal []engine.Change

func (j *journal) Changed(c engine.Change) { *j = append(*j, c) }
func (*journal) Between()                  {}

// The examples of a call and its positions are parts of one call, which ends only after both.
func TestRecording(t *testing.T) {
	const own, inner = 7, 3 // numbers of calls
	var got journal
	r := Recording{To: &got, Call: own}
	reached := positions.Map{source: {Offset: 2}}
	failure := engine.Change{Args: []byte("fingerprint")}

	r.Changed(engine.Change{Method: "train"})
	r.Changed(engine.Change{Method: "train", Call: inner})
	r.Changed(engine.Change{Call: inner})
	r.Changed(failure)
	r.Advance(at("", 1), reached)
	r.End()

	example := engine.Change{Method: "train", Call: own}
	advance := engine.Change{Method: positions.Set.Name, N: 1, Args: reached.Append(nil), Call: own}
	if diff := cmp.Diff(journal{example, example, failure, advance, {Call: own}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Positions never go back, and a call that changes nothing leaves no record. Without a journal, they still advance.
func TestAdvance(t *testing.T) {
	e := at("", 5)
	var got journal
	r := Recording{To: &got, Call: 7}

	advanced := r.Advance(e, positions.Map{source: {Offset: 4}})
	r.End()
	if advanced || len(got) > 0 {
		t.Errorf("an earlier offset advances: %t, with the records %v", advanced, got)
	}

	var unrecorded Recording
	advanced = unrecorded.Advance(e, positions.Map{source: {Offset: 6}})
	unrecorded.End()
	if !advanced || e.Positions[source].Offset != 6 {
		t.Errorf("a later offset advances: %t, to %v", advanced, e.Positions)
	}
}

// The replay of a record advances the positions, unless the record is earlier or damaged.
func TestReplay(t *testing.T) {
	record := func(offset int64) []byte { return positions.Map{source: {Offset: offset}}.Append(nil) }
	for name, test := range map[string]struct {
		args  []byte
		fails bool
		want  int64
	}{
		"a later offset":    {record(7), false, 7},
		"an earlier offset": {record(3), false, 5},
		"a damaged record":  {bytes.TrimSuffix(record(7), mpack.AppendRaw(nil, "")), true, 5},
	} {
		e := at("", 5)
		c := engine.Call{Args: mpack.NewReader(test.args)}
		c.Begin(new(sync.RWMutex), service.Update)

		err := e.Handlers()[positions.Set.Name](&c)
		if got := e.Positions[source].Offset; got != test.want || (err != nil) != test.fails {
			t.Errorf("%s: the offset is %d, want %d: %v", name, got, test.want, err)
		}
	}
}
