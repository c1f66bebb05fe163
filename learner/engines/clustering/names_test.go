package clustering

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// identity is the engine.Peers of a server with an id.
type identity struct {
	engine.Alone
	id string
}

func (m identity) ServerID() string { return m.id }

// roster is a test with servers that have ids.
type roster struct{ *testing.T }

func (r roster) engine(env engine.Env) Clustering {
	r.Helper()
	cfg, err := config.Parse([]byte(simpleConfig(kmeans2, 100)))
	if err != nil {
		r.Fatal(err)
	}
	env.Log, env.Cluster = slog.New(slog.DiscardHandler), env.Peers != nil
	e, err := New(cfg, env)
	if err != nil {
		r.Fatal(err)
	}
	return e.(Clustering)
}

// server returns a server that has one point for each letter.
func (r roster) server(id, address, points string) Clustering {
	e := r.engine(engine.Env{ID: address, Peers: identity{id: id}})
	for i, name := range points {
		newBare(e).xs(r.T, string(name), float64(i))
	}
	return e
}

func (r roster) copy(to Clustering, source engine.Source, from ...Clustering) Clustering {
	r.Helper()
	for _, e := range from {
		packed := mpack.NewReader(e.Pack(nil))
		commit, err := to.Unpack(&packed, source)
		if err != nil {
			r.Fatal(err)
		}
		commit()
	}
	return to
}

func (r roster) expect(want string, servers ...Clustering) {
	r.Helper()
	for i, e := range servers {
		var letters []string
		for _, p := range e.Model.points() {
			letters = append(letters, p.id[:1])
		}
		slices.Sort(letters)
		if strings.Join(letters, "") != want {
			r.Errorf("server %d has the points %v, want %s", i, letters, want)
		}
	}
}

// three returns servers that have shared the points a, b and c.
func (r roster) three() (a, b, c Clustering) {
	a, b, c = r.server("A", nameA, "a"), r.server("B", nameB, "b"), r.server("C", nameC, "c")
	mix(r.T, a, b, c)
	return a, b, c
}

func TestAbsentServersKeepTheirPoints(t *testing.T) {
	r := roster{t}
	a, b, _ := r.three()
	newBare(b).xs(t, "x", 5) // which it does not share
	mix(t, a)
	r.expect("abc", a)

	joined := r.copy(r.server("D", nameB, ""), engine.FromPeer, a)
	mix(t, joined) // its donor has just stopped
	r.expect("abc", joined)

	back := r.copy(r.copy(r.server("B", "127.0.0.1_9009", ""), engine.FromFile, b), engine.FromPeer, joined)
	mix(t, back, joined)
	r.expect("abcx", back, joined)

	newBare(back).must(t, "clear", nil, 0)
	mix(t, back)
	r.expect("", back)
}

func TestBorrowedPointsRepeatNoOthers(t *testing.T) {
	r := roster{t}
	borrow := func(holder Clustering, point string) {
		holder.LearnFor("C")
		newBare(holder).xs(t, point, 5)
		holder.LearnFor("")
	}

	// Each holder has the copies of one run of the absent server.
	a, b, _ := r.three()
	borrow(a, "x")
	borrow(b, "y")
	mix(t, a, b)
	r.expect("abcxy", a, b)

	// The server is back, but a power failure has taken a point that only its holder had stored.
	a, b, c := r.three()
	borrow(a, "x")
	mix(t, a, b, c)
	r.expect("abc", a, b, c)
}

func TestEarlierCopyOfAServerGetsItsSharedPoints(t *testing.T) {
	r := roster{t}
	a, b, c := r.three()
	earlier := r.copy(r.server("B", nameB, ""), engine.FromFile, b)
	newBare(b).xs(t, "x", 5)
	mix(t, a, b, c)
	mix(t, a, r.copy(earlier, engine.FromPeer, a), c)
	r.expect("abcx", a, earlier, c)
}

// Points that get another name count once.
func TestRenamedPoints(t *testing.T) {
	r := roster{t}
	a, b, _ := r.three()
	x, y := r.copy(r.server("X", nameA, ""), engine.FromFile, a), r.copy(r.server("A", nameB, ""), engine.FromFile, b)
	x = r.copy(r.server("X", nameA, ""), engine.FromFile, x) // a restart
	mix(t, x, y)
	r.expect("abc", x, y)
	mix(t, x)
	r.expect("abc", x)
}

// Servers without ids, as those of release e1f43a6, are upgraded one after the other.
func TestUpgradeToIDs(t *testing.T) {
	r := roster{t}
	a, b, c := r.server("", nameA, "a"), r.server("", nameB, "b"), r.server("", nameC, "c")
	mix(t, a, b, c)
	a = r.copy(r.server("A", "127.0.0.1_9009", ""), engine.FromFile, a)
	mix(t, a, b, c)
	r.expect("abc", a, b, c)
	b = r.copy(r.server("B", nameB, ""), engine.FromPeer, a) // without a state directory
	mix(t, a, b, c)
	r.expect("abc", a, b, c)
}

// The tool that replays a journal has no id.
func TestReplayKnowsOwnPoints(t *testing.T) {
	r := roster{t}
	a, b, _ := r.three()
	tool := r.copy(r.engine(engine.Env{ID: "journal", Peers: engine.Alone{}}), engine.FromFile, a)
	mix(t, tool, b)
	r.expect("abc", tool, b, r.copy(r.server("A", nameA, ""), engine.FromFile, tool))
}

func TestBackupHasAbsentPoints(t *testing.T) {
	r := roster{t}
	a, b, _ := r.three()
	newBare(b).xs(t, "x", 5)
	for _, order := range [][]Clustering{{a, b}, {b, a}} {
		whole := r.copy(r.engine(engine.Env{Combine: true}), engine.FromFile, order...)
		loaded := r.copy(r.server("C", nameC, ""), engine.FromFile, whole)
		mix(t, loaded)
		r.expect("abcx", loaded)
	}
}
