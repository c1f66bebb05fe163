package member

import (
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
)

// belongs reports whether the card is from the cluster that has the manifest m in the given coordination service.
func (c card) belongs(m manifest.Manifest, service string) bool {
	return membership.Belongs(c.cached, c.Service, m, service)
}

// Connect reads the cluster's ids, so that state directories can be ranked. It returns an error if a directory is already open
// and belongs to another cluster.
func (m *Member) Connect(ctx context.Context) error {
	service, err := coord.ID(ctx, m.Store.Coordinator, m.Store.Type, m.Store.Name)
	if err != nil {
		return err
	}
	r, err := m.Store.Read(ctx)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.record, m.founding = r.Manifest, r.Absent()
	if err := m.accepts(m.card, service); err != nil {
		return err
	}
	m.card.Service = service
	return nil
}

// accepts returns an error if a card is of another cluster. A directory that the user has chosen
// can continue its cluster in a new coordination service.
func (m *Member) accepts(c card, service string) error {
	if c.cached.Legacy || c.belongs(m.record, service) || m.Explicit && m.record.Legacy {
		return nil
	}
	return fmt.Errorf("the state directory %s cannot be used: %w. Start with another directory. "+
		"To use its model in this cluster, write it to a file with jubatus journal --output, and load that with jubatus cluster load", m.Dir, membership.ErrForeign)
}

// Service returns the cluster's id in the coordination service; see coord.ID.
func (m *Member) Service() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.card.Service
}

// NewCluster returns the id for the manifest that replaces a legacy record. Directories of a cluster
// that was deleted before this one was founded do not belong to it.
func (m *Member) NewCluster() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.founding {
		return rand.Text()
	}
	return m.card.Service
}

// Offline prepares a start without the coordination service, and returns the cached configuration. ok is false unless the state
// directory belongs to a member. Only the service's hosts show whether it is a member of the same cluster.
func (m *Member) Offline() (config string, ok bool) {
	c, err := m.cardIn(m.Dir)
	if !m.Epochs || m.Dir == "" || err != nil || !c.serving() || c.Hosts != m.Hosts {
		return "", false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.card.Service, m.record = c.Service, c.cached
	return c.cached.Epoch.Config, true
}

// cardIn returns the card in a directory, unless it is of a cluster with another name.
func (m *Member) cardIn(dir string) (card, error) {
	c, err := readCard(dir)
	if c.Type != m.Store.Type || c.Name != m.Store.Name {
		c = card{cached: manifest.Manifest{Legacy: true}}
	}
	return c, err
}

// Rank returns how well the default state directory dir suits this server.
func (m *Member) Rank(dir string) durable.Rank {
	c, err := m.cardIn(dir)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err != nil || c.cached.Legacy: // Open reports the error
		return durable.RankUnknown
	case !c.belongs(m.record, m.card.Service):
		return durable.RankForeign
	case m.record.Has(c.ID) || m.record.Legacy && c.serving():
		return durable.RankEnrolled
	}
	return durable.RankFormer
}

// Open adopts the server id in the state directory, or stores a new one there. The directory must be locked.
func (m *Member) Open() error {
	c, err := m.cardIn(m.Dir)
	if err != nil {
		return err
	}
	m.mu.Lock()
	err = m.accepts(c, m.card.Service)
	m.mu.Unlock()
	if err != nil {
		return err
	}
	_ = files.RemoveRemains(filepath.Join(m.Dir, cardName)) // leftover temporary files only waste space
	if err := m.changeCard(func(own *card) {
		if c.ID == "" {
			c = m.newCard("")
		}
		c.Service, c.Hosts = own.Service, m.Hosts
		*own, m.opened, m.saved = c, true, card{}
		m.trusted = c.cached.Legacy && !m.Explicit
	}); err != nil {
		m.Log.Warn(err.Error())
	}
	return nil
}

// Trusted reports whether the server's model may have a later epoch than the manifest, because it was cleared or loaded before
// the cluster had a manifest. That ends with Distrust.
func (m *Member) Trusted() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.trusted && m.card.cached.Cluster == m.card.Service
}

// Distrust is called once the server's model is in the manifest's epoch.
func (m *Member) Distrust() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.trusted = false
}
