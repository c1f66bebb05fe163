package replace

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const typ = "classifier"

// The stored configuration of all models, and variants of it.
const (
	stored      = `{"method": "AROW", "columns": {"a": {"kind": "number", "guessed": true}}}`
	reformatted = `{"columns":{"a":{"kind":"number","guessed":true}},"method":"AROW"}`
	adjusted    = `{"method": "AROW", "columns": {"a": {"kind": "number", "guessed": true}}, "max_keys": 10}`
	otherGuess  = `{"method": "AROW", "columns": {"a": {"kind": "text", "guessed": true}}}`
	bothChanged = `{"method": "AROW", "columns": {"a": {"kind": "text", "guessed": true}}, "label_timeout": 2}`
	otherMethod = `{"method": "PA", "columns": {"a": {"kind": "number", "guessed": true}}}`
)

// rig is a cluster with the models spam and ham, which have no servers.
type rig struct {
	Client
	t    *testing.T
	fake *coordtest.Fake
}

func simulate(t *testing.T, name string, test func(*testing.T, *rig)) {
	t.Run(name, func(t *testing.T) {
		nettest.Simulate(t, func(t *testing.T) {
			r := &rig{t: t, fake: coordtest.NewFake()}
			r.Waiter = diagnosis.Waiter{
				Coordinator: r.fake.Open(), Network: fleet.Network{Dial: nettest.Dialer(t)}, Progress: io.Discard, Warnings: io.Discard,
			}
			for _, model := range []string{"spam", "ham"} {
				r.must(coord.Prepare(t.Context(), r.Coordinator, typ, model))
				r.configure(model, stored)
				r.edit(model, func(m *wanted.Model) {
					*m = wanted.Model{ID: model, Type: typ, Servers: 1, Machines: map[string]int{"machine": 1}}
				})
			}
			test(t, r)
		})
	})
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("setting up the cluster: %v", err)
	}
}

func (r *rig) configure(model, text string) {
	r.t.Helper()
	r.must(coord.WriteConfig(r.t.Context(), r.Coordinator, typ, model, []byte(text)))
}

func (r *rig) update(change func(*wanted.Record)) {
	r.t.Helper()
	r.must(wanted.Update(r.t.Context(), r.Coordinator, func(record *wanted.Record) error {
		change(record)
		return nil
	}))
}

func (r *rig) edit(cluster string, change func(*wanted.Model)) {
	r.t.Helper()
	r.update(func(record *wanted.Record) {
		m := record.Models[cluster]
		change(&m)
		record.Models[cluster] = m
	})
}

func (r *rig) source(cluster string) *wanted.Source {
	r.t.Helper()
	record, err := wanted.Read(r.t.Context(), r.Coordinator)
	r.must(err)
	return record.Models[cluster].Source
}

// targets prepares some models for data that were learned with the configuration learned.
func (r *rig) targets(learned string, models ...string) (all []Target) {
	r.t.Helper()
	for _, model := range models {
		target, err := r.Prepare(r.t.Context(), model, learned, false)
		r.must(err)
		all = append(all, target)
	}
	return all
}

// announce adds a process on port 1 to the directory dir. It answers method with result.
func (r *rig) announce(dir, name, data, method string, result []byte) {
	r.t.Helper()
	s := rpc.NewServer(rpc.Options{})
	s.HandleUnbounded(method, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return append(out, result...), nil
	})
	l := nettest.Listen(r.t, 1)
	go func() { _ = s.Serve(l) }()
	r.t.Cleanup(s.Close)

	r.must(coord.CreateDirs(r.t.Context(), r.Coordinator, dir))
	_, err := r.Coordinator.Create(r.t.Context(), dir+"/"+name, []byte(data), coord.Ephemeral)
	r.must(err)
}

// breakSpam registers a server of spam that cannot use its model.
func (r *rig) breakSpam() {
	status := mpack.AppendMapHeader(mpack.AppendRaw(mpack.AppendMapHeader(nil, 1), "server"), 1)
	status = mpack.AppendRaw(mpack.AppendRaw(status, "lifecycle_reason"), outcome.BelowLowWaterMark.Error())
	r.announce(coord.NodesPath(typ, "spam"), "127.0.0.1_1", "", "get_status", status)
}

