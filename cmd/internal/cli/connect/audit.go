package connect

import (
	"context"
	"io"
	"strings"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
)

// auditing is the state of one execution of an audited command.
type auditing struct {
	command string // such as "model delete"

	mu       sync.Mutex
	subject  string // what the command changes; if empty, its arguments say that
	models   []string
	location coordination.Location // zero until the command has found its cluster
	trail    *coordination.Trail   // nil until the command has connected
	cli      *cli.Context
}

type auditingKey struct{}

// auditingOf returns nil for a command that is not audited.
func auditingOf(c *cli.Context) *auditing {
	a, _ := c.Context.Value(auditingKey{}).(*auditing)
	return a
}

// Audited returns an action that is recorded for the audit files of its cluster. That happens when it calls
// Cluster.With, or else when it has succeeded. A command line that is refused earlier leaves no record.
func Audited(name string, action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		a := &auditing{command: name, cli: c}
		c.Context = context.WithValue(c.Context, auditingKey{}, a)

		err := action(c)
		unrecorded := err == nil && a.trail == nil && a.clusterRuns()
		failed := err != nil && a.trail != nil && a.trail.Enabled()
		if unrecorded || failed {
			a.record(err)
		}
		return err
	}
}

// SetSubject says what a command changes, if its arguments do not. It must precede Cluster.With.
func SetSubject(c *cli.Context, subject string, models ...string) {
	if a := auditingOf(c); a != nil {
		a.subject = subject
		a.models = models
	}
}

// RecordChange records a command that has changed its cluster without Cluster.With, or whose change has
// overwritten its own record.
func RecordChange(c *cli.Context) {
	if a := auditingOf(c); a != nil {
		a.record(nil)
	}
}

// clusterRuns reports whether the command has found a cluster of which any slot answers. After a restore
// of a stopped cluster, connecting would only wait for its timeout.
func (a *auditing) clusterRuns() bool {
	if a.location.IsZero() {
		return false
	}
	slots, _ := ensemble.ParseSlots(a.location.Cluster) // FindCluster has parsed them
	return len(ensemble.Look(a.cli.Context, a.location.TLS, slots).Answers) > 0
}

// record records the command and any failure, over a connection of its own.
func (a *auditing) record(failure error) {
	if a.location.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(a.cli.Context), coordination.AuditLimit)
	defer cancel()

	err := coordination.Tool{Stderr: io.Discard}.With(ctx, a.location, func(c coord.Coordinator) error {
		a.begin(ctx, c)
		a.trail.End(ctx, c, failure)
		return nil
	})
	if err != nil && a.trail != nil && a.trail.Enabled() {
		command.Warn(a.cli, "audit files may lack the result of this command, because the coordination service does not answer")
	}
}

// begin records the command.
func (a *auditing) begin(ctx context.Context, c coord.Coordinator) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.trail == nil {
		a.trail = a.newTrail()
	}
	a.trail.Begin(ctx, c)
}

func (a *auditing) newTrail() *coordination.Trail {
	args, options := command.Parsed(a.cli)
	words := args
	for _, option := range options {
		if !strings.HasPrefix(option, "--token=") { // the only option with a secret
			words = append(words, option)
		}
	}

	t := coordination.NewTrail(a.command, words, a.location, a.cli.App.ErrWriter)
	switch {
	case a.subject != "":
		t.Event.Subject = a.subject
		t.Event.Model = strings.Join(a.models, ",")
	case strings.HasPrefix(a.command, "model "):
		t.Event.Subject = command.Optional(args, 0)
		t.Event.Model = t.Event.Subject
	default:
		t.Event.Subject = strings.Join(args, " ")
	}
	return t
}
