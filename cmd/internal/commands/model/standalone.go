package model

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/stream"
	"github.com/jubatus/jubatus-go/rpc"
)

// atServer connects a run to the standalone server in its first argument while it acts.
func atServer(r *run, act step) error {
	server, err := connect.FindServer(r.cli, r.args[0])
	if err != nil {
		return err
	}
	addr := server.Addr
	var stop func()
	r.ctx, stop = stream.Interruptible(r.ctx)
	defer stop()
	client := server.Client()
	client.Timeout, client.ConnectTimeout = history.Limit, fleet.RequestLimit
	r.server = func() *rpc.Client { return rpc.NewClient(addr, client) }
	switch err := act(r); {
	case errors.Is(err, rpc.ErrMethodNotFound):
		return fmt.Errorf("%s is not a server of jubatus serve of this release. For a model of a cluster, give its name", addr)
	case errors.As(err, new(*rpc.CallError)):
		return fmt.Errorf("%s: %w", addr, connect.Explain(err))
	default:
		return err
	}
}

// callServer makes a call on a connection of its own, because the server closes one while the user thinks.
func callServer[T any](r *run, method string, request versions.Request) (T, error) {
	c := r.server()
	defer c.Close()
	return versions.Call[T](r.ctx, c, method, request)
}

// standalone is the model of a standalone server. It implements versioned.
type standalone struct {
	*run
	listing versions.Listing
}

func (r *run) openStandalone() (standalone, error) {
	l, err := callServer[versions.Listing](r, versions.MethodList, versions.Request{})
	return standalone{r, l}, err
}

// presentStandalone returns a version that has the present model.
func (r *run) presentStandalone() (versioned, versions.Version, error) {
	v, err := callServer[versions.Version](r, versions.MethodKeep, versions.Request{})
	if err == nil && v.Number == 0 {
		err = errors.New("the model has not learned anything yet")
	}
	return standalone{run: r}, v, err
}

func (s standalone) entries() ([]versions.Entry, versions.Policy) {
	return s.listing.Entries, s.listing.Policy
}

func (standalone) howToKeep() string { return "To keep them, start it with --keep_for 7d" }

func (s standalone) download(v versions.Version, path string) error {
	c := s.server()
	defer c.Close()
	return versions.Download(s.ctx, c, "", v, path)
}

func (s standalone) rollBack(to versions.Entry) (versions.Version, error) {
	if err := s.confirmRollback(to.Version, ""); err != nil {
		return versions.Version{}, err
	}
	return callServer[versions.Version](s.run, versions.MethodRollback, versions.Request{Number: to.Number})
}
