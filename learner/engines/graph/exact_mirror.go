package graph

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// mirror is a cache of a cluster's whole graph: the join of the records on the servers that have
// answered the last refresh. It is not part of the model, and has no effect on answers.
type mirror struct {
	begun atomic.Uint64 // the number of refreshes started

	mu        wait.Mutex // guards the following fields; held while other servers are called
	refreshed uint64     // the number of the last refresh if it has succeeded, else 0
	graph     *network
	cursors   map[string]cursor // by server id: how far that server's log has been fetched
}

func (x *mirror) reset() { x.graph, x.cursors = newNetwork(true), map[string]cursor{} }

// enoughCopies reports whether an update is on enough of the running servers, or machines, so that
// every read accepted by enoughAnswers or enoughMachines finds it.
func enoughCopies(copies, running int) bool {
	return copies >= replicas || copies == 1 && running <= replicas
}

// enoughAnswers reports whether the servers that have answered have all updates. One member may be missing.
// In a cluster of two, each server also accepts updates alone, so the missing server must not be running.
func enoughAnswers(answered, running, members int) bool {
	missing := max(members, running) - answered
	return missing <= 0 || missing == 1 && (answered >= replicas || answered == running)
}

// enoughMachines reports whether all servers of one machine may be missing, given the number of machines that
// have answered. With two machines, each also accepts updates alone, so the missing one must not be running.
func enoughMachines(answered int, allRunning bool) bool {
	return answered >= replicas || answered == 1 && allRunning
}

func (m *member) read(c *engine.Call, do func(g *network) error) error {
	x := &m.mirror
	before := x.begun.Load()
	if err := x.mu.LockContext(c.Context); err != nil {
		return err
	}
	defer x.mu.Unlock()
	if x.refreshed <= before { // calls that have waited together share a refresh
		x.refreshed = 0
		number := x.begun.Add(1)
		if err := m.refresh(c); err != nil {
			return fmt.Errorf("%s: it cannot read the whole graph: %w", service.NotReady, err)
		}
		x.refreshed = number
	}
	return do(x.graph)
}

// errRestarted is the error for a server whose records must be fetched from the beginning.
var errRestarted = errors.New("the graph was replaced meanwhile")

// rebuilds is how often a refresh may find that the mirror has to be built again.
const rebuilds = 3

// refresh fetches what has changed on all servers. If the mirror has records that the servers may
// no longer have, it starts over with an empty mirror.
func (m *member) refresh(c *engine.Call) (err error) {
	x := &m.mirror
	if x.graph == nil {
		x.reset()
	}
	var others []engine.Peer
	if m.env.Peers.Members() != 1 { // a cluster's only server answers even without the coordination service
		if others, err = m.peers.inOrder(c.Context, "0"); err != nil {
			return err
		}
		others = slices.DeleteFunc(others, func(p engine.Peer) bool { return p.Self })
	}
	for range rebuilds {
		if err = m.fetchAll(c, others); !errors.Is(err, errRestarted) {
			break
		}
		x.reset()
	}
	return err
}

// fetchAll is one attempt of refresh. It reads this server first and last to notice a clear in between.
func (m *member) fetchAll(c *engine.Call, others []engine.Peer) error {
	self := engine.Peer{Self: true}
	if _, err := m.fetch(c, self); err != nil {
		return err
	}
	running, members := 1+len(others), m.env.Peers.Members()
	answered := []engine.Peer{self}
	var answeredIDs []string // the roster ids of the other servers that have answered
	enough := func() bool {
		if len(answered) >= max(members, running) {
			return true
		}

		machines := engine.Machines(m.env.Peers, answered...)
		quorum := enoughAnswers(len(answered), running, members) || enoughMachines(machines, len(answered) == running)
		return quorum && m.env.Peers.Covered(answeredIDs)
	}
	var failure error
	for left := slices.Clone(others); len(left) > 0; {
		// Servers that may hang come last, so that one timeout is enough for a whole machine.
		next := slices.IndexFunc(left, func(p engine.Peer) bool { return !m.peers.mayHang(p, others) })
		if next < 0 && enough() {
			break
		}
		if next < 0 {
			next = max(slices.IndexFunc(left, func(p engine.Peer) bool { return !m.peers.stalled(p) }), 0)
		}
		p := left[next]
		left = slices.Delete(left, next, next+1)

		switch id, err := m.fetch(c, p); {
		case err == nil:
			answered = append(answered, p)
			answeredIDs = append(answeredIDs, id)
		case errors.Is(err, errRestarted), c.Context.Err() != nil:
			return err
		default:
			failure = err
		}
	}
	if !enough() {
		return fmt.Errorf("only %d of %d servers answer: %w", len(answered), max(members, running),
			cmp.Or(failure, errors.New("jubatus cluster check lists those that are away")))
	}
	if len(m.mirror.cursors) > len(answered) {
		return errRestarted
	}
	_, err := m.fetch(c, self)
	return err
}

// fetch adds what has changed on a server to the mirror. It returns the server's id in the roster, unless it is this server.
func (m *member) fetch(c *engine.Call, from engine.Peer) (id string, err error) {
	x := &m.mirror
	for more := true; more; {
		at, known := x.cursors[from.ID]
		p, err := m.page(c, from, at)
		if err != nil {
			return "", err
		}
		if known && p.end.log != at.log {
			return "", errRestarted
		}

		for i := range p.records {
			x.graph.merge(&p.records[i])
		}
		x.cursors[from.ID] = p.end
		id = p.server
		more = p.more
	}
	return id, nil
}

// page returns the records of a server after a cursor. It fails for a non-member, which must not be
// mistaken for the member that had its address.
func (m *member) page(c *engine.Call, from engine.Peer, at cursor) (page, error) {
	if from.Self {
		return m.ownPage(c, at), nil
	}

	p, err := fetchPage(at, func(args ...[]byte) ([]byte, error) { return m.peers.call(c.Context, from, getRecords, args...) })
	if err != nil {
		return page{}, err
	}

	id, listed := m.env.Peers.Identify(from, p.server)
	if !listed {
		return page{}, fmt.Errorf("%s: the server at this address has not joined yet", from.Addr)
	}
	p.server = id
	return p, nil
}
