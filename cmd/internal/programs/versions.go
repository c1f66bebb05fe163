package programs

import (
	"context"
	"path/filepath"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner"
)

// versionsIn returns the store in a standalone server's state directory, or in a machine's --coord_dir.
func versionsIn(dir string) versions.Store { return versions.Store(filepath.Join(dir, "versions")) }

// declareVersions declares the options for the versions of a standalone server.
func (r *server) declareVersions(o *option.Set) {
	o.StringVar(&r.keepEvery, "keep_every", 0, "time between versions of a standalone model that changes, such as 10m; the state directory remembers it", "")
	o.StringVar(&r.keepFor, "keep_for", 0, "time for which versions are kept, such as 30d, or 0 for none; the state directory remembers it", "")
}

// checkVersions checks the options of declareVersions. The state directory must have been determined.
func (r *server) checkVersions() error {
	policy, err := versions.Policy{}.With(r.keepEvery, r.keepFor)
	switch {
	case err != nil:
		return r.usageError(err.Error())
	case policy.Keeps() && !r.location.IsZero():
		return r.usageError("in a cluster, keep_every and keep_for are options of jubatus model create and update")
	case policy.Keeps() && r.stateDir == "":
		return r.usageError("keep_every and keep_for need a state directory (--state)")
	}
	return nil
}

// addVersions adds the settings for versions to the other options of a server.
func (r *server) addVersions(o *learner.Options) {
	switch connect := o.Connect; {
	case r.stateDir == "":
	case connect == nil:
		o.Versions = versions.Options{Store: versionsIn(r.stateDir), Every: r.keepEvery, For: r.keepFor}
	case r.certs != nil && r.Coordination.Dir != "": // the servers of "jubatus up" have both
		var connected atomic.Pointer[history.Client]
		o.Connect = func(ctx context.Context) (coord.Coordinator, error) {
			c, err := connect(ctx)
			connected.Store(&history.Client{Coordinator: fleet.Bounded{Coordinator: c}, Network: fleet.Network{Certs: r.certs}})
			return c, err
		}
		o.Versions = versions.Options{
			Store: versionsIn(r.Coordination.Dir), Name: wanted.Base(o.Name),
			// Servers only call Keep while they have a coordination session.
			Keep: func(ctx context.Context, request versions.Request) error {
				return connected.Load().KeepCluster(ctx, r.typ, r.name, request)
			},
		}
	}
}

// versions returns the versions of a wanted model and their lineage, for the web page. There are none while the
// cluster does not answer.
func (p *process) versions(ctx context.Context, of activity.Cluster) ([]activity.Version, []activity.Replacement) {
	c := p.up.coordinator.Load()
	if c == nil || !(*c).Session().Valid {
		return nil, nil
	}
	found, _ := history.Client{Coordinator: fleet.Bounded{Coordinator: *c}, Network: fleet.Network{Certs: p.certs}}.Find(ctx, of.Name)
	if found.Type != of.Type {
		return nil, nil
	}
	return found.Lineage.Public(found.Entries()), found.Lineage
}
