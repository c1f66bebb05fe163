package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Check returns an error if Load is certain to fail. It changes nothing.
func (s *Servers) Check(ctx context.Context, a *Archive, c Cluster) error {
	models, err := a.modelsOf(c)
	if err != nil {
		return err
	}
	now, err := s.read(ctx, c)
	if err != nil {
		return err
	}
	if _, err := now.division(); err != nil {
		return err
	}
	for _, m := range models {
		if err := now.accepts(m); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return s.ping(ctx, now.registered)
}

// accepts returns an error unless a model is intact and fits the cluster's configuration.
func (s state) accepts(m model) error {
	f, err := read(m)
	if err == nil {
		err = f.CheckType(s.Type)
	}
	if err == nil {
		_, err = f.Model()
	}
	if err != nil {
		return modelfile.Detailed(err)
	}
	present, err := config.Parse([]byte(s.config))
	if err != nil {
		return fmt.Errorf("the cluster's configuration: %w", err)
	}
	if !durable.Keeps(s.Type, f.System.Config, present) {
		return fmt.Errorf("the model does not fit the cluster's configuration. It was learned with %.2000s",
			strings.Join(strings.Fields(f.System.Config), " "))
	}
	return nil
}

// idStep is the minimum by which one call of advance raises the ids.
const idStep = 1 << 20

// maxAdvances bounds AdvanceIDs. The steps amount to what the clock adds to ids in 48 days.
const maxAdvances = 4096

// AdvanceIDs makes a cluster generate only ids that are larger than those in a backup. advance is
// ensemble.Survey.AdvanceIDs. One call is not enough if the backup's cluster was ahead of the clock.
func (s *Servers) AdvanceIDs(ctx context.Context, a *Archive, c Cluster, advance func(context.Context) error) error {
	if !c.hasIDs() {
		return nil
	}
	d, known := a.described[c.String()]
	last := d.LastID
	// A restore has already advanced the ids. A second step would overtake the clock, on which the next restore relies.
	if now, err := s.read(ctx, c); err == nil && known && now.lastID >= last+idStep {
		return nil
	}
	for range maxAdvances {
		if err := advance(ctx); err != nil {
			return err
		}
		if now, err := s.read(ctx, c); err != nil || now.lastID >= last {
			return err
		}
	}
	return fmt.Errorf("the backup of %s has ids up to %d, which is far ahead of this machine's clock: check that", c, last)
}

// Staged is a load that the servers of a cluster have prepared. The zero value is none.
type Staged struct {
	as      changes.ModelVersion
	servers manifest.Servers
	layout  manifest.Layout
}

// fits reports whether the cluster still has the servers and the layout for which the load was staged.
func (p Staged) fits(now state, layout manifest.Layout) bool {
	return len(p.servers) > 0 && slices.Equal(p.servers, now.registered) && p.layout.SameOwners(layout)
}

// stager is a client that can stage models.
type stager interface {
	Stage(ctx context.Context, addr string, as changes.ModelVersion, file io.Reader, size int64) error
}

// Stage sends each server its part of the model in a backup, while the current model still answers. It stages nothing if the
// cluster has no manifest.
func (s *Servers) Stage(ctx context.Context, a *Archive, c Cluster) (Staged, error) {
	models, err := a.modelsOf(c)
	if err != nil {
		return Staged{}, err
	}
	now, err := s.read(ctx, c)
	client, ok := s.client.(stager)
	if err != nil || now.manifest.Legacy || !ok {
		return Staged{}, err
	}
	p := Staged{as: mix.NewGeneration(time.Now()), servers: now.registered}
	if p.layout, err = now.division(); err != nil {
		return Staged{}, err
	}
	for _, server := range p.servers {
		file, size, err := partFor(c, models, place{before: table(a.layout(c)), ring: table(p.layout), self: server})
		if err != nil {
			return Staged{}, err
		}
		addr := server.Identity.Addr()
		if err := client.Stage(ctx, addr, p.as, file, size); err != nil {
			return Staged{}, fmt.Errorf("%s: %w", addr, err)
		}
	}
	return p, nil
}

// Load replaces the model of a cluster's servers with that in a backup, and returns the number of servers.
func (s *Servers) Load(ctx context.Context, a *Archive, c Cluster) (int, error) {
	staged, err := s.Stage(ctx, a, c)
	if err != nil {
		return 0, err
	}
	return s.Switch(ctx, a, c, staged)
}

// lastMixLimit is how long a replacement waits for the last MIX of the old model.
const lastMixLimit = 3 * time.Second

// Switch completes a load that Stage has prepared. It only sends the parts if they are not staged, or the servers have changed.
func (s *Servers) Switch(ctx context.Context, a *Archive, c Cluster, staged Staged) (int, error) {
	models, err := a.modelsOf(c)
	if err != nil {
		return 0, err
	}
	located, err := s.locate(ctx, c)
	if err != nil {
		return 0, err
	}
	if now, err := s.read(ctx, c); err == nil && now.manifest.Replacing && len(now.registered) > 1 {
		limited, cancel := context.WithTimeout(ctx, lastMixLimit)
		_ = s.mix(limited, now) // so that each server sets the whole model aside; a failed MIX loses nothing
		cancel()
	}
	// While this process has the lock, no MIX combines old and new models.
	lock := coord.NewLock(s.coordinator, coord.MasterLockPath(c.Type, located.Name))
	lock.AwaitSession = true
	if _, err := lock.Lock(ctx, coord.NoLimit); errors.Is(err, coord.ErrNoNode) {
		return 0, ErrNoServers
	} else if err != nil {
		return 0, err
	}
	var loaded manifest.Servers
	err = retry(ctx, func() (err error) {
		loaded, err = s.replace(ctx, c, models, a.layout(c), staged)
		staged = Staged{}
		if err != nil && !errors.Is(err, errLayout) {
			return finalError{err}
		}
		return err
	})
	if err == nil && !lock.Held() {
		err = errors.New("the connection to the coordination service was lost meanwhile, so some servers may have another model")
	}
	if err = errors.Join(err, lock.Unlock(context.WithoutCancel(ctx))); err != nil {
		return 0, err
	}
	return len(loaded), retry(ctx, func() error { return s.share(ctx, c, loaded) })
}

// share makes one attempt to mix the models of the servers in loaded.
func (s *Servers) share(ctx context.Context, c Cluster, loaded manifest.Servers) error {
	before, err := s.read(ctx, c)
	if err == nil && len(before.registered) == 0 {
		return finalError{ErrNoServers}
	}
	if err == nil {
		err = before.hasParts(loaded)
	}
	if err == nil {
		err = before.serving()
	}
	if err != nil {
		return err
	}
	return s.mix(ctx, before)
}

var errLayout = errors.New("its servers have changed meanwhile, and have only a part of the model")

// replace replaces the models of all registered servers, and returns those servers. saved is the layout under which the models
// were saved. The caller must hold the master lock.
func (s *Servers) replace(ctx context.Context, c Cluster, models []model, saved manifest.Layout, staged Staged) (manifest.Servers, error) {
	before, err := s.read(ctx, c)
	if err != nil {
		return nil, err
	}
	layout, err := before.division()
	if err != nil {
		return nil, err
	}
	as, prepared := staged.as, staged.fits(before, layout)
	if !prepared {
		as = mix.NewGeneration(time.Now())
	}
	for i, server := range before.registered {
		p := place{before: table(saved), ring: table(layout), self: server}
		if as, err = s.loadPart(ctx, c, models, p, as, prepared); err != nil && i > 0 {
			return nil, fmt.Errorf("%w. Only %d of %s have loaded the model", err, i, Count(len(before.registered)))
		} else if err != nil {
			return nil, err
		}
		if i > 0 {
			continue
		}
		// The first server has begun the epoch.
		if now, err := s.read(ctx, c); err != nil {
			return nil, err
		} else if !now.divides(layout) {
			return nil, errLayout
		}
	}
	return before.registered, nil
}

// loadPart makes the server at p load its part of the models, and returns the version of its new model.
func (s *Servers) loadPart(ctx context.Context, c Cluster, models []model, p place, as changes.ModelVersion, staged bool) (changes.ModelVersion, error) {
	addr := p.self.Identity.Addr()
	if staged {
		if loaded, err := s.client.Load(ctx, addr, as, strings.NewReader(""), 0); err == nil { // it fails if the server has restarted
			return loaded, nil
		}
	}
	file, size, err := partFor(c, models, p)
	if err != nil {
		return as, err
	}
	if as, err = s.client.Load(ctx, addr, as, file, size); err != nil {
		return as, fmt.Errorf("%s: %w", addr, err)
	}
	return as, nil
}

// partFor returns the model file for the server at a place.
func partFor(c Cluster, models []model, p place) (file io.Reader, size int64, err error) {
	if !c.combined() {
		return io.NewSectionReader(models[0], 0, models[0].Size()), models[0].Size(), nil
	}
	system, model, err := combine(models, c.Type, &p)
	if err != nil {
		return nil, 0, err
	}
	file, size = modelFile(system, model)
	return file, size, nil
}
