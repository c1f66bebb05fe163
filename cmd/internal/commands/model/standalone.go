package model

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// atServer connects a run to the standalone server in its first argument while it acts.
func atServer(r *run, act step) error {
	server, err := connect.FindServer(r.cli, r.args[0])
	if err != nil {
		return err
	}
	addr := server.Addr
	if strings.Contains(addr, ",") {
		return errors.New("a standalone server has one address. For a model of a cluster, give its name")
	}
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

// callServer makes a call on a new connection, because the server closes an idle one while the user answers a question.
func callServer[T any](r *run, method string, request versions.Request) (T, error) {
	c := r.server()
	defer c.Close()
	return versions.Call[T](r.ctx, c, method, request)
}

// standalone is the model of a standalone server. It implements versioned.
type standalone struct {
	*run
	listed versions.Listing
}

func (r *run) openStandalone() (standalone, error) {
	l, err := callServer[versions.Listing](r, versions.MethodList, versions.Request{})
	return standalone{r, l}, err
}

// standaloneExporter is like exporter for the present model of a standalone server. If possible, it keeps the
// model as a version and downloads that, which does not block updates.
func (r *run) standaloneExporter() (string, func(string, *strings.Builder) error, error) {
	v, err := callServer[activity.Version](r, versions.MethodKeep, versions.Request{})
	if err == nil && v.Number == 0 {
		return "", nil, errors.New("the model has not learned anything yet")
	}
	if !errors.As(err, new(*rpc.RemoteError)) {
		return r.versionExporter(standalone{run: r}, v, err)
	}
	return "model", func(path string, _ *strings.Builder) error {
		c := r.server()
		defer c.Close()
		copied, err := versions.Call[versions.Copy](r.ctx, c, versions.MethodCopy, versions.Request{})
		if err != nil {
			return err
		}
		return versions.Download(r.ctx, c, copied.ID, activity.Version{Size: copied.Size}, path)
	}, nil
}

func (s standalone) listing() listing {
	l := listing{entries: s.listed.Entries, lineage: s.listed.Lineage, policy: s.listed.Policy}
	if text := s.listed.Shortfall(versions.LastSize(l.entries)); text != "" {
		l.shortfalls = []string{text}
	}
	return l
}

func (standalone) howToKeep() string { return "To keep them, start it with --keep_for 7d" }

func (s standalone) download(v activity.Version, path string) error {
	c := s.server()
	defer c.Close()
	return versions.Download(s.ctx, c, "", v, path)
}

func (standalone) modelType() string { return "" }

func (s standalone) positions(limit time.Duration) (positions.Map, error) {
	return s.readPositions(s.server(), limit)
}

func (s standalone) rollBack(r *rollback) (report string, err error) {
	if r.options.restoreConfig {
		return "", errors.New("nothing was changed, because --restore-config is for the models of a cluster. " +
			"A standalone server gets its configuration when it starts")
	}
	if err := r.confirmTarget(""); err != nil {
		return "", err
	}

	request := versions.Request{Number: r.to.version.Number}
	if r.to.file != nil {
		c := s.server()
		defer c.Close()
		request.Examples = r.to.file.Examples
		if request.ID, err = versions.Upload(s.ctx, c, r.to.file.Content); err != nil {
			return "", err
		}
	}

	undo, err := callServer[versions.Undo](s.run, versions.MethodRollback, request)
	return replace.Advice(s.args[0], undo), err
}
