package anomaly

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/outliers"
	"github.com/jubatus/jubatus-go/learner/engines/anomaly/tails"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/search/similar"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// tailsEngine is the engine of the recommended method. It learns what is normal
// instead of storing rows, and needs neither parameters nor a converter.
type tailsEngine struct {
	tailsModel
	mixables []engine.Mixable
	peers    engine.Peers // nil if standalone
	now      func() time.Time
	log      *slog.Logger
	ids      idRange
	latest   *outliers.List
	memory   tailsMemory
	calls    sync.Pool // of *tailsCall, for add and queries
	silent   sync.Map  // peer ID → time.Time until which that unresponsive peer is not called
}

// tailsCall contains the arguments of a call and reusable memory.
type tailsCall struct {
	engine.Current
	id      uint64 // the id that add generates
	given   []byte // the id argument of the other methods
	datum   datum.Datum
	scratch tails.Scratch
}

func newTails(o fv.Options, env engine.Env) *tailsEngine {
	server := ""
	if env.Cluster { // standalone servers all give the same answers
		server = env.ID
	}
	m := newTailsModel(o, server)
	return &tailsEngine{tailsModel: m, mixables: m.Mixables(), peers: env.Peers, now: env.Now, log: env.Log,
		latest: outliers.New(tailsThreshold, env.Now), memory: newTailsMemory(m.Budget(), env.Log)}
}

// Handlers implements engine.Engine. As there are no rows, update and overwrite
// learn a datum like add, and clear_row only affects get_anomalies.
func (t *tailsEngine) Handlers() map[string]engine.Handler {
	readID := func(r *mpack.Reader, c *tailsCall) (err error) {
		c.given, err = r.Raw()
		return err
	}
	learn := engine.Handle(func(out []byte, c *tailsCall) ([]byte, error) {
		score, err := t.learn(c.Call, c, 0)
		if err == nil {
			t.latest.Add(c.Call, c.given, score, &c.datum, c.scratch.AppendReasons)
		}
		return mpack.AppendFloat64(out, score), unlessReplayed(c.Call, err)
	}, readID, t.readDatum)
	var none *similar.OwnedRows
	return none.AddHandlers(map[string]engine.Handler{
		"add":       t.add,
		"add_bulk":  t.addBulk,
		"update":    learn,
		"overwrite": learn,
		"clear_row": engine.Do1(func(id []byte) (bool, error) {
			t.latest.Remove(id)
			return true, nil
		}),
		"clear": engine.Do0(func() (bool, error) {
			t.Clear()
			t.latest.Clear()
			return true, nil
		}),
		"calc_score":    t.query("calc_score", appendScore),
		"explain":       t.query("explain", appendExplanation),
		"get_anomalies": t.latest.Handle,
		"get_columns":   engine.Append0(t.appendColumns),
		"get_example":   engine.Append0(t.appendExample),
		"get_all_rows":  engine.Append0(func(out []byte) []byte { return mpack.AppendArrayHeader(out, 0) }),
	})
}

// learn learns the only datum of a call; see tails.Detector.Resume. The model is locked.
func (t *tailsEngine) learn(c *engine.Call, s *tailsCall, since float64) (float64, error) {
	now := c.Time(t.now)
	t.memory.limit(c)
	defer t.memory.warn()
	return t.Resume(&s.datum, now, since, &s.scratch)
}

// unlessReplayed returns an error of Learn, but ignores the one for a datum without values in a replay: nothing was lost.
func unlessReplayed(c *engine.Call, err error) error {
	if c.Replaying() && errors.Is(err, columns.ErrUnknown) {
		return nil
	}
	return err
}

// readDatum reads a datum that the model admits.
func (t *tailsEngine) readDatum(r *mpack.Reader, c *tailsCall) error {
	if err := c.datum.Decode(r); err != nil {
		return err
	}
	return t.admit(&c.datum)
}

// newCall returns memory for a call, which is to be put back into the pool.
func (t *tailsEngine) newCall() *tailsCall {
	if s, ok := t.calls.Get().(*tailsCall); ok {
		return s
	}
	return &tailsCall{}
}

