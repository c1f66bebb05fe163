package learner

import (
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/internal/lifecycle"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file refuses the calls that are meant for another model of the cluster.

const (
	errMisrouted    = refusedError(service.NotReady + ": it serves another model now")
	errNamesUnknown = refusedError(service.NotReady + ": until it reaches the coordination service, calls must have its model's name or an empty one")
)

// followNames keeps the names of the other models current, until the returned function is called.
func (n *Node) followNames(ctx context.Context) (stop func()) {
	own := activity.Cluster{Type: n.opts.Type, Name: n.opts.Name}
	return wait.Go(ctx, func(ctx context.Context) { n.others.Follow(ctx, n.cluster.coordinator, own) })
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
	ownCluster := string(name) == n.opts.Name || string(name) == n.opts.Type+"/"+n.opts.Name
	machine := req.Caller.Role == cert.Node && req.Caller.Name != ""
	other, known := n.others.Has(name)
	switch {
	case ownCluster && (req.Relayed() || machine || kind == lifecycle.Status):
		return nil // proxies and tools name clusters, of which one can be a challenger
	case req.Relayed() && (machine || other):
		return errMisrouted // a server of that model has had this port before
	case other:
		return fmt.Errorf("this port belongs to a server of another model than %q: call a gateway or proxy instead. "+
			"jubatus up --gateway_port %d moves the gateway to this port", name, n.opts.Port)
	case !known && !ownCluster && len(name) > 0 && kind != lifecycle.Status:
		return errNamesUnknown
	}
	return nil
}
