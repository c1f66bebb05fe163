package graph

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/spread"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/stamps"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The methods that servers of edition 2 call on each other.
const (
	getRecords = "get_records_here"
	putRecords = "put_records_here"
)

// member is the engine of a server in a cluster in edition 2. Each update is stored on two servers,
// and each read joins the records of all servers but at most one. It therefore sees every update
// that was acknowledged before. The journal records only calls of put_records_here and clear.
type member struct {
	exact
	env    engine.Env
	own    *ledger
	loaded uint64 // larger than the ids in loaded models, which the cluster may not have generated
	peers  *peerClient
	mirror mirror
	stamps *stamps.Corrector
}

func newMember(env engine.Env) *member {
	m := &member{env: env, own: newLedger(), peers: &peerClient{Peers: env.Peers, now: env.Now}}
	m.stamps = m.newCorrector()
	return m
}

// ReadsAllServers declares that the server decides about a removal from the whole graph.
func (m *member) ReadsAllServers() {}

// Handlers implements engine.Engine.
func (m *member) Handlers() map[string]engine.Handler {
	handlers := m.exact.Handlers()
	handlers[getRecords], handlers[putRecords] = m.getRecords, acknowledged(m.putRecords)
	return handlers
}

func (m *member) getRecords(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	from := cursor{d.Uint64(), d.Uint64()}
	if err := d.Err(); err != nil {
		return err
	}

	p := m.ownPage(c, from)
	p.server = m.env.Peers.ServerID()
	c.Out = mpack.AppendRaw(c.Out, p.append(nil))
	return nil
}

func (m *member) ownPage(c *engine.Call, from cursor) page {
	c.RLock()
	defer c.Unlock()
	return m.own.since(from)
}

func (m *member) putRecords(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	merged, released := nestedIn(d, readRecords), nestedIn(d, readRecords)
	if err := d.Err(); err != nil {
		return err
	}
	m.stamps.Replay(c)
	m.put(c, merged, released)
	return nil
}

// nestedIn reads a value that is encoded in a string.
func nestedIn[T any](d *mpack.Decoder, read func(d *mpack.Decoder) T) T {
	r := mpack.NewReader(d.Raw())
	inner := mpack.Decode(&r)
	v := read(inner)
	d.Fail(inner.Err())
	return v
}

// putArguments returns the arguments of put_records_here.
func putArguments(merged, released []record) [][]byte {
	return [][]byte{mpack.AppendRaw(nil, appendRecords(nil, merged)), mpack.AppendRaw(nil, appendRecords(nil, released))}
}

// put merges the records in merged into this server's ledger and drops those in released. It journals only what is new.
func (m *member) put(c *engine.Call, merged, released []record) {
	c.RLock()
	merged = slices.DeleteFunc(slices.Clone(merged), func(r record) bool { return !m.own.lacks(&r) })
	c.Unlock()
	if len(merged)+len(released) == 0 {
		return
	}
	arguments := putArguments(merged, released)
	c.Lock()
	defer c.Unlock()
	c.Instead(putRecords, arguments...)
	now := m.env.Now()
	for i := range merged {
		m.own.merge(&merged[i])
		m.stamps.Note(c, max(merged[i].changed, merged[i].linked), now)
	}
	for _, r := range released {
		m.own.release(r)
	}
}

// stamp assigns timestamps to new records.
func (m *member) stamp(c *engine.Call, list ...record) []record {
	now := m.env.Now()
	c.RLock()
	defer c.Unlock()
	for i, r := range list {
		list[i] = r.after(m.own.stored(r.key()), uint64(now.UnixNano()))
		m.stamps.Raised(max(list[i].changed, list[i].linked), now)
	}
	return list
}

func (m *member) write(c *engine.Call, r record) error {
	if m.env.Peers.Direct(c.Name) {
		return m.replicate(c, m.stamp(c, r))
	}
	m.put(c, m.stamp(c, r), nil) // the proxy calls the other server
	return nil
}

func (m *member) change(c *engine.Call, decide func(g *network) (record, error)) error {
	var r record
	err := m.read(c, func(g *network) (err error) {
		r, err = decide(g)
		return err
	})
	if err == nil {
		return m.write(c, r)
	}
	c.RLock()
	replaying := m.own.stored(r.key()).changed >= r.changed
	c.Unlock()
	if !r.tombstone() || replaying || m.env.Peers.Direct(c.Name) {
		return err
	}
	m.put(c, []record{r}, nil) // the other server has executed the proxy's call first
	return nil
}

