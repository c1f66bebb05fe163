package fleet

import (
	"context"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

// RecordLoad makes an archive the source of the wanted models among some clusters, all or none, and returns
// these models. The caller has to load the others, and all of them while a machine runs release 1.3.0.
func (n Network) RecordLoad(ctx context.Context, c coord.Coordinator, a *backup.Archive, clusters []backup.Cluster) (map[backup.Cluster]wanted.Model, error) {
	before, err := wanted.Read(ctx, c)
	if err != nil {
		return nil, err
	}
	machines, err := wanted.Machines(ctx, c)
	clusters = slices.DeleteFunc(slices.Clone(clusters), func(c backup.Cluster) bool { return !before.Has(c.Type, before.Cluster(c.Type, c.Name)) })
	if err != nil || len(clusters) == 0 || len(machines) == 0 || wanted.CheckReleases(machines) != nil {
		return nil, err
	}
	source, err := n.Upload(ctx, before, machines, a.Content())
	if err != nil {
		return nil, err
	}
	source.Replace = true
	models := map[backup.Cluster]wanted.Model{}
	return models, wanted.Change(ctx, c, func(r *wanted.Record) error {
		for _, cluster := range clusters {
			key := before.Cluster(cluster.Type, cluster.Name)
			m := r.Models[key]
			own := func(s *wanted.Source) bool { return s != nil && s.File == source.File }
			switch {
			case own(m.Source), own(m.Loaded):
			case m.ID != before.Models[key].ID || m.Challenger != before.Models[key].Challenger || m.Paused() || m.Source != nil:
				return fmt.Errorf("nothing was loaded, because another change of %s is not complete yet; see jubatus model list", cluster.Name)
			default:
				m.Source = source
				r.Models[key] = m
			}
			m.Source = source
			models[cluster] = m
		}
		return r.CheckSource(source)
	})
}
