package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// Servers are the running servers of an ensemble's clusters.
type Servers struct {
	coordinator coord.Coordinator
	client      client
	unrivaled   map[Cluster]bool // the models that had only their first cluster when Save began

	// Hold is the value that a cluster's manifest must have as its Hold, so that only that agent saves and loads the model.
	Hold string
	// Copy, unless it is nil, gets the model of a server for a backup, after the servers have shared their updates.
	Copy func(ctx context.Context, addr string) ([]byte, error)
	// Config, unless it is nil, gets the configuration of the model that has just been copied from a server. Its
	// declarations can differ from those of the cluster.
	Config func(ctx context.Context, addr string) (string, error)

	// Partial lets Save continue after a model has failed, for a partial backup.
	Partial bool

	// ZooKeeper is the location of the coordination service if that is ZooKeeper, and otherwise empty.
	ZooKeeper string
	// AcceptLoss allows a backup of ZooKeeper without the parts of servers that are not running.
	AcceptLoss bool
}

// client is a mix.Client.
type client interface {
	Ping(ctx context.Context, addr string) error
	Mix(ctx context.Context, addr string) error
	Missed(ctx context.Context, addr string) ([]string, error)
	Model(ctx context.Context, addr string) ([]byte, error)
	Load(ctx context.Context, addr string, as changes.ModelVersion, file io.Reader, size int64) (changes.ModelVersion, error)
	Close()
}

// Connect returns access to the servers that are registered in c. Close closes the client.
func Connect(c coord.Coordinator, client *mix.Client) *Servers {
	return &Servers{coordinator: c, client: client}
}

// Close closes the connections to servers.
func (s *Servers) Close() { s.client.Close() }

// Count returns a number of servers as text.
func Count(servers int) string {
	if servers == 1 {
		return "1 server"
	}
	return fmt.Sprint(servers, " servers")
}

var errHeld = errors.New("its data are being loaded or moved; see jubatus model list")

// names returns the record that says which cluster has the model with a name. A damaged one must not prevent a backup.
func (s *Servers) names(ctx context.Context) (wanted.Record, error) {
	node, err := s.coordinator.Get(ctx, wanted.Path)
	if errors.Is(err, coord.ErrNoNode) {
		err = nil
	}
	record, _ := wanted.Parse(node.Data)
	return record, err
}

// unrivaledIn returns the models of a record whose names have only their first cluster.
func unrivaledIn(record wanted.Record) map[Cluster]bool {
	models := map[Cluster]bool{}
	for name, m := range record.Models {
		_, hasRival := record.Models[wanted.Rival(name)]
		if !hasRival && record.Name(m.Type, name) == name {
			models[Cluster{m.Type, name}] = true
		}
	}
	return models
}

// locate returns the name that a model has in the coordination tree.
func (s *Servers) locate(ctx context.Context, model Cluster) (Cluster, error) {
	// The record has all models, so reading it for each model would take quadratic time. Only the promotion of a second cluster
	// can move a name.
	if s.unrivaled[model] {
		_, err := s.coordinator.Get(ctx, coord.ConfigPath(model.Type, wanted.Rival(model.Name)))
		if errors.Is(err, coord.ErrNoNode) {
			return model, nil
		}
	}

	record, err := s.names(ctx)
	return Cluster{model.Type, record.Cluster(model.Type, model.Name)}, err
}

// read returns the state of a model's cluster. Its configuration is empty if it has none.
func (s *Servers) read(ctx context.Context, model Cluster) (now state, err error) {
	c, err := s.locate(ctx, model)
	if err != nil {
		return now, err
	}
	store := manifest.Store{Coordinator: s.coordinator, Type: c.Type, Name: c.Name}
	record, err := store.Read(ctx)
	if err != nil {
		return now, err
	}
	if record.Hold != s.Hold {
		return now, errHeld
	}
	now = state{Cluster: model, manifest: record.Manifest, zooKeeper: s.ZooKeeper != ""}
	if now.registered, err = store.Registered(ctx); err != nil {
		return now, err
	}
	if now.actives, err = coord.FetchNodes(ctx, s.coordinator, coord.ActivesPath(c.Type, c.Name)); err != nil {
		return now, err
	}
	get := func(path string) (node coord.Node, exists bool) {
		node, failed := s.coordinator.Get(ctx, path)
		if failed != nil && !errors.Is(failed, coord.ErrNoNode) {
			err = failed
		}
		return node, failed == nil
	}
	config, _ := get(coord.ConfigPath(c.Type, c.Name))
	generator, _ := get(coord.IDGeneratorPath(c.Type, c.Name))
	_, locked := get(coord.MasterLockPath(c.Type, c.Name)) // every server creates this node
	now.config, now.lastID, now.served = string(config.Data), generator.Version, locked || !record.Absent()
	return now, err
}

func (s *Servers) ping(ctx context.Context, servers manifest.Servers) error {
	for _, server := range servers {
		if err := s.client.Ping(ctx, server.Identity.Addr()); err != nil {
			return fmt.Errorf("%s: %w", server.Identity.Addr(), err)
		}
	}
	return nil
}

// mix makes the servers of a cluster share what they have learned. It fails if a server stops meanwhile, although the MIX itself
// would succeed.
func (s *Servers) mix(ctx context.Context, before state) error {
	if err := s.ping(ctx, before.registered); err != nil {
		return err
	}
	master := before.registered[0].Identity.Addr()
	if err := s.client.Mix(ctx, master); err != nil {
		return fmt.Errorf("%s: %w", master, err)
	}
	if err := s.ping(ctx, before.registered); err != nil {
		return err
	}
	after, err := s.read(ctx, before.Cluster)
	if err != nil {
		return err
	}
	return after.stillServing(before.registered)
}

// cutOff returns the addresses of the servers that had no contact with the first server in the latest MIX, which succeeds without
// them. Any server may have led that MIX, so it asks all.
func (s *Servers) cutOff(ctx context.Context, servers manifest.Servers) (addrs []string) {
	// A server that cannot send its status may still send its model, so errors are ignored.
	first := servers[0].Identity.Addr()
	missedByFirst, _ := s.client.Missed(ctx, first)

	for _, server := range servers[1:] {
		addr := server.Identity.Addr()
		missed, _ := s.client.Missed(ctx, addr)
		if slices.Contains(missedByFirst, addr) || slices.Contains(missed, first) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

const (
	// retryLimit is how long to wait until all servers take part. Killed servers stay registered until their sessions expire.
	retryLimit = 20 * time.Second
	// leastAttempts is the minimum number of attempts, even if they take longer than retryLimit.
	leastAttempts = 2
	// firstPause is short, because calls may be waiting for a load.
	firstPause = 20 * time.Millisecond
)

// retry calls attempt until it succeeds, returns a finalError, or has failed for too long.
func retry(ctx context.Context, attempt func() error) error {
	began, pauses := time.Now(), wait.Backoff{First: firstPause, Last: time.Second}
	for n := 1; ; n++ {
		err := attempt()
		if err == nil || errors.As(err, new(finalError)) || n >= leastAttempts && time.Since(began) > retryLimit {
			return err
		}
		if !wait.Sleep(ctx, pauses.Next()) {
			return ctx.Err()
		}
	}
}
