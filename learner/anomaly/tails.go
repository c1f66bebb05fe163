package anomaly

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/similar"
	"github.com/jubatus/jubatus-go/learner/tails"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// tailsEngine is the engine of the recommended method. It learns what is normal
// instead of storing rows, and needs neither parameters nor a converter.
type tailsEngine struct {
	*tails.Model
	mixables []engine.Mixable
	peers    engine.Peers // nil if standalone
	now      func() time.Time
	log      *slog.Logger
	ids      idRange
	calls    sync.Pool // of *tailsCall, for add
	silent   sync.Map  // by ID of a peer that has not answered: the time.Time until which it is not called
}

// tailsCall contains the arguments of a call and reusable memory.
type tailsCall struct {
	engine.Current
	id      uint64
	datum   datum.Datum
	scratch tails.Scratch
}

func newTails(env engine.Env) *tailsEngine {
	node := ""
	if env.Cluster { // standalone servers all give the same answers
		node = env.ID
	}
	m := tails.New(node)
	return &tailsEngine{Model: m, mixables: m.Mixables(), peers: env.Peers, now: env.Now, log: env.Log}
}

// Handlers implements engine.Engine. As there are no rows, update and overwrite
// learn a datum like add, and clear_row does nothing.
func (t *tailsEngine) Handlers() map[string]engine.Handler {
	skipID := func(r *mpack.Reader, _ *tailsCall) error {
		_, err := r.Raw()
		return err
	}
	learn := engine.Handle(func(out []byte, c *tailsCall) ([]byte, error) {
		return mpack.AppendFloat64(out, t.Learn(&c.datum, c.Call.Time(t.now), &c.scratch)), nil
	}, skipID, readFinite)
	var none *similar.Homes
	return none.AddHandlers(map[string]engine.Handler{
		"add":       t.add,
		"add_bulk":  t.addBulk,
		"update":    learn,
		"overwrite": learn,
		"clear_row": engine.Do1(func([]byte) (bool, error) { return true, nil }),
		"clear": engine.Do0(func() (bool, error) {
			t.Clear()
			return true, nil
		}),
		"calc_score": engine.Handle(func(out []byte, c *tailsCall) ([]byte, error) {
			return mpack.AppendFloat64(out, t.Score(&c.datum, t.now(), &c.scratch)), nil
		}, readFinite),
		"get_columns":  engine.Append0(func([]byte) ([]byte, error) { return nil, columns.ErrNone }),
		"get_all_rows": engine.Append0(func(out []byte) []byte { return mpack.AppendArrayHeader(out, 0) }),
	})
}

// readFinite reads a datum. All numbers must be finite.
func readFinite(r *mpack.Reader, c *tailsCall) error {
	if err := c.datum.Decode(r); err != nil {
		return err
	}
	return checkFinite(&c.datum)
}

func checkFinite(d *datum.Datum) error {
	for i := range d.Nums {
		if x := d.Nums[i].Value; !finite.Ok(x) {
			return finite.Check("the number "+strconv.Quote(string(d.Nums[i].Key)), x)
		}
	}
	return nil
}

// add learns a datum and returns [id, score]. In a cluster, one server learns all
// points of a series, because their order matters.
func (t *tailsEngine) add(c *engine.Call) error {
	s, ok := t.calls.Get().(*tailsCall)
	if !ok {
		s = &tailsCall{}
	}
	defer t.calls.Put(s)
	encoded := c.Args
	if err := readFinite(&c.Args, s); err != nil {
		return err
	}
	var err error
	if s.id, err = t.newID(c); err != nil {
		return err
	}
	score, learned := 0.0, false
	if t.peers != nil && !c.Repeated() && tails.IsPoint(&s.datum) {
		if score, learned, err = t.addAtOwner(c.Context, s, encoded); err != nil {
			t.log.Warn(fmt.Sprintf("learned a point of a series on this server instead: %s", err))
		}
	}
	if !learned {
		c.Lock()
		score = t.Learn(&s.datum, c.Time(t.now), &s.scratch)
	}
	c.Out = appendID(mpack.AppendArrayHeader(c.Out, 2), s.id)
	c.Out = mpack.AppendFloat64(c.Out, score)
	return nil
}

