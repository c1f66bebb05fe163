package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/version"
)

// askReleaseLimit is how long a process has to state its release.
const askReleaseLimit = 2 * time.Second

// CheckMachines returns an error of the kind version.ErrTooOld if a connected machine runs a release that is too
// old. It ignores the machine named except.
func CheckMachines(ctx context.Context, c coord.Coordinator, except string) error {
	machines, err := wanted.Machines(ctx, c)
	if err != nil {
		return err
	}
	return wanted.CheckReleases(machines, except)
}

// CheckProcesses is like CheckMachines for the proxies of a type, and for the servers of the named model. An empty
// name stands for all models of the type. These processes need not belong to a machine of "jubatus up".
func (n Network) CheckProcesses(ctx context.Context, c coord.Coordinator, typ, name string) (err error) {
	names := []string{name}
	if name == "" {
		if names, err = c.Children(ctx, coord.TypePath(typ)); err != nil {
			return err
		}
	}

	for _, name := range names {
		status := func(ctx context.Context, addr string) (map[string]string, error) { return n.Status(ctx, addr, name) }
		if err := checkRegistered(ctx, c, coord.NodesPath(typ, name), "the server ", status); err != nil {
			return err
		}
	}
	return checkRegistered(ctx, c, coord.ProxiesPath(typ), "the proxy ", n.ProxyStatus)
}

// statusCall asks the process at an address for its status.
type statusCall func(ctx context.Context, addr string) (map[string]string, error)

// checkRegistered checks the releases of the processes that have their entries in a directory. kind is the prefix
// of the processes' names in errors.
func checkRegistered(ctx context.Context, c coord.Coordinator, dir, kind string, status statusCall) error {
	entries, err := c.List(ctx, dir, nil)
	if err != nil {
		return err
	}

	failures := make([]error, len(entries))
	var calls sync.WaitGroup
	for i, entry := range entries {
		id, err := coord.ParseIdentity(entry.Name)
		if err != nil {
			continue
		}
		calls.Go(func() {
			if release := releaseOf(ctx, entry.Data, id.Addr(), status); release != "" {
				failures[i] = version.CheckPeer(kind+id.Addr(), release)
			}
		})
	}
	calls.Wait()
	return cmp.Or(failures...)
}

// releaseOf returns the release in the entry of a process, or else the one in its status. The result is empty for the
// original's programs, and for a process that does not answer: it has usually crashed, and left its entry behind.
func releaseOf(ctx context.Context, entry []byte, addr string, status statusCall) string {
	var recorded struct{ Release string }
	if json.Unmarshal(entry, &recorded) == nil && recorded.Release != "" {
		return recorded.Release
	}

	ctx, cancel := context.WithTimeout(ctx, askReleaseLimit)
	defer cancel()
	stated, _ := status(ctx, addr)
	return stated["program_version"]
}
