package mix

import (
	"context"
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/rpc"
)

// originalMethods returns a server with only the original's methods of another.
func originalMethods(s *rpc.Server) *rpc.Server {
	original := rpc.NewServer(rpc.Options{})
	for _, method := range []string{"get_diff", "put_diff", "get_model", "do_mix", "get_pull_argument", "pull", "push"} {
		original.HandleUnbounded(method, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			result, err := s.Call(ctx, method, req.Params)
			return append(out, result...), err
		})
	}
	return original
}

// Servers that send parts mix with those that do not, whichever is the master, and copy their
// models.
func TestMixWithOriginalMethods(t *testing.T) {
	for _, mixer := range []string{LinearMixer, BroadcastMixer} {
		t.Run(mixer, func(t *testing.T) {
			service := coordtest.NewFake()
			var nodes []brittleNode
			for i := range 6 {
				b := &brittle{Counts: shared.NewCounts()}
				serving := originalMethods
				if i%3 == 1 {
					serving = direct
				}
				nodes = append(nodes, brittleNode{startServing(t, service, mixer, b, 16, serving), b})
				nodes[i].Model.Lock()
				for j := range 20 {
					nodes[i].Add(fmt.Appendf(nil, "label %d of node %d", j, i))
				}
				nodes[i].Model.Unlock()
				nodes[i].mix(t)
			}
			for i, n := range nodes {
				poll.Until(t, "all nodes have all labels", func() bool {
					n.mix(t)
					n.Model.RLock()
					defer n.Model.RUnlock()
					return len(n.IDs()) == 6*20
				})
				n.Model.RLock()
				if got := n.Of([]byte("label 0 of node 0")); mixer == LinearMixer && got != 1 {
					t.Errorf("node %d counts it %d times", i, got)
				}
				n.Model.RUnlock()
			}
		})
	}
}
