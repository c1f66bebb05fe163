package proxy

import (
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/redact"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file has the parts that only a gateway needs. A gateway is a proxy for all types, which finds the type of a call
// from the name of its model.

// forwardedMethod is a method that the proxy forwards. table is its service, and methodIndex its index in
// Proxy.methods.
type forwardedMethod struct {
	*service.Method
	table       *service.Service
	methodIndex int
	class       workload.Class
}

// forwardedMethodsOf returns the methods that a proxy forwards. If the parameter named only is not nil, it returns
// just the methods for that service, and otherwise those for all services.
func forwardedMethodsOf(only *service.Service) (all []forwardedMethod) {
	services := service.Services()
	if only != nil {
		services = []*service.Service{only}
	}
	for _, s := range services {
		for _, m := range slices.Concat(service.Common(), s.Methods, positions.Methods(s), attemptid.Methods(s)) {
			if m.Routing != service.Internal {
				all = append(all, forwardedMethod{&m, s, len(all), workload.ClassOf(s, &m)})
			}
		}
	}
	return all
}

// requiredRole returns the role that method requires. Methods with the same name require the same role in all services.
func (p *Proxy) requiredRole(method string) service.Role {
	if i := slices.IndexFunc(p.methods, func(m forwardedMethod) bool { return m.Name == method }); i >= 0 {
		return p.methods[i].Role
	}
	return p.methods[0].table.RoleOf(method)
}

// allowsQueryRole reports whether a client with the role query may call method. That is the same in all services.
func (p *Proxy) allowsQueryRole(method string) bool {
	if i := slices.IndexFunc(p.methods, func(m forwardedMethod) bool { return m.Name == method }); i >= 0 {
		return p.methods[i].Query
	}
	return slices.ContainsFunc(service.Unnamed(), func(m service.Method) bool { return m.Name == method && m.Query })
}

// resultRedactorFor returns the function that removes from the result of a call what clients with the role "query" must
// not see. It returns nil if the results of method need no redaction.
func (p *Proxy) resultRedactorFor(method string, params []byte) access.Redactor {
	if !redact.Needed(method) {
		return nil
	}

	// If the model's type is unknown, table is nil and redacting fails, so nothing is disclosed.
	table, _ := service.Lookup(p.targetClusterOfCall(method, params).Type)
	return func(result []byte) ([]byte, error) { return redact.Result(table, method, result) }
}

// targetClusterOfCall returns the model that a call of method with params is for. The result is zero if the call is not
// forwarded.
func (p *Proxy) targetClusterOfCall(method string, params []byte) activity.Cluster {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	n, name := d.Array(), d.Raw()
	switch {
	case n < 1 || d.Err() != nil || !slices.ContainsFunc(p.methods, func(m forwardedMethod) bool { return m.Name == method }):
		return activity.Cluster{}
	case p.models != nil:
		return p.models.Resolve(string(name))
	}
	return activity.Cluster{Type: p.typ, Name: string(name)}
}

// registerGatewayMethods registers the methods of a gateway.
func (p *Proxy) registerGatewayMethods() {
	byName := map[string]map[*service.Service]forwardedMethod{}
	for _, m := range p.methods {
		if byName[m.Name] == nil {
			byName[m.Name] = map[*service.Service]forwardedMethod{}
			p.server.HandleAsync(m.Name, p.newGatewayHandler(byName[m.Name]))
		}
		byName[m.Name][m.table] = m
	}
}

// newGatewayHandler returns a gateway's handler for one method name. methods maps each service to its method of that
// name. The handler looks up the call's model, and forwards the call as the method of that model's service.
func (p *Proxy) newGatewayHandler(methods map[*service.Service]forwardedMethod) rpc.AsyncHandler {
	return func(ctx context.Context, req *rpc.Request, reply *rpc.Reply) {
		r := mpack.NewReader(req.Params)
		d := mpack.Decode(&r)
		n, name := d.Array(), d.Raw()
		if n < 1 || d.Err() != nil {
			reply.Fail(req.Batch, rpc.ErrArgument)
			return
		}
		model, err := p.models.Find(name)
		if err != nil {
			reply.Fail(req.Batch, err)
			return
		}
		m, ok := methods[model.Service]
		if !ok {
			reply.Fail(req.Batch, outcome.WrongType.With(model.Name, model.Service.Type, req.Method))
			return
		}
		p.forward(ctx, req, reply, m, model)
	}
}

// gatewayRoutingTable returns the routing table for a gateway with the options opt.
func gatewayRoutingTable(opt Options) *routes.Table {
	if t, ok := opt.View.(*routes.Table); ok {
		return t
	}
	return &routes.Table{View: opt.View, Coordinator: opt.Coordinator, Log: opt.Log}
}

// handleModelsUpdate drops the cached state of deleted models. It also fetches the manifests of the models in changed,
// whose servers have changed, so that the first call for a key does not depend on a single server.
func (p *Proxy) handleModelsUpdate(changed []activity.Cluster) {
	p.mu.Lock()
	for key := range p.clusters {
		if _, err := p.routes.Clusters.Find([]byte(key)); err != nil {
			delete(p.clusters, key)
		}
	}
	p.mu.Unlock()
	p.comparisons.pruneEnded()
	for _, one := range changed {
		if m, err := p.routes.Clusters.Find([]byte(one.Type + "/" + one.Name)); err == nil && m.Service.Ring {
			p.spawn(func() { p.cluster(nil, m).refreshPlacement(p.ctx, nil, nil) })
		}
	}
}