// newID returns a new id. In a cluster, it is not part of the model, and not
// needed to repeat a call.
func (t *tailsEngine) newID(c *engine.Call) (uint64, error) {
	if t.peers != nil && c.Repeated() {
		return 0, nil
	}
	return t.ids.next(c.Context, t.peers)
}

// patience is how long to wait for another server to learn a point. One that does
// not answer is not called again for some seconds.
const patience, avoidance = time.Second, 5 * time.Second

// addAtOwner has the server to which the ring assigns a series learn its next
// point, unless that is this one. encoded is at the start of the encoded datum.
func (t *tailsEngine) addAtOwner(ctx context.Context, s *tailsCall, encoded mpack.Reader) (score float64, learned bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	owners, err := t.peers.Owners(ctx, s.datum.Nums[0].Key, 1)
	if err != nil || owners[0].Self {
		return 0, false, err
	}
	if until, ok := t.silent.Load(owners[0].ID); ok && t.now().Before(until.(time.Time)) {
		return 0, false, nil
	}
	object, err := encoded.Object()
	if err != nil {
		return 0, false, err
	}
	answer, err := t.peers.Call(ctx, owners[0], "overwrite", appendID(nil, s.id), object)
	if err != nil {
		t.silent.Store(owners[0].ID, t.now().Add(avoidance))
		return 0, false, fmt.Errorf("%s: %w", owners[0].Addr, err)
	}
	r := mpack.NewReader(answer)
	score, err = r.Float64()
	return score, err == nil, err
}

// addBulk learns a list of data and returns their ids. If any datum is not valid,
// nothing is learned.
func (t *tailsEngine) addBulk(c *engine.Call) error {
	start := c.Args
	n, err := c.Args.ArrayHeader()
	if err != nil {
		return err
	}
	s := &tailsCall{}
	for range n {
		if err := readFinite(&c.Args, s); err != nil {
			return err
		}
	}
	out := mpack.AppendArrayHeader(c.Out, n)
	for range n {
		id, err := t.newID(c)
		if err != nil {
			return err
		}
		out = appendID(out, id)
	}
	if _, err := start.ArrayHeader(); err != nil {
		return err
	}
	for todo := n; todo > 0; {
		m := min(todo, vectors.Chunk) // so that other calls do not wait for a long list
		todo -= m
		elements := start.Rest()
		c.Lock()
		for range m {
			if err := s.datum.Decode(&start); err != nil {
				return err
			}
			t.Learn(&s.datum, c.Time(t.now), &s.scratch)
		}
		c.Part(elements[:len(elements)-start.Len()], m, n)
		c.Unlock()
	}
	c.Learned, c.Out = n, out
	return nil
}

// Pack implements engine.Engine: [model, next id].
func (t *tailsEngine) Pack(b []byte) []byte {
	b = t.Model.Pack(mpack.AppendArrayHeader(b, 2))
	return mpack.AppendUint(b, t.ids.peek())
}

// Unpack implements engine.Engine.
func (t *tailsEngine) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(2); err != nil {
		return nil, err
	}
	model, err := t.Model.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	id, err := r.Uint64()
	if err != nil {
		return nil, err
	}
	return func() {
		model()
		if t.peers == nil {
			t.ids.restart(id)
		}
	}, nil
}

// Status implements engine.Engine.
func (t *tailsEngine) Status(set func(key, value string)) {
	set("storage", "tails")
	t.Model.Status(set)
}

// Mixables implements engine.Engine.
func (t *tailsEngine) Mixables() []engine.Mixable { return t.mixables }

// idRange generates ids. In a cluster, a server reserves many at once, so that
// adding data does not wait for the coordination service.
type idRange struct {
	mu       sync.Mutex
	id       uint64
	reserved uint64 // ids from id on that may be used; not counted if standalone
}

// reservation is how many ids a server reserves.
const reservation = 1_000_000

func (r *idRange) next(ctx context.Context, peers engine.Peers) (uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if peers != nil && r.reserved == 0 {
		n, err := peers.NextID(ctx)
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
