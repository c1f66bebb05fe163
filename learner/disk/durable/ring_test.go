package durable

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/recommender"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// changingRing is the engine.Peers of the server a.
type changingRing struct {
	engine.Alone
	placement *manifest.Placement
}

// ringOf returns a ring with an owner for each letter.
func ringOf(owners string) *changingRing {
	tokens := map[string]string{}
	for _, id := range owners {
		tokens[string(id)] = string(id)
	}
	m := manifest.Manifest{Ring: manifest.Ring{Copies: 2, Layouts: []manifest.Layout{{Tokens: tokens}}}}
	return &changingRing{placement: m.Placement()}
}

func (r *changingRing) Owns(key []byte, n int) bool  { return r.placement.Owns("a", key, n) }
func (*changingRing) Recorded() bool                 { return true }
func (*changingRing) Releasing(context.Context) bool { return false }

// rowServer is a store for a recommender, whose rows depend on the ring.
type rowServer struct {
	*Store
	t *testing.T
}

func newRowServer(t *testing.T, dir string, peers engine.Peers) rowServer {
	const text = `{"method": "euclid", "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`
	s := newServer(t, dir, inCluster, configured(t, text), func(o *Options) {
		o.Service, _ = service.Lookup("recommender")
		o.Engine = goldentest.Build(t, recommender.New, text, engine.Env{ID: "a", Cluster: true, Peers: peers, Now: time.Now, Log: o.Log})
		o.Mixing = func(e engine.Engine) Mixing {
			return Mixing{Put: func(result []byte, _ bool) (bool, error) { return e.Mixables()[0].Put(new(mpack.NewReader(result))) }}
		}
		if ring, ok := peers.(*changingRing); ok {
			o.Ring = func() (string, *manifest.Placement) { return "a", ring.placement }
		}
	})
	return rowServer{s.Store, t}
}

// call executes and records a call for each of 20 rows, whose ids begin with prefix.
func (s rowServer) call(method, prefix string, args ...[]byte) {
	m, _ := s.Service.Method(method)
	for i := range 20 {
		encoded := append(mpack.AppendRaw(nil, fmt.Sprint(prefix, i)), bytes.Join(args, nil)...)
		c := &engine.Call{Context: s.t.Context(), N: 1 + len(args), Args: mpack.NewReader(encoded)}
		c.Begin(s.Model, m.Lock)
		succeed(s.t, replay.Record(s.Store, method, s.NextCall(), c, s.Engine.Handlers()[method]))
	}
	succeed(s.t, s.Commit())
}

// receive adds the diff of another server, as the result of a MIX.
func (s rowServer) receive(from rowServer) {
	diff := from.Engine.Mixables()[0].Diff(nil)
	_, err := s.restorer.mixing.Put(diff, false)
	succeed(s.t, err)
	s.Mixed(diff, false, changes.ModelVersion{})
	succeed(s.t, s.Commit())
}

func (s rowServer) index() *similar.Index {
	return s.ringDependentEngine.(recommender.Recommender).Model.Index
}

// content returns the ids of the rows whose original features the server has, and their times and marks.
func (s rowServer) content() []byte {
	return engine.AppendState(fmt.Append(nil, s.index().OriginalIDs()), s.Engine)
}

func (s rowServer) crash() string { return (&server{Store: s.Store, t: s.t}).crash() }

func (s rowServer) countRings() (n int) {
	v, err := journal.Look(s.Dir)
	succeed(s.t, err)
	defer v.Close()

	succeed(s.t, readRecordsFrom(v, v.First(), func(_ uint64, content []byte, _ journal.Progress) error {
		c, err := ReadRecord(content)
		if replay.IsRing(&c) {
			n++
		}
		return err
	}))
	return n
}

// oneNumber is an encoded datum.
var oneNumber = goldentest.Append(nil, goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{"x", 1.0}}, goldentest.List{}})

// A server marks the rows that it stores for other owners, and only an owner keeps a row that a MIX removes.
func TestReplayUsesTheRingOfEachChange(t *testing.T) {
	ring := ringOf("abcdef")
	live := newRowServer(t, newDir(t), ring)
	succeed(t, live.Open(t.Context()))
	other := newRowServer(t, newDir(t), ringOf("ab"))
	succeed(t, other.Open(t.Context()))

	live.call("update_row", "before the checkpoint ", oneNumber)
	_, err := live.Snapshot(t.Context())
	succeed(t, err)
	live.call("update_row", "among six ", oneNumber)

	*ring = *ringOf("ab")
	live.call("update_row", "among two ", oneNumber)

	// The other server's logical clock must pass that of the live one, or its removals would be too old.
	for range 4 {
		other.call("update_row", "among two ", oneNumber)
	}
	*ring = *ringOf("abcd")
	other.call("clear_row", "among two ")
	live.receive(other)
	if kept := len(live.index().OriginalIDs()) - live.index().Rows.Len(); kept == 0 || kept == 20 {
		t.Fatalf("the server has kept %d of 20 removed rows, want only its own", kept)
	}

	for name, peers := range map[string]engine.Peers{"no ring": engine.Alone{}, "all keys": ringOf("a"), "no keys": ringOf("bc")} {
		replayed := newRowServer(t, live.crash(), peers)
		succeed(t, replayed.Restore(t.Context()))
		if !bytes.Equal(replayed.content(), live.content()) {
			t.Errorf("a replay with %s gives another model than the calls", name)
		}
	}
}

func TestCallsAfterAReplayUseThePresentRing(t *testing.T) {
	first := newRowServer(t, newDir(t), ringOf("bc"))
	succeed(t, first.Open(t.Context()))
	first.call("update_row", "row", oneNumber)

	second := newRowServer(t, first.crash(), ringOf("ab"))
	succeed(t, second.Open(t.Context()))
	if second.index().StandsIn([]byte("row")) {
		t.Error("the server stands in for the owners of a row that it owns")
	}
}

func TestOnlyAChangeOfTheLayoutIsRecorded(t *testing.T) {
	ring := ringOf("abc")
	s := newRowServer(t, newDir(t), ring)
	succeed(t, s.Open(t.Context()))

	for _, owners := range []string{"abc", "abc", "abcd"} {
		*ring = *ringOf(owners)
		s.call("update_row", "row", oneNumber)
	}
	if n := s.countRings(); n != 2 {
		t.Errorf("the journal has %d records of the ring, want 2", n)
	}
}

// The records that another server's model lacks begin after the record of their ring.
func TestTakeUsesTheRingOfEachChange(t *testing.T) {
	ring := ringOf("ab")
	s := newRowServer(t, newDir(t), ring)
	succeed(t, s.Open(t.Context()))
	s.call("update_row", "shared ", oneNumber)
	shared := s.Own()
	s.call("update_row", "unshared ", oneNumber)
	want := s.content()

	*ring = *ringOf("bc")
	replayed, err := s.Take(t.Context(), func() { s.Version.Changes = shared })
	succeed(t, err)
	if replayed != 20 || !bytes.Equal(s.content(), want) {
		t.Errorf("the replay of %d calls has changed the rows", replayed)
	}
	if !s.index().StandsIn([]byte("row")) {
		t.Error("the server still uses the ring of the journal")
	}
}
