package learner

import (
	"bytes"
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file refuses the calls that are meant for another model of the cluster.

var errNamesUnknown = lifecycle.Refusal(service.NotReady + ": until it reaches the coordination service, calls must have its model's name or an empty one")

// followNames keeps the names of the other models current, until the returned function is called.
func (n *Node) followNames(ctx context.Context) (stop func()) {
	own := activity.Cluster{Type: n.opts.Type, Name: n.opts.Name}
	return wait.Go(ctx, func(ctx context.Context) { n.others.Follow(ctx, n.cluster.coordinator, own) })
}

// modelName returns the name by which users know the node's model. Until that has been read, it is that of the cluster.
func (n *Node) modelName() string {
	if name, known := n.others.Own(); known {
		return name
	}
	return n.opts.Name
}

// checkName returns an error if a call names another model. As with the original, clients may send any other name.
func (n *Node) checkName(req *rpc.Request, kind lifecycle.Call) error {
	r := mpack.NewReader(req.Params)
	d := mpack.Decode(&r)
	d.Array()
	name := manifest.Unstamped(d.Raw())
	if d.Err() != nil {
		return nil //nolint:nilerr // the handler reports invalid arguments
	}
	ownCluster := n.isOwnCluster(name)
	machine := req.Caller.Role == cert.Node && req.Caller.Name != ""
	if ownCluster && (req.Relayed() || machine || kind == lifecycle.Status) {
		return nil // proxies and tools name clusters, of which one can be a challenger
	}
	switch other, known := n.others.Has(name); {
	case req.Relayed() && (machine || other):
		return lifecycle.ErrMisrouted // a server of that model has had this port before
	case other:
		return fmt.Errorf("this port belongs to a server of another model than %q: call a gateway or proxy instead. "+
			"jubatus up --gateway_port %d moves the gateway to this port", name, n.opts.Port)
	case !known && !ownCluster && len(name) > 0 && kind != lifecycle.Status:
		return errNamesUnknown
	}
	return nil
}

// isOwnCluster reports whether a name is the node's NAME or TYPE/NAME. It allocates nothing, because every call needs it.
func (n *Node) isOwnCluster(name []byte) bool {
	if string(name) == n.opts.Name {
		return true
	}
	typ, rest, _ := bytes.Cut(name, []byte("/"))
	return string(typ) == n.opts.Type && string(rest) == n.opts.Name
}
