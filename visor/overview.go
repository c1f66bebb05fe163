package visor

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// listTimeout is how long "jubatus top" and the readiness check wait for Run's goroutine to list the children.
const listTimeout = 300 * time.Millisecond

// newActivityOverview returns the component that serves the activity of the agent and of all clusters to "jubatus top"
// and the web page.
func (a *Agent) newActivityOverview() *overview.Reporter {
	return overview.New(a.server, overview.Options{
		Settings: a.Overview,
		Kind:     activity.Agent,
		Addr:     a.identity().Addr,
		Clusters: func(ctx context.Context) ([]activity.Cluster, error) {
			if v := a.view.Load(); v != nil {
				all, err := v.Clusters(ctx, "")
				all, names := slices.Clone(all), a.Wanted.Names()
				for i, c := range all {
					all[i].Name = names.Model(c.Type, c.Name)
				}
				return all, err
			}
			return nil, a.checkConnected()
		},
		Members: func(ctx context.Context, of activity.Cluster) ([]activity.Process, error) {
			if v := a.view.Load(); v != nil {
				return v.Members(ctx, activity.Cluster{Type: of.Type, Name: a.Wanted.Names().Cluster(of.Type, of.Name)})
			}
			return nil, a.checkConnected()
		},
		Metrics: func(ctx context.Context, f *activity.Metrics) {
			f.Active = a.checkConnected() == nil
			f.Children = a.childSummaries(ctx)
			if a.Wanted != nil {
				f.Slot = a.Wanted.Machine.Slot
			}
		},
	})
}

// childSummaries returns the address and state of each child, for "jubatus top" and the web page. Any goroutine may
// call it.
func (a *Agent) childSummaries(ctx context.Context) []activity.Child {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	var list []Child
	a.runOnEventLoop(ctx, func() { list = a.scheduler.list() })
	children, names := make([]activity.Child, len(list)), a.Wanted.Names()
	for i, c := range list {
		children[i] = activity.Child{Server: c.Type + "/" + names.Model(c.Type, c.Name), State: string(c.State)}
		if id, err := coord.ParseIdentity(c.ID); err == nil {
			children[i].Addr = id.Addr()
		}
		if c.State == Backoff || c.State == Failed {
			last := c.Output[strings.LastIndexByte(c.Output, '\n')+1:]
			children[i].Reason = strings.TrimSuffix(c.Error+": "+last, ": ")
		}
	}
	return children
}
