package saverecord

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func newStore(t *testing.T) Store {
	client := coordtest.NewFake().Open()
	t.Cleanup(func() { client.Close() })
	if err := coord.Prepare(t.Context(), client, "stat", "x"); err != nil {
		t.Fatal(err)
	}
	return Store{Coordinator: client, Type: "stat", Name: "x"}
}

func add(t *testing.T, s Store, id, server string, number uint64) {
	call := Call{Server: server, File: File{Name: server, Time: 1}, Number: number, Manifest: newCluster(2, true).manifest}
	if err := s.Add(t.Context(), id, call); err != nil {
		t.Error(err)
	}
}

func parts(t *testing.T, s Store, id string) int {
	latest, err := s.Latest(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return len(latest.Parts)
}

func TestServersRecordConcurrently(t *testing.T) {
	s := newStore(t)
	var servers sync.WaitGroup
	for i := range 12 {
		servers.Go(func() { add(t, s, "m", fmt.Sprint(i), 1) })
	}
	servers.Wait()

	if n := parts(t, s, "m"); n != 12 {
		t.Errorf("the save has %d parts", n)
	}
}

// Saves under ever new ids must neither fill the coordination service, nor displace one that a server has missed.
func TestRecordIsBounded(t *testing.T) {
	for _, padding := range []int{0, 20_000} {
		complete := newCluster(2, true)
		complete.run("all abc")
		r := record{Saves: []Save{{ID: "weekly", Parts: complete.save.Parts[:2], Roster: complete.save.Roster}}}
		r.Saves = append(r.Saves, Save{ID: "moved", Superseded: []File{{Name: "a"}}})
		for i := range maxSaves {
			complete.save.ID = fmt.Sprint(i, strings.Repeat("x", padding*min(i/(maxSaves-20), 1)))
			r.Saves = append(r.Saves, complete.save)
		}

		text := string(r.with(Save{ID: "new"}))
		kept := strings.Contains(text, `"id":"weekly"`) && strings.Contains(text, `"id":"moved"`) && strings.Contains(text, `"id":"new"`)
		if n := strings.Count(text, `"id":`); !kept || n > maxSaves || len(text) > maxBytes {
			t.Errorf("the record has %d saves in %d bytes; the important ones: %t", n, len(text), kept)
		}
	}
}

func TestADamagedRecordIsReplaced(t *testing.T) {
	s := newStore(t)
	if _, err := s.Coordinator.Create(t.Context(), s.path(), []byte(`{"saves":[{"id":"m","parts":[{}]},1]}`), coord.Persistent); err != nil {
		t.Fatal(err)
	}
	add(t, s, "m", "a", 0)
	if n := parts(t, s, "m"); n != 1 {
		t.Errorf("the save has %d parts", n)
	}
}

func TestNumbersGrow(t *testing.T) {
	s := newStore(t)
	if n := s.Next(t.Context(), "m"); n != 0 {
		t.Errorf("a cluster without a manifest gets the number %d", n)
	}

	found := func(manifest.Manifest, manifest.Servers) (manifest.Manifest, error) {
		return manifest.Manifest{Cluster: "c"}, nil
	}
	if _, err := manifest.Store(s).Update(t.Context(), found); err != nil {
		t.Fatal(err)
	}
	const future = 1 << 60 // from a proxy whose clock is ahead
	add(t, s, "m", "a", future)
	if n := s.Next(t.Context(), "m"); n <= future {
		t.Errorf("the next number is %d", n)
	}
}

// Later releases must read this text.
func TestStoredForm(t *testing.T) {
	const text = `{"saves":[{"id":"m","number":7,"epoch":5,"parts":[{"server":"a","file":{"name":"a.jubatus","time":9,"sum":8},` +
		`"mixes":3,"layout":2,"numbered":true,"missed":true},{"server":"b"}],"roster":{"a":{"address":"a:1","disk":true}}}]}`
	save := Save{ID: "m", Number: 7, Epoch: 5, Roster: map[string]manifest.Member{"a": {Address: "a:1", Disk: true}}, Parts: []Part{
		{Server: "a", File: File{Name: "a.jubatus", Time: 9, Sum: 8}, Mixes: 3, Layout: 2, Numbered: true, Missed: true}, {Server: "b"},
	}}
	if got := string(record{}.with(save)); got != text {
		t.Errorf("got %s", got)
	}
}

// Two clusters take turns to answer for a model, and each saves under the same id.
func TestInherit(t *testing.T) {
	first := newStore(t)
	second := Store{Coordinator: first.Coordinator, Type: "stat", Name: "x@2"}
	if err := coord.Prepare(t.Context(), second.Coordinator, second.Type, second.Name); err != nil {
		t.Fatal(err)
	}

	save := func(s Store, time int64) File {
		roster := map[string]manifest.Member{s.Name: {}}
		call := Call{Server: s.Name, File: File{Name: s.Name, Time: time}, Manifest: manifest.Manifest{Roster: roster}}
		if err := s.Add(t.Context(), "m", call); err != nil {
			t.Fatal(err)
		}
		return call.File
	}
	promote := func(s, predecessor Store) {
		if err := s.Inherit(t.Context(), predecessor); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(s Store, file File, superseded ...File) {
		t.Helper()
		latest, err := s.Latest(t.Context(), "m")
		if err != nil || !slices.Equal(latest.files(), []File{file}) || !slices.Equal(latest.Superseded, superseded) {
			t.Errorf("the latest save is %+v, %v", latest, err)
		}
	}

	january := save(first, 1)
	promote(second, first)
	expect(second, january)

	june := save(second, 6)
	expect(second, june, january)
	promote(first, second)
	expect(first, june, january)

	july := save(second, 7) // as the challenger
	promote(second, first)
	expect(second, july, january)
}

func TestMergeAfterWrongClock(t *testing.T) {
	now := time.Unix(1000, 0)
	saved := func(name string, at int64, earlier Save) Save {
		return Save{Parts: []Part{{File: File{Name: name, Time: at}}}, Superseded: earlier.files()}
	}
	passed, future := saved("a", 900, Save{}), saved("a", 5000, Save{})
	for name, c := range map[string]struct{ earlier, later Save }{
		"the later one has superseded it":     {passed, saved("b", 100, passed)},
		"the earlier one is from the future":  {future, saved("b", 100, Save{})},
		"both are from the future":            {future, saved("b", 6000, Save{})},
		"the later one is two seconds ahead":  {passed, saved("b", 1002, Save{})},
		"the only one is from the future":     {Save{}, future},
		"the later one is itself from future": {passed, saved("b", 5000, passed)},
	} {
		for _, merged := range []Save{c.earlier.merge(c.later, now), c.later.merge(c.earlier, now)} {
			if !slices.Equal(merged.files(), c.later.files()) || !slices.Equal(merged.Superseded, c.earlier.files()) {
				t.Errorf("%s: the result is %+v", name, merged)
			}
		}
	}
}