var file = wanted.Source{File: "file", Machine: "machine"}

func TestPrepareDecidesWhetherServersRestart(t *testing.T) {
	type decision struct {
		restart                       string
		reconfigures, moreThanGuesses bool
	}
	for _, tc := range []struct {
		name          string
		learned       string
		exact, broken bool
		want          decision
	}{
		{name: "same configuration", learned: reformatted, exact: true},
		{name: "fitting configuration", learned: adjusted},
		{name: "fitting configuration, exact", learned: adjusted, exact: true, want: decision{restart: adjusted, reconfigures: true}},
		{name: "other guess", learned: otherGuess, want: decision{restart: otherGuess, reconfigures: true}},
		{name: "other guess and adjusted", learned: bothChanged, want: decision{restart: otherGuess, reconfigures: true}},
		{name: "other method", learned: otherMethod, want: decision{otherMethod, true, true}},
		{name: "broken model", learned: adjusted, broken: true, want: decision{restart: stored}},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			if tc.broken {
				r.breakSpam()
			}
			writes := r.fake.Writes()
			target, err := r.Prepare(t.Context(), "spam", tc.learned, tc.exact)
			got := decision{target.Restart, target.Reconfigures(), target.ChangesMoreThanGuesses()}
			if err != nil || got != tc.want {
				t.Fatalf("Prepare decided %+v with the error %v, want %+v", got, err, tc.want)
			}
			if r.fake.Writes() != writes {
				t.Error("Prepare has changed the cluster")
			}

			r.must(r.Record(t.Context(), []Target{target}, file))
			want := wanted.Source{File: file.File, Machine: file.Machine, Replace: true, Config: tc.want.restart, Broken: tc.broken}
			if got := r.source("spam"); got == nil || *got != want {
				t.Errorf("the recorded source is %+v, want %+v", got, want)
			}
		})
	}
}

func TestPrepareRefuses(t *testing.T) {
	for name, change := range map[string]func(*rig){
		"a model that is not wanted": func(r *rig) { r.update(func(record *wanted.Record) { delete(record.Models, "spam") }) },
		"a challenger without a current model": func(r *rig) {
			r.edit("spam", func(m *wanted.Model) { m.Challenger = true })
		},
		"a paused model":          func(r *rig) { r.edit("spam", func(m *wanted.Model) { m.NextConfig = adjusted }) },
		"a model that is loading": func(r *rig) { r.edit("spam", func(m *wanted.Model) { m.Source = &file }) },
		"a configuration that a machine rejects": func(r *rig) {
			r.announce(coord.Root+"/machines", "machine", `{"agent": "127.0.0.1:1"}`, "check_config", mpack.AppendRaw(nil, "no dictionary"))
		},
	} {
		simulate(t, name, func(t *testing.T, r *rig) {
			change(r)
			if target, err := r.Prepare(t.Context(), "spam", otherMethod, false); err == nil {
				t.Errorf("Prepare returned %+v, want an error", target)
			}
		})
	}
}

func TestRecordChangesNoModelIfOneHasChanged(t *testing.T) {
	editHam := func(change func(*wanted.Model)) func(*rig) { return func(r *rig) { r.edit("ham", change) } }
	for _, tc := range []struct {
		name   string
		change func(*rig)
		want   error
	}{
		{"deleted", editHam(func(m *wanted.Model) { m.Deleted = true }), diagnosis.ErrDeleted},
		{"created again", editHam(func(m *wanted.Model) { m.ID = "successor" }), diagnosis.ErrDeleted},
		{"demoted", editHam(func(m *wanted.Model) { m.Challenger = true }), ErrOvertaken},
		{"paused", editHam(func(m *wanted.Model) { m.NextConfig = adjusted }), ErrOvertaken},
		{"loading another file", editHam(func(m *wanted.Model) { m.Source = &wanted.Source{File: "other"} }), ErrOvertaken},
		{"reconfigured", func(r *rig) { r.configure("ham", adjusted) }, ErrOvertaken},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			targets := r.targets(stored, "spam", "ham")
			tc.change(r)
			writes := r.fake.Writes()
			if err := r.Record(t.Context(), targets, file); !errors.Is(err, tc.want) || r.fake.Writes() != writes {
				t.Errorf("Record returned %v after %d writes, want %v and none", err, r.fake.Writes()-writes, tc.want)
			}
		})
	}
}