// add learns a datum and returns [id, score]. In a cluster, one server learns all
// points of a series, because their order matters.
func (t *tailsEngine) add(c *engine.Call) error {
	s := t.newCall()
	defer t.calls.Put(s)
	encoded := c.Args
	if err := t.readDatum(&c.Args, s); err != nil {
		return err
	}
	score, learned := 0.0, false
	var err error
	if t.peers != nil {
		if score, learned, err = t.forward(c, s, encoded); err != nil {
			return err
		}
	}
	if !learned {
		c.Lock()
		if score, err = t.learn(c, s, wire.ReadScoring(c.Args).Since); err != nil {
			return unlessReplayed(c, err)
		}
	}
	if t.peers == nil { // last, so that a datum that is refused uses up no id
		if s.id, err = t.newID(c); err != nil {
			return err
		}
	}
	if !learned {
		t.record(c, s, score)
	}
	c.Out = appendID(mpack.AppendArrayHeader(c.Out, 2), s.id)
	c.Out = mpack.AppendFloat64(c.Out, score)
	return nil
}

// record keeps a datum that was learned under a new id, if it is an anomaly.
func (t *tailsEngine) record(c *engine.Call, s *tailsCall, score float64) {
	if score >= tailsThreshold {
		t.latest.Add(c, strconv.AppendUint(nil, s.id, 10), score, &s.datum, s.scratch.AppendReasons)
	}
}

// forward assigns a datum its cluster-wide id and sends it to the owner of its series, unless it
// has no series or this server is the owner. encoded is at the start of the encoded datum.
func (t *tailsEngine) forward(c *engine.Call, s *tailsCall, encoded mpack.Reader) (score float64, learned bool, err error) {
	if s.id, err = t.newID(c); err != nil || c.Replaying() {
		return 0, false, err
	}
	key, err := t.route(c, s)
	if key == nil {
		return 0, false, err
	}
	score, learned, err = t.addAtOwner(c.Context, key, s.id, encoded)
	switch {
	case errors.Is(err, engine.ErrUnconfirmed): // learning the point here could count it twice
		return 0, false, err
	case err != nil:
		t.log.Warn(fmt.Sprintf("learned a point of a series on this server instead: %s", err))
	}
	return score, learned, nil
}

// newID returns a new id. In a cluster, it is not part of the model, and not needed to replay a
// call.
func (t *tailsEngine) newID(c *engine.Call) (uint64, error) {
	if t.peers != nil && c.Replaying() {
		return 0, nil
	}
	return t.ids.next(c.Context, t.peers)
}

// patience is how long another server may take to learn or score a point. A slower one is not called again until avoidance has
// passed.
const patience, avoidance = time.Second, 5 * time.Second

// forwardLimit is how long a call waits for the server to which it has sent a point. No other one may learn that point.
const forwardLimit = 8 * time.Second

// isSilent reports whether a server has recently failed to answer.
func (t *tailsEngine) isSilent(p engine.Peer) bool {
	until, ok := t.silent.Load(p.ID)
	return ok && t.now().Before(until.(time.Time))
}

// addAtOwner sends a datum to the owner of key for learning, unless this server is the owner.
// encoded is at the start of the encoded datum. The error is engine.ErrUnconfirmed if the owner may have learned it.
func (t *tailsEngine) addAtOwner(ctx context.Context, key []byte, id uint64, encoded mpack.Reader) (score float64, learned bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, forwardLimit)
	defer cancel()
	owners, err := t.peers.Owners(ctx, key, 1)
	if err != nil || owners[0].Self {
		return 0, false, err
	}
	if t.isSilent(owners[0]) {
		return 0, false, nil
	}
	object, err := encoded.Object()
	if err != nil {
		return 0, false, err
	}

	avoid := func() { t.silent.Store(owners[0].ID, t.now().Add(avoidance)) }
	slow := time.AfterFunc(patience, avoid)
	answer, err := t.peers.Call(ctx, owners[0], "overwrite", appendID(nil, id), object)
	slow.Stop()
	if err != nil {
		avoid()
		if outcome.Of(err).Effect == outcome.UnknownEffect {
			return 0, false, fmt.Errorf("%w: %s: %v", engine.ErrUnconfirmed, owners[0].Addr, err)
		}
		return 0, false, fmt.Errorf("%s: %w", owners[0].Addr, err)
	}
	r := mpack.NewReader(answer)
	score, err = r.Float64()
	return score, err == nil, err
}

