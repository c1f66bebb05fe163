package graph

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// peerClient calls other servers on behalf of clients. It remembers the servers that have let a
// call time out, so that further calls do not wait for them if others can stand in.
type peerClient struct {
	engine.Peers
	now func() time.Time

	mu       sync.Mutex
	timeouts map[string]time.Time // the time of the last timeout, by server id
}

// stallPeriod is how long a server is avoided after a timeout.
const stallPeriod = 5 * time.Second

func (p *peerClient) call(ctx context.Context, to engine.Peer, method string, args ...[]byte) ([]byte, error) {
	limited, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := p.Call(limited, to, method, args...)
	if err == nil {
		return answer, nil
	}
	if limited.Err() != nil && ctx.Err() == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.timeouts == nil {
			p.timeouts = map[string]time.Time{}
		}
		p.timeouts[to.ID] = p.now()
	}
	// Not wrapped: the client must not take it for an error of this server or in its arguments.
	return nil, fmt.Errorf("%s: %v", to.Addr, err)
}

// stalled reports whether a call to a server has timed out recently.
func (p *peerClient) stalled(peer engine.Peer) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.timeouts, func(_ string, at time.Time) bool { return p.now().Sub(at) > stallPeriod })
	_, ok := p.timeouts[peer.ID]
	return ok
}

// mayHang reports whether peer is stalled, or shares its machine with a stalled server in all.
func (p *peerClient) mayHang(peer engine.Peer, all []engine.Peer) bool {
	return slices.ContainsFunc(all, func(other engine.Peer) bool {
		if !p.stalled(other) {
			return false
		}

		machine := p.Machine(other)
		return other == peer || machine != "" && machine == p.Machine(peer)
	})
}

// inOrder returns all running servers in the ring's order for a name, but the stalled ones last.
func (p *peerClient) inOrder(ctx context.Context, name string) ([]engine.Peer, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	all, err := p.Owners(ctx, []byte(name), math.MaxInt)
	if err != nil {
		return nil, fmt.Errorf("list the running servers: %w", err)
	}
	var first, last []engine.Peer
	for _, peer := range all {
		if p.stalled(peer) {
			last = append(last, peer)
		} else {
			first = append(first, peer)
		}
	}
	return slices.Concat(first, last), nil
}

// fetchPage gets a page with a function that calls get_records_here.
func fetchPage(at cursor, call func(args ...[]byte) ([]byte, error)) (page, error) {
	answer, err := call(mpack.AppendUint(nil, at.log), mpack.AppendUint(nil, at.position))
	if err != nil {
		return page{}, err
	}
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	p := nestedIn(d, readPage)
	if p.more && len(p.records) == 0 {
		d.Fail(errBadRecord)
	}
	return p, d.Err()
}
