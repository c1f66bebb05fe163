package serve

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/internal/access"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// declareAccess declares the options for who may call what.
func (f *flags) declareAccess(o *option.Set) {
	f.plain = o.String("plain", 0, "roles of connections without TLS: network=none|read|write|admin|node,...", "")
	f.audit = o.String("audit", 0, "file to record calls of administrators and refused ones in", "")
}

// settleAccess determines who may call what. It is called after locate.
func (p *process) settleAccess() error {
	plain, err := access.ParseNetworks(*p.plain)
	if err != nil {
		return p.usageError(err.Error())
	}
	p.access = access.Settings{Certs: p.certs, Plain: plain}
	if p.certs != nil {
		*p.coordination.TLS = p.certs.Dir() // for a daemon, which has another working directory
		if !p.restricted() {                // an open process might be exposed by a firewall without rules for IPv6
			p.bind = daemon.All
		}
	}
	if *p.audit == "" {
		return nil
	}
	if *p.audit, err = filepath.Abs(*p.audit); err == nil {
		p.access.Audit, err = access.OpenAudit(*p.audit)
	}
	if err != nil {
		return p.fail("can't write to the audit file: "+err.Error(), 1)
	}
	return nil
}

// accessOptions returns the options for servers that this agent starts.
func (p *process) accessOptions() []string {
	var args []string
	if *p.plain != "" {
		args = append(args, "--plain", *p.plain)
	}
	if *p.audit != "" {
		args = append(args, "--audit", *p.audit)
	}
	return args
}

// logAccess logs what others can do if nothing prevents it.
func (p *process) logAccess() {
	if p.certs == nil && len(p.access.Plain) == 0 && !net.ParseIP(p.bind).IsLoopback() {
		p.logger.Info(fmt.Sprintf("all machines that reach port %d may call all methods for clients and administrators (see --tls and --plain)", *p.port))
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
