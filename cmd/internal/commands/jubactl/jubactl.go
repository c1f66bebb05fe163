// Package jubactl implements the tool of that name: it starts, stops and
// restarts the servers of clusters through the process agents of their
// machines, saves and loads their models, and shows the processes of a
// cluster.
//
// Results are written to standard output, where scripts read them, and log
// lines, which explain failures, to standard error.
package jubactl

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os/signal"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/logging"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/commands/jubactl/control"
	"github.com/jubatus/jubatus-go/coord"
)

// callTimeout limits calls that return at once.
const callTimeout = 10 * time.Second

// Exit codes. The original returns 0 in nearly all cases.
const (
	exitFailure  = 1
	exitNoServer = 255 // no agent to start or stop anything
)

// run is one execution of the tool.
type run struct {
	coordination.Tool
	*settings
	args     []string
	options  *option.Set
	location coordination.Location
	logger   *slog.Logger
}

// Run executes the command and returns its exit code. A signal ends it.
func Run(t coordination.Tool, args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	o := option.New(t.Called)
	s := declare(o)
	err := o.Parse(args)
	o.WarnOfIgnored(t.Stderr)
	if s.beyondOneCluster() && errors.As(err, new(*option.MissingError)) {
		err = nil
	}
	switch {
	case errors.Is(err, option.ErrHelp):
		return o.Explain(t.Stderr, err)
	case err != nil: // the usage text is too long to print after every error
		fmt.Fprintf(t.Stderr, "%v\n%s --help lists all options\n", err, t.Called)
		return exitFailure
	}
	r := &run{Tool: t, settings: s, args: args, options: o, logger: logging.New(t.Stderr).Logger()}
	if text := r.incomplete(); text != "" {
		return t.UsageError(o, text)
	}
	location, err := t.Locate(*r.zookeeper, *r.cluster, *r.tls)
	if err != nil {
		return t.UsageError(o, err.Error())
	}
	r.location = location
	command := commands[*r.command]
	switch err := r.execute(ctx, command); {
	case err == nil:
		return 0
	case errors.Is(err, control.ErrNoServer):
		return command.noAgent
	case errors.Is(err, control.ErrFailed):
		return exitFailure
	default:
		return t.Fail(err)
	}
}

// beyondOneCluster reports whether the command needs no program, name and type,
// because it applies to all clusters or to a server with an id.
func (s *settings) beyondOneCluster() bool {
	c, ok := commands[*s.command]
	return ok && (!c.cluster || *s.serverID != "")
}

// incomplete returns an error message if the command line is incomplete.
func (r *run) incomplete() string {
	c, ok := commands[*r.command]
	switch {
	case !ok:
		return "unknown cmd: " + *r.command
	case *r.serverID != "" && *r.command != "stop":
		return "server-id is for stop"
	case *r.serverID != "":
		if _, err := coord.ParseIdentity(*r.serverID); err != nil {
			return "server-id: " + err.Error()
		}
	case *r.format != formatText && !c.listing:
		return "only listings have a format: status, list and members"
	}
	if c.cluster && *r.serverID == "" && (!coord.ValidName(*r.typ) || !coord.ValidName(*r.name)) {
		return fmt.Sprintf("type and name can neither be empty nor hold a slash\ntype: %s name: %s", *r.typ, *r.name)
	}
	return ""
}
