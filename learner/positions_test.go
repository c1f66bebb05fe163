package learner_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

func (s *server) positions(t *testing.T) positions.State {
	t.Helper()
	result, err := s.client.CallArgs(t.Context(), positions.Get.Name, "")
	state, failed := positions.ReadState(result)
	if err != nil || failed != nil {
		t.Fatal(err, failed)
	}
	return state
}

// consume trains a classifier with the records of one source from an offset on. Each has its label.
func (s *server) consume(t *testing.T, epoch uint64, from int64, labels ...string) error {
	t.Helper()
	r := positions.Request{Epoch: epoch, Ranges: []positions.Range{{Source: "s", From: from, To: positions.Position{Offset: from + int64(len(labels))}}}}
	var examples []any
	for i, label := range labels {
		examples = append(examples, []any{label, datumX})
		r.Steps = append(r.Steps, positions.Step{Offset: from + int64(i) + 1})
	}
	list, err := msgpack.Marshal(examples)
	if err != nil {
		t.Fatal(err)
	}
	_, err = s.client.Call(t.Context(), "train", r.Append(append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 3), ""), list...)))
	return err
}

func (s *server) expect(t *testing.T, what string, examples int, offset int64) {
	t.Helper()
	var labels map[string]int
	s.decode(t, &labels, "get_labels")
	if got := s.positions(t).Positions["s"].Offset; labels["a"] != examples || got != offset {
		t.Errorf("%s: %v at offset %d, want %d at %d", what, labels, got, examples, offset)
	}
}

func TestPositionsFollowTheModel(t *testing.T) {
	const oneLabel = `"parameter": {"unlearner": "lru", "unlearner_parameter": {"max_size": 1, "sticky_pattern": "*"}}`
	hundred := slices.Repeat([]string{"a"}, 100)
	for _, config := range []string{`{"edition": 3, "method": "adaptive", ` + oneLabel + `}`, `{"method": "PA", "converter": "auto", ` + oneLabel + `}`} {
		state := filepath.Join(t.TempDir(), "state")
		s := serve(t, "classifier", config, state, begin)
		first := s.positions(t)
		if err := s.consume(t, first.Epoch, 0, hundred...); err != nil {
			t.Fatal(err)
		}
		if err := s.consume(t, first.Epoch, 0, hundred...); !outcome.Has(err, outcome.Moved) {
			t.Errorf("a retry: %v", err)
		}
		s.model(t) // as "test"
		if err := s.consume(t, first.Epoch, 100, slices.Concat(hundred, []string{"refused"}, hundred)...); err == nil {
			t.Error("a second label is accepted")
		}
		s.expect(t, "a refusal", 200, 200)

		copied := serve(t, "classifier", config, crash(t, state), begin)
		copied.expect(t, "a crash", 200, 200)
		if copied.positions(t).Model == first.Model {
			t.Error("a copy of the directory has the same identity")
		}

		s.decode(t, new(bool), "clear")
		s.expect(t, "clear", 0, 200)
		for _, cleared := range []*server{s, serve(t, "classifier", config, crash(t, state), begin)} {
			if got := cleared.positions(t).Positions.Cleared("s"); got != 200 {
				t.Errorf("the model was cleared at offset %d, want 200", got)
			}
		}
		s.decode(t, new(bool), "load", "test")
		if err := s.consume(t, first.Epoch, 200, "a"); !outcome.Has(err, outcome.Moved) {
			t.Errorf("a call for the model from before load: %v", err)
		}
		s.stop(t)
		s = serve(t, "classifier", config, state, begin)
		s.expect(t, "load and a restart", 100, 100)
		if s.positions(t).Model != first.Model {
			t.Error("a restart has changed the identity")
		}
	}
}

// However much of its journal a crash leaves, the model has exactly the examples before its position.
func TestExamplesAndPositionsAreOneChange(t *testing.T) {
	const config = `{"method": "PA", "converter": "auto"}`
	state := filepath.Join(t.TempDir(), "state")

	// No crash tears what has been synced, so a server would take that for damage.
	s := serve(t, "classifier", config, state, begin, func(o *learner.Options) { o.Sync = durable.Process })
	if err := s.consume(t, s.positions(t).Epoch, 0, "a", "a"); err != nil {
		t.Fatal(err)
	}
	for cut, want := range map[int64]int{0: 2, 1: 0, 40: 0, 80: 0} {
		dir := learner.CopyState(t, state)
		segment := slices.Max(goldentest.Glob(t, filepath.Join(dir, "journal-*")))
		info, err := os.Stat(segment)
		if err != nil || errors.Join(err, os.Truncate(segment, info.Size()-cut)) != nil {
			t.Fatal(segment, err)
		}
		serve(t, "classifier", config, dir, begin).expect(t, "a torn journal", want, int64(want))
	}
}

// The copies for a challenger have no epoch. They overtake each other, get lost, and are repeated in other batches.
func TestCopiesCountOnce(t *testing.T) {
	const config = `{"edition": 3, "method": "adaptive"}`
	state := filepath.Join(t.TempDir(), "state")
	s := serve(t, "classifier", config, state, begin)
	for _, c := range []struct {
		what               string
		from, to, position int64
		examples           int
	}{
		{"the trial begins", 10, 20, 20, 10},
		{"a copy overtakes two", 40, 50, 50, 20},
		{"one of them arrives", 20, 30, 50, 30},
		{"a refill of known records", 12, 25, 50, 30},
		{"a refill of all", 0, 55, 55, 55},
		{"another refill", 0, 55, 55, 55},
	} {
		if err := s.consume(t, 0, c.from, slices.Repeat([]string{"a"}, int(c.to-c.from))...); err != nil {
			t.Fatal(err)
		}
		s.expect(t, c.what, c.examples, c.position)
	}
	serve(t, "classifier", config, crash(t, state), begin).expect(t, "a crash", 55, 55)
}
