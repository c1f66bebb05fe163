package programs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/audit"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/account"
	"github.com/jubatus/jubatus-go/visor"
)

// declareAccess declares the options for who may call what.
func (s *Settings) declareAccess(o *option.Set) {
	o.StringVar(&s.Plain, "plain", 0, "roles of connections without TLS: network=none|read|write|admin|node,...", "")
	o.StringVar(&s.Audit, "audit", 0, "file to record calls of administrators and refused ones in", "")
}

// settleAccess determines who may call what. It is called after locate.
func (p *process) settleAccess() error {
	plain, err := access.ParseNetworks(p.Plain)
	if err != nil {
		return p.usageError(err.Error())
	}
	p.access = access.Settings{Certs: p.certs, Plain: plain}
	if p.certs != nil || p.private {
		p.access.VerifyAccount = account.Verify
	}
	if p.certs != nil {
		p.Coordination.TLS = p.certs.Dir() // an absolute path, because a daemon has another working directory
		if !p.restricted() {               // an open process might be exposed by a firewall without rules for IPv6
			p.bind = daemon.All
		}
	}
	return nil
}

// openAudit opens the audit file, if there is one. It is called after settleAccess.
func (p *process) openAudit() (err error) {
	if p.Audit == "" {
		return nil
	}
	if p.Audit, err = filepath.Abs(p.Audit); err == nil {
		p.access.Audit, err = access.OpenAudit(p.Audit)
	}
	if err != nil {
		return p.fail("can't write to the audit file: "+err.Error(), 1)
	}
	return nil
}

// auditCommands makes the agent copy the commands that change its cluster to the audit file.
func (r *agent) auditCommands(o *visor.Options) {
	follower := audit.Follower{File: r.access.Audit, State: filepath.Join(r.stateDir, fmt.Sprint("audited-", r.Port)), Log: r.logger}
	connected := o.Connected

	o.Connected = func(ctx context.Context, c coord.Coordinator) {
		// Auditing is enabled before the machine is reported ready, so that the first command is recorded.
		_ = audit.Enable(ctx, c) // the follower tries again, and logs the error

		var following sync.WaitGroup
		defer following.Wait()
		following.Go(func() { follower.Run(ctx, c) })
		if connected != nil {
			connected(ctx, c)
		}
	}
}

// accessOptions returns the options for servers that this agent starts.
func (p *process) accessOptions() []string {
	var args []string
	if p.Plain != "" {
		args = append(args, "--plain", p.Plain)
	}
	if p.Audit != "" {
		args = append(args, "--audit", p.Audit)
	}
	if p.Profiles {
		args = append(args, "--pprof")
	}
	return args
}

// logAccess logs what others can do if nothing prevents it.
func (p *process) logAccess() {
	if p.certs == nil && len(p.access.Plain) == 0 && !net.ParseIP(p.bind).IsLoopback() {
		p.logger.Info(fmt.Sprintf("all machines that reach port %d may call all methods for clients and administrators (see --tls and --plain)", p.Port))
	}
}

// reopen opens the files for logs again.
func (p *process) reopen() error {
	var failed error
	if p.access.Audit != nil {
		failed = p.access.Audit.Reopen()
	}
	return errors.Join(reload(p.log, p.logger, p.reopening()), failed)
}
