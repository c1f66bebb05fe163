package crash

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// subject is a configuration of an engine.
type subject struct {
	typ, name, config string
	// rounded is set if loading a checkpoint changes the order in which numbers are added up,
	// and so the rounded vectors of rows. Then only their similarities are compared.
	rounded bool
}

// subjects returns all examples, sorted such that the first ones are of different engines.
func subjects(t *testing.T) []subject {
	t.Helper()
	small := strings.NewReplacer(`"bucket_size": 1000`, `"bucket_size": 60`, `"bucket_size": 100`, `"bucket_size": 60`,
		`"compressed_bucket_size": 100`, `"compressed_bucket_size": 5`, `"bicriteria_base_size": 10`, `"bicriteria_base_size": 2`)
	byRank := map[int][]subject{}
	ranks := map[string]int{}
	for _, path := range goldentest.Glob(t, "../../docs/examples/*/*.json") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		typ, name := filepath.Base(filepath.Dir(path)), strings.TrimSuffix(filepath.Base(path), ".json")
		rounded := (typ == "recommender" || typ == "nearest_neighbor") && slices.Contains([]string{"cosine", "euclid"}, name)
		byRank[ranks[typ]] = append(byRank[ranks[typ]], subject{typ, name, small.Replace(string(text)), rounded})
		ranks[typ]++
	}
	var all []subject
	for rank := range len(byRank) {
		all = append(all, byRank[rank]...)
	}
	return all
}

// model is an engine in the test's process.
type model struct {
	subject
	engine.Engine
	call goldentest.Caller

	learned  int            // number of calls
	versions map[string]int // how many calls led to a model, by its digest, unless it is nil
}

func (s subject) build(t *testing.T, now func() time.Time) *model {
	t.Helper()
	factory, _ := engines.Lookup(s.typ)
	e := goldentest.Build(t, factory, s.config, engine.Env{
		ID: "127.0.0.1_9199", Now: now, Log: slog.New(slog.DiscardHandler),
	})
	return &model{subject: s, Engine: e, call: goldentest.InProcess(e)}
}

// learn makes a call, which may fail as it does on a server.
func (m *model) learn(c calltest.Call) {
	m.call(c.Method.Name, c.Args()) //nolint:errcheck // the models are compared
	m.learned++
	if m.versions != nil {
		m.versions[m.digest()] = m.learned
	}
}

// compare returns an error if the models differ, or what they need to learn further.
func (m *model) compare(other *model) error {
	if err := same(engine.AppendState(nil, m.Engine), engine.AppendState(nil, other.Engine), goldentest.AsIs, 0); err != nil {
		return err
	}
	if !m.rounded {
		return same(m.Pack(nil), other.Pack(nil), goldentest.AsIs, 0)
	}
	for id := range calltest.Ids {
		args := mpack.AppendArrayHeader(nil, 2)
		args = mpack.AppendRaw(args, strconv.Itoa(id))
		args = mpack.AppendInt(args, 100)
		want, err := m.call("similar_row_from_id", args)
		got, failed := other.call("similar_row_from_id", args)
		if fmt.Sprint(err) != fmt.Sprint(failed) {
			return fmt.Errorf("row %d: %w, %w", id, err, failed)
		}
		if err := same(want, got, goldentest.Set, 1e-3); err != nil {
			return fmt.Errorf("row %d: %w", id, err)
		}
	}
	return nil
}

// same returns an error if encoded objects differ.
func same(want, got []byte, order goldentest.Order, tolerance float64) error {
	if bytes.Equal(want, got) {
		return nil
	}
	w, err := decodeAll(want)
	if err != nil {
		return err
	}
	g, err := decodeAll(got)
	if err != nil {
		return err
	}
	return goldentest.Compare(w, g, order, tolerance)
}

// decodeAll decodes objects that follow each other.
func decodeAll(b []byte) (all goldentest.List, err error) {
	for r := mpack.NewReader(b); r.Len() > 0; {
		v, err := goldentest.DecodeNext(&r)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}

// restore returns the model that a server with a copy of a state directory would have, a year
// later.
func (s subject) restore(t *testing.T, state string) (*model, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(state)); err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the test does it later
	now := began.AddDate(1, 0, 0)
	defer func() { now = began }() // for what the model learns later
	clock := func() time.Time { return now }
	m := s.build(t, clock)
	value, err := config.Parse([]byte(s.config))
	if err != nil {
		t.Fatal(err)
	}
	service, _ := service.Lookup(s.typ)
	store := durable.New(durable.Options{
		Dir: dir, Sync: durable.Process, Service: service, Engine: m.Engine, Model: new(sync.RWMutex),
		Config: value, Text: s.config, Now: clock, Log: slog.New(slog.DiscardHandler),
	})
	if err := store.Open(context.Background()); err != nil {
		return nil, err
	}
	return m, store.Close()
}

// find returns an error unless m equals another model after some first calls of a list. The error
// contains how the models differ after each call. Otherwise, other takes m's place: it gets the
// versions of m up to the last one that it equals. Calls can undo each other, so that a server has
// had further versions after the first such one.
func (m *model) find(other *model, calls []calltest.Call) error {
	var differences []error
	for i := range len(calls) + 1 {
		if i > 0 {
			m.learn(calls[i-1])
		}
		if err := m.compare(other); err != nil {
			differences = append(differences, fmt.Errorf("after %d further calls: %w", i, err))
			continue
		}
		other.learned, other.versions = m.learned, maps.Clone(m.versions)
	}
	if len(differences) > len(calls) {
		return errors.Join(differences...)
	}
	return nil
}