// addBulk learns a list of data and returns their ids. If any datum is not valid,
// nothing is learned, unless it only contradicts data that were learned after the call began.
func (t *tailsEngine) addBulk(c *engine.Call) error {
	start := c.Args
	n, err := c.Args.ArrayHeader()
	if err != nil {
		return err
	}
	s := &tailsCall{}
	for range n {
		if err := t.readDatum(&c.Args, s); err != nil {
			return err
		}
		if c.Replaying() { // the columns may have changed since the list was checked
			continue
		}
		if err := t.Check(&s.datum, &s.scratch); err != nil {
			return err
		}
	}
	out := mpack.AppendArrayHeader(c.Out, n)
	ids := make([]uint64, n)
	for i := range ids {
		if ids[i], err = t.newID(c); err != nil {
			return err
		}
		out = appendID(out, ids[i])
	}
	if _, err := start.ArrayHeader(); err != nil {
		return err
	}
	var refused error
	for todo := n; todo > 0; {
		m := min(todo, vectors.Chunk) // so that other calls do not wait for a long list
		todo -= m
		elements := start.Rest()
		c.Lock()
		times := make([]time.Time, m)
		for i := range times {
			times[i] = c.Time(t.now)
		}
		t.memory.limit(c)

		for _, now := range times {
			if err := s.datum.Decode(&start); err != nil {
				return err
			}
			s.id, ids = ids[0], ids[1:]
			if score, err := t.Learn(&s.datum, now, &s.scratch); err == nil {
				t.record(c, s, score)
			} else if refused == nil && !errors.Is(err, columns.ErrUnknown) { // nothing was to be learned or scored
				refused = fmt.Errorf("%w; all data that fit their columns were learned", err)
			}
		}
		t.memory.warn()
		c.Part(elements[:len(elements)-start.Len()], m, n)
		c.Unlock()
	}
	c.Learned, c.Out = n, out
	return refused
}

// Pack implements engine.Engine: [model, next id].
func (t *tailsEngine) Pack(b []byte) []byte {
	b = t.tailsModel.Pack(mpack.AppendArrayHeader(b, 2))
	return mpack.AppendUint(b, t.ids.peek())
}

// Unpack implements engine.Engine.
func (t *tailsEngine) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	model, err := t.tailsModel.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	id, err := r.Uint64()
	if err != nil {
		return nil, err
	}
	return func() {
		model()
		t.latest.Clear()
		if t.peers == nil {
			t.ids.restart(id)
		}
	}, nil
}

// Status implements engine.Engine.
func (t *tailsEngine) Status(set func(key, value string)) {
	set("storage", "tails")
	t.tailsModel.Status(set)
	t.memory.status(set)
}

// Mixables implements engine.Engine.
func (t *tailsEngine) Mixables() []engine.Mixable { return t.mixables }

// idRange generates ids. In a cluster, a server reserves many at once, so that
// adding data does not wait for the coordination service.
type idRange struct {
	mu       sync.Mutex
	id       uint64
	reserved uint64 // how many ids, starting at id, may be used; not counted if standalone
}

// reservation is how many ids a server reserves.
const reservation = 1_000_000

func (r *idRange) next(ctx context.Context, peers engine.Peers) (uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if peers != nil && r.reserved == 0 {
		n, err := peers.NextID(ctx, 0)
		if err != nil {
			return 0, err
		}
		r.id, r.reserved = n*reservation, reservation
	}
	r.reserved--
	r.id++
	return r.id - 1, nil
}

func (r *idRange) peek() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.id
}

func (r *idRange) restart(id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.id = id
}

// appendID appends an id, which is a decimal number in a string.
func appendID(b []byte, id uint64) []byte {
	var digits [20]byte
	return mpack.AppendRaw(b, strconv.AppendUint(digits[:0], id, 10))
}
