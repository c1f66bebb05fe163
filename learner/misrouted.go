package learner

import (
	"bytes"
	"context"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/names"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file refuses the calls that are meant for another model of the cluster.

var errNamesUnknown = lifecycle.Refusal(service.NotReady + ": until it reaches the coordination service, calls must have its model's name or an empty one")

// misroutedCallDetector knows the name of the server's model, and the names of the other models on the same coordination
// service, so that calls meant for another model can be refused.
type misroutedCallDetector struct {
	// cluster has the server's type and the name of its cluster.
	cluster activity.Cluster

	// port is the server's port, for error messages.
	port   int
	others names.Others
}

// watchOtherModels keeps the names of the other models current, until stop is called.
func (m *misroutedCallDetector) watchOtherModels(ctx context.Context, c coord.Coordinator) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) { m.others.Follow(ctx, c, m.cluster) })
}

// userFacingName returns the name by which users know the server's model. Until that has been read, it returns the
// cluster's name.
func (m *misroutedCallDetector) userFacingName() string {
	if name, known := m.others.Own(); known {
		return name
	}
	return m.cluster.Name
}

// rejectCallForOtherModel returns an error if the name in a call is that of another model. A name that belongs to no
// model is accepted, because the original Jubatus lets clients send any name.
func (m *misroutedCallDetector) rejectCallForOtherModel(req *rpc.Request, kind lifecycle.Call) error {
	r := mpack.NewReader(req.Params)
	d := mpack.Decode(&r)
	d.Array()
	name := manifest.Unstamped(d.Raw())
	if d.Err() != nil {
		return nil //nolint:nilerr // the handler reports invalid arguments
	}

	ownCluster := m.isOwnClusterName(name)
	machine := req.Caller.Role == cert.Node && req.Caller.Name != ""
	if ownCluster && (req.Relayed() || machine || kind == lifecycle.Status) {
		// Always accept the name of the server's cluster, which proxies and tools send. It may differ from the model's
		// name, as it does for a challenger (a model on trial as the replacement of another).
		return nil
	}

	switch other, known := m.others.Has(name); {
	case req.Relayed() && (machine || other):
		// The caller's routing is outdated: a server of the named model had this port before.
		return lifecycle.ErrMisrouted
	case other:
		return fmt.Errorf("this port belongs to a server of another model than %q: call a gateway or proxy instead. "+
			"jubatus up --gateway_port %d moves the gateway to this port", name, m.port)
	case !known && !ownCluster && len(name) > 0 && kind != lifecycle.Status:
		return errNamesUnknown
	}
	return nil
}

// isOwnClusterName reports whether name is the name of the server's cluster, either alone or in the form TYPE/NAME. It
// allocates nothing, because it runs for every call.
func (m *misroutedCallDetector) isOwnClusterName(name []byte) bool {
	if string(name) == m.cluster.Name {
		return true
	}
	typ, rest, _ := bytes.Cut(name, []byte("/"))
	return string(typ) == m.cluster.Type && string(rest) == m.cluster.Name
}
