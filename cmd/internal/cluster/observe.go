package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/backup"
	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/manifest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

const (
	// recordLimit is the timeout for reading or changing what is recorded about one cluster.
	recordLimit = 10 * time.Second
	// statusLimit is the timeout for a server's status.
	statusLimit = 2 * time.Second
)

// observation is the state of one cluster's servers.
type observation struct {
	cluster    backup.Cluster
	manifest   manifest.Manifest
	unreadable error // why the manifest is unknown, or nil
	registered manifest.Servers
	actives    []coord.Identity
	outdated   []string          // addresses of servers and proxies that do not support manifests
	answers    map[string]answer // of registered servers and members that are away, by address
}

// answer is the result of get_status.
type answer struct {
	status map[string]string
	err    error
}

// statusFunc calls get_status on a server of a cluster.
type statusFunc func(ctx context.Context, addr, name string) answer

// observe returns the state of all clusters that have a configuration. It calls all servers
// concurrently.
func observe(ctx context.Context, c coord.Coordinator, status statusFunc) ([]observation, error) {
	listing, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	configs, err := coord.ListConfigs(listing, c)
	if err != nil {
		return nil, err
	}
	all := make([]observation, len(configs))
	for i, config := range configs {
		if all[i], err = readRecords(ctx, manifest.Store{Coordinator: c, Type: config.Type, Name: config.Name}); err != nil {
			return nil, err
		}
	}
	var calls sync.WaitGroup
	var mu sync.Mutex // guards the answers
	for _, o := range all {
		for _, addr := range o.addresses() {
			calls.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, statusLimit)
				defer cancel()
				a := status(ctx, addr, o.cluster.Name)
				mu.Lock()
				defer mu.Unlock()
				o.answers[addr] = a
			})
		}
	}
	calls.Wait()
	return all, nil
}

// readRecords returns an observation without answers.
func readRecords(ctx context.Context, s manifest.Store) (o observation, err error) {
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	record, unreadable := s.Read(ctx)
	o = observation{
		cluster: backup.Cluster{Type: s.Type, Name: s.Name}, manifest: record.Manifest, unreadable: unreadable,
		answers: make(map[string]answer),
	}
	if o.registered, err = s.Registered(ctx); err != nil {
		return o, err
	}
	if o.outdated, err = s.Outdated(ctx, o.registered); err != nil {
		return o, err
	}
	o.actives, err = coord.FetchNodes(ctx, s.Coordinator, coord.ActivesPath(s.Type, s.Name))
	return o, err
}

// addresses returns those of the registered servers and of the members that are away. The latter
// may be running, and restoring their models.
func (o observation) addresses() (all []string) {
	for _, s := range o.registered {
		all = append(all, s.Identity.Addr())
	}
	for _, id := range o.manifest.Away(o.registered) {
		all = append(all, o.manifest.Roster[id].Address)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// statusClient returns a statusFunc that uses the network. certs is nil for an open cluster.
func statusClient(certs *cert.Folder) statusFunc {
	return func(ctx context.Context, addr, name string) answer {
		c := client.Dial(addr, client.TLS(certs.Client()))
		defer c.Close()
		all, err := c.Classifier(name).GetStatus(ctx) // which all types have
		if ctx.Err() != nil {
			return answer{err: fmt.Errorf("timeout after %v", statusLimit)}
		}
		if err != nil {
			return answer{err: errors.Unwrap(err)} // without the name of the service
		}
		for _, status := range all {
			return answer{status: status}
		}
		return answer{err: errors.New("the status is empty")}
	}
}