func TestRecord(t *testing.T) {
	simulate(t, "refuses a file on a machine that is leaving", func(t *testing.T, r *rig) {
		r.update(func(record *wanted.Record) { record.Leaving[file.Machine] = wanted.Departure{} })
		if err := r.Record(t.Context(), r.targets(stored, "spam"), file); err == nil || r.source("spam") != nil {
			t.Errorf("Record returned %v and stored %+v, want an error and no source", err, r.source("spam"))
		}
	})

	// An attempt is repeated if the answer to its write was lost.
	simulate(t, "recognizes its earlier attempt", func(t *testing.T, r *rig) {
		targets := r.targets(stored, "spam", "ham")
		r.must(r.Record(t.Context(), targets, file))
		r.edit("ham", finishLoad)

		writes := r.fake.Writes()
		if err := r.Record(t.Context(), targets, file); err != nil || r.fake.Writes() != writes {
			t.Errorf("the second attempt returned %v after %d writes, want success and none", err, r.fake.Writes()-writes)
		}
	})
}

// finishLoad does what an agent does after a load. The replaced model has become version 3.
func finishLoad(m *wanted.Model) {
	m.Loaded, m.Source = m.Source, nil
	m.Loaded.Undo = 3
}

func TestAwait(t *testing.T) {
	for _, tc := range []struct {
		name            string
		learned         string
		loaded, returns bool
	}{
		{"waits for the load", stored, false, false},
		{"returns after the load", stored, true, true},
		{"waits for servers that restart", otherMethod, true, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			targets := r.targets(tc.learned, "spam")
			r.must(r.Record(t.Context(), targets, file))
			if tc.loaded {
				r.edit("spam", finishLoad)
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			result, err := r.Await(ctx, targets[0])
			if returned := ctx.Err() == nil; returned != tc.returns || (err == nil) != tc.returns {
				t.Errorf("Await returned %v, before its timeout: %t; want success to be %t", err, returned, tc.returns)
			}
			if got, want := Advice("spam", result.Undo), "To undo that: jubatus model rollback spam --to 3\n"; tc.loaded && got != want {
				t.Errorf("the advice is %q, want %q", got, want)
			}
		})
	}
}

func TestAdviceWithoutAVersion(t *testing.T) {
	for lacking, want := range map[string]string{
		"":                 "",
		"the disk is full": "The replaced model is not a version, because the disk is full\n",
	} {
		if got := Advice("spam", versions.Undo{Lacking: lacking}); got != want {
			t.Errorf("with the cause %q, the advice is %q, want %q", lacking, got, want)
		}
	}
}

func TestChallengerNote(t *testing.T) {
	for _, tc := range []struct {
		name  string
		rival wanted.Model
		want  bool
	}{
		{"no challenger", wanted.Model{}, false},
		{"a challenger", wanted.Model{Challenger: true}, true},
		{"a challenger with another file", wanted.Model{Challenger: true, Loaded: &wanted.Source{File: "other"}}, true},
		{"a deleted challenger", wanted.Model{Challenger: true, Deleted: true}, false},
		{"a challenger that is loading the file", wanted.Model{Challenger: true, Source: &file}, false},
		{"a challenger that has loaded the file", wanted.Model{Challenger: true, Loaded: &file}, false},
	} {
		simulate(t, tc.name, func(t *testing.T, r *rig) {
			r.edit(wanted.Rival("spam"), func(m *wanted.Model) { *m = tc.rival })
			note := r.ChallengerNote(t.Context(), Target{Name: "spam", Cluster: "spam", Source: &file})
			if (note != "") != tc.want {
				t.Errorf("the note is %q, want one: %t", note, tc.want)
			}
		})
	}
}

func TestInvalidConfigurationsAreNotTheSame(t *testing.T) {
	if Same("{", "[") || Same(stored, "{") {
		t.Error("Same accepts an invalid configuration")
	}
}
