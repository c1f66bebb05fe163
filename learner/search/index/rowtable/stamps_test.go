package rowtable

import (
	"bytes"
	"fmt"
	"maps"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/search/index/neighbors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// server has a table with stamps, whose rows have one number. It records its changes like a journal.
type server struct {
	*Table
	mixable engine.Mixable
	outside []byte // of the latest change
}

// write sets a row to value, or removes it if that is 0.
type write struct {
	id      string
	value   float64
	outside []byte
}

func newServer(name string, now *time.Time) *server {
	s := &server{Table: New(name, Double())}
	s.ShareRemovals()
	s.mixable = s.UseStamps(engine.Env{LinearMixer: true, Now: func() time.Time { return *now }})
	return s
}

func (s *server) Changed(c engine.Change) { s.outside = bytes.Clone(c.Outside) }
func (s *server) Between()                {}

// write executes a new call, and returns its record.
func (s *server) write(id string, value float64) write {
	var c engine.Call
	c.Begin(new(sync.RWMutex), service.Update)
	c.Record(s, "write", 1)
	c.Acquire()
	s.apply(&c, write{id: id, value: value})
	c.Recorded()
	return write{id, value, s.outside}
}

func (s *server) replay(w write) {
	var c engine.Call
	c.Replay(engine.Change{Outside: w.outside})
	s.apply(&c, w)
}

func (s *server) apply(c *engine.Call, w write) {
	switch id := []byte(w.id); {
	case s.Superseded(c, id):
	case w.value == 0:
		s.Remove(id)
	default:
		row, _ := s.Set(id)
		s.Doubles(0)[row] = w.value
	}
}

// mixStamped runs a round of MIX, and calls meanwhile between the diffs and the result.
func mixStamped(t fataler, meanwhile func(), servers ...*server) {
	t.Helper()
	fold := servers[0].mixable.NewFold()
	for _, s := range servers {
		if err := engine.FoldDiff(fold, s.mixable); err != nil {
			t.Fatal(err)
		}
	}
	meanwhile()
	for _, s := range servers {
		if ok, err := engine.PutResult(s.mixable, new(mpack.NewReader(engine.AppendResult(nil, fold)))); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

func wantRows(t fataler, want map[string]float64, servers ...*server) {
	t.Helper()
	mixStamped(t, func() {}, servers...)
	for _, s := range servers {
		got := map[string]float64{}
		for row, id := range s.All {
			got[string(id)] = s.Doubles(0)[row]
		}
		if !maps.Equal(got, want) {
			t.Fatalf("%s has %v, want %v", s.self, got, want)
		}
		if d := s.Diff(nil); string(d) != "\xa1\x90" {
			t.Fatalf("%s still sends %x", s.self, d)
		}
	}
}

// The last call for a row wins, wherever it was executed, and whenever a holder replays the calls of a lost server.
func TestTheLastCallWins(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now := time.Unix(1.8e9, 0)
		holder, other, lost := newServer("holder", &now), newServer("other", &now), newServer("lost", &now)
		var copies []write
		want := map[string]float64{}
		call := func() {
			now = now.Add(time.Millisecond)
			s := rapid.SampledFrom([]*server{holder, other, lost}).Draw(t, "server")
			w := s.write(fmt.Sprint(rapid.IntRange(0, 2).Draw(t, "id")), float64(rapid.IntRange(0, 3).Draw(t, "value")))
			if s == lost {
				copies = append(copies, w)
			}
			if want[w.id] = w.value; w.value == 0 {
				delete(want, w.id)
			}
		}
		borrow := func() {
			for _, w := range copies {
				holder.replay(w)
			}
			copies = nil
		}

		t.Repeat(map[string]func(*rapid.T){
			"call":   func(*rapid.T) { call() },
			"borrow": func(*rapid.T) { borrow() },
			"mix":    func(t *rapid.T) { mixStamped(t, call, holder, other) },
		})
		borrow()
		wantRows(t, want, holder, other)
	})
}

func TestAWrongClockKeepsNoLaterChangeFromWinning(t *testing.T) {
	for _, wrong := range []time.Time{time.Unix(-1e9, 0), time.Unix(4e9, 0), time.Unix(1e12, 0)} {
		right := time.Unix(1.8e9, 0)
		a, b := newServer("a", &wrong), newServer("b", &right)
		a.write("set", 1)
		a.write("removed", 0)
		wantRows(t, map[string]float64{"set": 1}, a, b)

		wrong = right
		b.write("set", 2)
		b.write("removed", 3)
		a.write("new", 4)
		wantRows(t, map[string]float64{"set": 2, "removed": 3, "new": 4}, a, b)
	}
}

// Only tables of vectors have removals in their models.
func TestTombstonesTravelWithTheModel(t *testing.T) {
	now := time.Unix(1.8e9, 0)
	newPeer := func(name string) *server {
		s := newServer(name, &now)
		s.schema = []Column{Vectors(neighbors.Euclidean)}
		s.Clear()
		return s
	}
	old := newServer("returning", &now).write("secret", 1)
	now = now.Add(time.Second)
	peer, returning := newPeer("peer"), newPeer("returning")
	peer.write("secret", 0)
	mixStamped(t, func() {}, peer)

	model := peer.Pack(nil)
	commit, err := returning.Unpack(new(mpack.NewReader(model)), engine.FromPeer)
	if err != nil || bytes.Contains(model, []byte("secret")) {
		t.Fatalf("the model is %q: %v", model, err)
	}
	commit()
	returning.replay(old)
	wantRows(t, nil, returning)
}

func TestTombstonesAreBounded(t *testing.T) {
	s := tombstones{}
	for i := range uint64(maxTombstones + 1) {
		s.add(fmt.Append(nil, i), i+1)
	}
	if len(s) > maxTombstones/2 || s.time([]byte("0")) != 0 || s.time(fmt.Append(nil, maxTombstones-1)) != maxTombstones {
		t.Errorf("%d tombstones remain, or the wrong ones", len(s))
	}
}

// A server of an earlier release sends no supplement, and gives its changes logical times.
func TestNoStampsBesideServersWithoutThem(t *testing.T) {
	now := time.Unix(1.8e9, 0)
	s := newServer("new", &now)
	if ok, err := s.mixable.Put(new(mpack.NewReader(s.mixable.NewFold().Append(nil)))); !ok || err != nil {
		t.Fatal(ok, err)
	}
	s.write("a", 1)
	logical := s.lastChange([]byte("a"))

	mixStamped(t, func() {}, s)
	s.write("a", 2)
	if stamp := s.lastChange([]byte("a")); logical != 0 || stamp != uint64(now.UnixMilli()) {
		t.Errorf("the times are %d, and %d after the upgrade", logical, stamp)
	}
	for _, env := range []engine.Env{{}, {LinearMixer: true, CompatibilityMode: true}} {
		if small("").UseStamps(env) != nil {
			t.Errorf("there are stamps with %+v", env)
		}
	}
}