func (m *member) createNode(c *engine.Call) (name string, err error) {
	id, err := m.newID(c)
	if err != nil {
		return "", err
	}
	name = strconv.FormatUint(id, 10)
	err = m.read(c, func(g *network) error {
		for g.nodes.get(name) != nil { // a client has chosen this name
			name += "_"
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return name, m.create(c, m.stamp(c, record{name: name, live: true}))
}

func (m *member) createEdge(c *engine.Call, e record) (id uint64, err error) {
	if e.id, err = m.newID(c); err != nil {
		return 0, err
	}
	return e.id, m.create(c, m.stamp(c, e.withEnds()...))
}

// create replicates records, of which the last has a new id. If that fails, it removes the last one
// again, because a call that is retried gets another id.
func (m *member) create(c *engine.Call, list []record) error {
	err := m.replicate(c, list)
	if err != nil && !errors.Is(err, engine.ErrNoSecondMachine) {
		m.put(c, m.stamp(c, list[len(list)-1].removal()), nil)
	}
	return err
}

// newID returns an id above the ids of all edges that this server had before.
func (m *member) newID(c *engine.Call) (uint64, error) {
	for {
		c.RLock()
		floor, loaded := max(m.own.next, m.loaded), m.loaded
		c.Unlock()
		id, err := m.env.Peers.NextID(c.Context, floor)

		c.RLock()
		loadedMeanwhile := m.loaded != loaded
		c.Unlock()
		if err != nil || !loadedMeanwhile {
			return id, err
		}
	}
}

// replicate stores each record on the first two servers for its name that answer, on two machines if
// possible. It sends a server all its records at once.
func (m *member) replicate(c *engine.Call, list []record) error {
	candidates := make([][]engine.Peer, len(list))
	for i := range list {
		var err error
		if candidates[i], err = m.peers.inOrder(c.Context, list[i].name); err != nil {
			return err
		}
	}
	if !m.env.Peers.Replicated(candidates[0]...) {
		return engine.ErrNoSecondMachine
	}
	running := len(candidates[0])
	machines := engine.Machines(m.env.Peers, candidates[0]...)

	holders := make([][]engine.Peer, len(list))
	var failure error
	for i := range list {
		for len(holders[i]) < replicas && len(candidates[i]) > 0 {
			to := m.nextHolders(holders[i], candidates[i])[0]
			var batch []record
			due := make([]bool, len(list))
			for j := range list {
				due[j] = slices.Contains(m.nextHolders(holders[j], candidates[j]), to)
				if due[j] {
					batch = append(batch, list[j])
				}
			}

			err := m.send(c, to, batch)
			failure = cmp.Or(err, failure)
			for j := range list {
				if due[j] && err == nil {
					holders[j] = append(holders[j], to)
				}
				if due[j] || err != nil {
					candidates[j] = slices.DeleteFunc(candidates[j], func(p engine.Peer) bool { return p == to })
				}
			}
		}

		separate := machines == 0 || enoughCopies(engine.Machines(m.env.Peers, holders[i]...), machines)
		if !separate || !enoughCopies(len(holders[i]), running) || !m.env.Peers.Replicated(holders[i]...) {
			return errors.Join(engine.ErrUnconfirmed, failure)
		}
	}
	return nil
}

// nextHolders returns the candidates that are to get the missing copies of a record. It prefers
// candidates on machines without a copy.
func (m *member) nextHolders(holders, candidates []engine.Peer) []engine.Peer {
	if len(holders) == replicas {
		return nil
	}

	all := slices.Concat(holders, candidates)
	spread.ByMachine(all, func(p engine.Peer) string { return m.env.Peers.Machine(p) })
	return all[len(holders):min(replicas, len(all))]
}

// send merges records into a server's ledger.
func (m *member) send(c *engine.Call, to engine.Peer, list []record) error {
	if to.Self {
		m.put(c, list, nil)
		return nil
	}
	_, err := m.peers.call(c.Context, to, putRecords, putArguments(list, nil)...)
	return err
}

func (m *member) clear() { m.own, m.loaded = newLedger(), 0 }

// Pack implements engine.Engine.
func (m *member) Pack(b []byte) []byte { return appendModel(b, m.own.next, m.own.records()) }

// Unpack implements engine.Engine. From a peer's model, it takes only the next id.
func (m *member) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	next, list, err := readModel(r)
	if err != nil {
		return nil, err
	}
	var replacement *ledger
	if from == engine.FromFile && !m.env.Combine {
		replacement = newLedger()
		for i := range list {
			replacement.merge(&list[i])
		}
	}
	return func() {
		if replacement != nil {
			m.own = replacement
			m.stamps.Loaded()
		}
		for i := 0; m.env.Combine && i < len(list); i++ {
			if m.env.Owns([]byte(list[i].name), replicas) {
				m.own.merge(&list[i])
			}
		}
		m.own.next, m.loaded = max(m.own.next, next), max(m.loaded, next)
	}, nil
}

// Status implements engine.Engine.
func (m *member) Status(set func(key, value string)) {
	set("local_node_num", strconv.Itoa(m.own.nodes))
	set("local_edge_num", strconv.Itoa(m.own.edges))
}
