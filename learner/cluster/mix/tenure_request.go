package mix

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// askKeeperMethod is the RPC method by which a server calls the keeper, the server that holds the master lock across
// several rounds (see lockTenure):
//
//	ask_keeper(node, round)
//
// node is the name of the coordination node by which the keeper holds the lock. The method returns whether the called
// server still holds the lock by that node. If round is true, the keeper leads a round before it answers. Once a server
// has answered false, it never uses that coordination node again.
const askKeeperMethod = "ask_keeper"

// keeperRequestTimeout is how long a server waits for an answer from the holder of the master lock, before it queues
// for the lock itself.
const keeperRequestTimeout = time.Second

// handleAskLockHolder answers another server's call of ask_keeper. It returns whether this server still holds the
// master lock under the given node name, after leading a round if the caller has asked for one.
func (m *linearMixer) handleAskLockHolder(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var node string
	var round bool
	params := mpack.NewReader(req.Params)
	args := mpack.Decode(&params)
	args.Tuple(&node, &round)
	if err := args.Err(); err != nil {
		return nil, err
	}

	t := m.tenure.Load()
	if t == nil || t.lockNodeName != node {
		return mpack.AppendBool(out, false), nil
	}
	keeps, err := t.answerLockHolderRequest(ctx, round)
	return mpack.AppendBool(out, keeps), err
}

// answerLockHolderRequest answers another server's call of ask_keeper: it reports whether this server still keeps the
// master lock. If the flag round is set, it first waits for the next round.
func (t *lockTenure) answerLockHolderRequest(ctx context.Context, round bool) (keeps bool, err error) {
	if !round {
		return !wait.Closed(t.ended), nil
	}

	served := make(chan struct{})
	for requests := t.requests; ; {
		select {
		case requests <- served:
			// The goroutine that leads the rounds has received the request, so do not send it again, and only wait for
			// the round.
			requests = nil
		case <-served:
			return true, nil
		case <-t.ended:
			return false, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

// askLockHolder calls the server that holds the master lock across rounds (the keeper), if there is one. If round is
// set, it asks that server to lead a round. After any failure, the caller queues for the lock as usual.
//
// If the keeper no longer uses the lock, askLockHolder deletes the lock's node, which would otherwise block the cluster
// until the keeper's session expires.
func (m *master) askLockHolder(ctx context.Context, round bool) {
	ctx, cancel := context.WithTimeout(ctx, keeperRequestTimeout)
	defer cancel()
	nodes, err := m.Coordinator.List(ctx, m.lockPath(), nil)
	if err != nil {
		return
	}
	marked := slices.IndexFunc(nodes, func(n coord.Child) bool { return len(n.Data) > 0 })
	if marked < 0 {
		return
	}
	node := nodes[marked]

	pool := m.conns.acquire()
	params := mpack.AppendBool(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), node.Name), round)
	keeper := string(node.Data)
	answer, err := m.server.Watched.Call(ctx, keeper, func(ctx context.Context) ([]byte, error) {
		return pool.Call(ctx, keeper, 0, askKeeperMethod, params)
	})
	m.conns.release(pool, err == nil)

	if hasLockTenureEnded(answer, err) {
		// If the deletion fails, the lock's node still disappears when its holder's session ends.
		_ = m.Coordinator.Delete(ctx, m.lockPath()+"/"+node.Name)
	}
}

// hasLockTenureEnded reports whether answer or err, the outcome of askKeeperMethod, shows that the called server no
// longer holds the master lock. That is also the case if no process listens at the server's address, or if the process
// there lacks the method, as while it starts. A server that does not answer may still be leading a round.
func hasLockTenureEnded(answer []byte, err error) bool {
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, rpc.ErrMethodNotFound)
	}
	r := mpack.NewReader(answer)
	keeps, err := r.Bool()
	return err == nil && !keeps
}
