package coordination

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/user"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/audit"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// AuditLimit is how long recording a command may take.
const AuditLimit = 5 * time.Second

// Trail records one execution of a command for the audit files of its cluster. Its errors are only
// warnings, because the command may be what repairs the cluster.
type Trail struct {
	Event access.Event // the caller may add to it until Begin is called

	warnings io.Writer
	enabled  bool // whether the cluster is known to keep audit files
}

// NewTrail returns the trail of a command that this process's user runs. words are its arguments and options.
func NewTrail(command string, words []string, l Location, warnings io.Writer) *Trail {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shell.Quote(word)
	}

	e := access.Event{Method: command, Arguments: strings.Join(quoted, " "), Role: cert.Node, Allowed: true}
	e.Host, _ = os.Hostname() // errors are ignored, because the certificate also names the machine
	if l.TLS != nil {
		e.Name = l.TLS.Certificate().Subject.CommonName
	}
	e.User = cmp.Or(os.Getenv("SUDO_USER"), userName())
	return &Trail{Event: audit.Stamp(e), warnings: warnings}
}

// userName returns the name of this process's user, or its number if it has none, as in containers.
func userName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}

// Begin records the command. It precedes the change, which agents complete even if the command is killed.
// Further calls add nothing to the audit files.
func (t *Trail) Begin(ctx context.Context, c coord.Coordinator) { t.append(ctx, c, t.Event) }

// Enabled reports whether Begin has found that the cluster keeps audit files.
func (t *Trail) Enabled() bool { return t.enabled }

// End records the failure of a command that has begun. It does nothing if failure is nil.
func (t *Trail) End(ctx context.Context, c coord.Coordinator, failure error) {
	if failure == nil || !t.enabled {
		return
	}
	e := audit.Stamp(t.Event)
	e.Error = cmp.Or(failure.Error(), "failed")
	t.append(context.WithoutCancel(ctx), c, e)
}

// Around returns a function that makes a change between Begin and End.
func (t *Trail) Around(ctx context.Context, change func(coord.Coordinator) error) func(coord.Coordinator) error {
	return func(c coord.Coordinator) error {
		t.Begin(ctx, c)
		err := change(c)
		t.End(ctx, c, err)
		return err
	}
}

func (t *Trail) append(ctx context.Context, c coord.Coordinator, e access.Event) {
	ctx, cancel := context.WithTimeout(ctx, AuditLimit)
	defer cancel()

	var err error
	if !t.enabled {
		t.enabled, err = audit.Enabled(ctx, c)
	}
	if t.enabled {
		err = audit.Append(ctx, c, e)
	}
	if err != nil {
		fmt.Fprintf(t.warnings, "warning: audit files may lack this command: %v\n", err)
	}
}
