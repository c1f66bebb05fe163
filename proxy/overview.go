package proxy

import (
	"context"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// newActivityOverview returns the component that serves the activity of the proxy and its clusters to "jubatus top" and
// the web page.
func (p *Proxy) newActivityOverview() *overview.Reporter {
	o := overview.Options{
		Settings: p.opt.Overview,
		Kind:     activity.Proxy,
		Addr:     func() string { return p.id.Load().Addr() },
		Cluster:  activity.Cluster{Type: p.typ},
		Counted: func(method string) bool {
			return method == "get_proxy_status" || slices.ContainsFunc(p.methods, func(m forwardedMethod) bool { return m.Name == method })
		},
		Metrics: func(_ context.Context, f *activity.Metrics) { f.Active = true },
	}
	source := p.opt.View
	if p.routes != nil {
		source = p.routes.View
	}
	if view, ok := source.(*coord.View); ok {
		o.Members = func(ctx context.Context, of activity.Cluster) ([]activity.Process, error) {
			if name, is := strings.CutSuffix(of.Name, activity.ChallengerSuffix); is {
				if pair := p.pairs.Find(of.Type, []byte(name)); pair != nil && pair.Trial != "" {
					return view.Members(ctx, activity.Cluster{Type: of.Type, Name: pair.Challenger})
				}
				return nil, overview.ErrNoCluster
			}
			return view.Members(ctx, activity.Cluster{Type: of.Type, Name: p.pairs.Names().Cluster(of.Type, of.Name)})
		}
		o.Clusters = func(ctx context.Context) ([]activity.Cluster, error) {
			all, err := view.Clusters(ctx, p.typ)
			return p.pairs.Models(all), err
		}
	}
	if p.models != nil {
		o.Clusters = func(context.Context) ([]activity.Cluster, error) { return p.models.List() }
	}
	return overview.New(p.server, o)
}
