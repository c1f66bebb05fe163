package wanted

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/format"
)

func TestConcurrentUpdates(t *testing.T) {
	service := coordtest.NewFake()
	var writers sync.WaitGroup
	for i := range 10 {
		writers.Go(func() {
			err := Update(t.Context(), service.Open(), func(r *Record) error {
				r.Models[fmt.Sprint(i)] = Model{Type: "stat"}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	c := service.Open()
	if r, err := Read(t.Context(), c); err != nil || len(r.Models) != 10 {
		t.Errorf("the record is %v, %v", r, err)
	}
	if Refuse(t.Context(), c, "stat", "3") == nil || Refuse(t.Context(), c, "graph", "3") != nil {
		t.Error("other tools are not refused exactly the wanted models")
	}
}

// Release 1.3.0 can change the record, except while it would drop something that must not be lost.
func TestVersions(t *testing.T) {
	for want, records := range map[uint64][]Record{
		1: {{}, {Models: map[string]Model{"m": {Fallback: &Fallback{}, Loaded: &Source{}}}}},
		2: {{Models: map[string]Model{"m": {Source: &Source{}}}}, {Leaving: map[string]Departure{"a": {}}}},
	} {
		for _, r := range records {
			if got, err := Parse(r.Text()); err != nil || got.Version != want {
				t.Errorf("%s: %v, want version %d", r.Text(), err, want)
			}
		}
	}
}

// A record that cannot be read must not pass for an empty one, which would stop all servers.
func TestUnreadableRecords(t *testing.T) {
	if _, err := Parse([]byte(`{"version": 4, "models": []}`)); !errors.As(err, new(*format.LaterError)) {
		t.Errorf("a later version: %v", err)
	}
	if _, err := Parse([]byte(`{"version": 1, "mod`)); err == nil {
		t.Error("a damaged record is accepted")
	}
}

func TestParsedRecordsShareNothing(t *testing.T) {
	text := Record{
		Models:  map[string]Model{"m": {Machines: map[string]int{"a": 1}, Fallback: &Fallback{}, Source: &Source{}, Loaded: &Source{}}},
		Leaving: map[string]Departure{"a": {}},
	}.Text()
	for range 3 {
		r, err := Parse(text)
		if err != nil || !bytes.Equal(r.Text(), text) {
			t.Fatalf("%s, %v", r.Text(), err)
		}
		m := r.Models["m"]
		m.Machines["a"]++
		m.Fallback.Keeps = true
		m.Source.Begun = true
		m.Loaded.Begun = true
		clear(r.Models)
		clear(r.Leaving)
	}
}

func BenchmarkParse(b *testing.B) {
	r := Record{Models: map[string]Model{}}
	for i := range 300 {
		r.Models[fmt.Sprint(i)] = Model{
			ID: rand.Text(), Type: "classifier", Servers: 1, Machines: map[string]int{"a": 1},
			Versions: Versions{ID: rand.Text(), Policy: versions.Default}, Lineage: versions.Lineage{{Model: rand.Text()}},
		}
	}
	text := r.Text()
	for name, parse := range map[string]func([]byte) (Record, error){"changed": decodeRecord, "unchanged": Parse} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := parse(text); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
