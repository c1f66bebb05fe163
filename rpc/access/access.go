// Package access decides what callers may do.
//
// A process with certificates is closed: a caller has the role in its certificate, or of
// its token, and connections without TLS are only accepted from its own account. A process
// without certificates is open: all callers are administrators. Methods that nodes call
// on each other are only for the addresses of the cluster's processes.
package access

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Settings are the user's access options. The zero value configures an open process (one without certificates).
type Settings struct {
	Certs *cert.Folder // nil: an open process
	Plain []Network    // roles of connections without TLS
	Audit *Audit       // nil disables auditing

	// VerifyAccount returns an error unless the account behind a connection on loopback is trusted. If it is nil, all
	// accounts are, and so are the clients of reverse proxies, as in Jubatus 1.1.
	VerifyAccount func(net.Conn) error
}

// Policy makes the access decisions for one server.
type Policy struct {
	Settings
	// Role returns the role that a method requires.
	Role func(method string) role.Role
	// Query reports whether the role query may call a method that otherwise requires Read. If it is nil, it may call none.
	Query func(method string) bool
	// Redactor returns the Redactor for a call by the role query, or nil if its result needs none. It must be set if Query is.
	Redactor func(method string, params []byte) Redactor
	// Model returns the model that a call concerns, or the zero value if it may concern several. A token that is
	// limited to certain models permits only calls for those; if Model is nil, it permits no calls.
	Model func(method string, params []byte) activity.Cluster
	// Members returns the addresses of the processes in the cluster of an open process,
	// without ports. It must read them from the coordination service if again is set,
	// and otherwise return soon. It is nil for a standalone server.
	Members func(ctx context.Context, again bool) ([]string, error)
	// Log gets refusals, at most one per minute and address.
	Log *slog.Logger

	logged, looked Recent
	proxiesLogged  Recent
	proxy          atomic.Pointer[sighting] // nil until NoteTrustedProxy is called
}

// Redactor returns a copy of an encoded result without the values of learned rows.
type Redactor func(result []byte) ([]byte, error)

const (
	logPeriod  = time.Minute
	lookPeriod = 5 * time.Second // minimum time between coordination lookups for one address
	lookLimit  = 2 * time.Second
)

// Addr returns the address of a peer without its port. It is invalid if there is none.
func Addr(a net.Addr) netip.Addr {
	if t, ok := a.(*net.TCPAddr); ok {
		return t.AddrPort().Addr().Unmap()
	}
	if a == nil {
		return netip.Addr{}
	}
	from, _ := netip.ParseAddrPort(a.String())
	return from.Addr().Unmap()
}

// Member reports whether an open process belongs to a cluster in which a process has the
// address.
func (p *Policy) Member(ctx context.Context, addr netip.Addr) bool {
	if p.Certs != nil || p.Members == nil || !addr.IsValid() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	text := addr.String()
	hosts, err := p.Members(ctx, false)
	if err == nil && slices.Contains(hosts, text) {
		return true
	}
	// The peer may have registered a moment ago, so read the members again.
	if !p.looked.First(addr, lookPeriod) {
		return false
	}
	hosts, err = p.Members(ctx, true)
	return err == nil && slices.Contains(hosts, text)
}

// Includes reports whether a caller's token is valid for the model of a call.
func (p *Policy) Includes(c cert.Caller, method string, params []byte) bool {
	var model activity.Cluster
	if p.Model != nil {
		model = p.Model(method, params)
	}
	return c.Models.Has(model.Type, model.Name)
}

// Denied is the error of a refused call.
type Denied struct {
	What       string    // a method, or a page
	Need, Have role.Role // Need is None if the caller was refused before its method was known
	Hint       string
	Only       token.Models // if not empty, the reason is that the token is only for these models
	Anonymous  bool         // a token could help, and the caller has presented neither that nor a certificate
}

// Prefix is the beginning of the text of a Denied error.
const Prefix = outcome.DeniedText

func (d *Denied) Error() string {
	if d.Only != "" {
		return fmt.Sprintf("%s%s: the token is valid only for the methods of %s", Prefix, d.What, d.Only)
	}
	have := d.Have.String()
	if d.Have == role.None {
		have = "no role"
	}
	text := fmt.Sprintf("%s%s needs the role %s; this connection has %s", Prefix, d.What, d.Need, have)
	if d.Need == role.None {
		text = fmt.Sprintf("%s%s: this connection has %s", Prefix, d.What, have)
	}
	if d.Hint != "" {
		text += ": " + d.Hint
	}
	return text
}

// Deny returns the error for a refused call, and records it. If the caller's token is limited to certain models, calls
// outside those models need the role node.
func (p *Policy) Deny(what string, need role.Role, from net.Addr, c cert.Caller, link Link) error {
	d := &Denied{What: what, Need: need, Have: role.Parse(c.Role)}
	addr := Addr(from)
	d.Anonymous = p.Certs != nil && c.Name == "" && link.CarriesTokens(d.Have)
	switch {
	case c.Models != "" && need == role.Node:
		d.Only = c.Models
	case d.Have == role.None && link.Stranger != nil && p.Certs == nil:
		d.Hint = fmt.Sprintf("%v. Start the server with --plain %s=ROLE to give every account a role, or with --tls to accept tokens", link.Stranger, ruleAddress(addr))
	case d.Have == role.None && link.Stranger != nil:
		d.Hint = fmt.Sprintf("%v. Send a token, or start the server with --plain %s=ROLE to give every account a role", link.Stranger, ruleAddress(addr))
	case p.Certs == nil && need == role.Node:
		d.Hint = fmt.Sprintf("%s is not the address of a registered process (option --plain %s=node accepts it)", addr, addr)
	case p.Certs == nil, d.Have != role.None:
	case !link.Encrypted && strings.HasPrefix(what, "/"): // a role for the address of a reverse proxy would pass to all its clients
		d.Hint = fmt.Sprintf("it is not encrypted; use TLS. A reverse proxy that ends TLS can pass on tokens "+
			"if it sends X-Forwarded-For, and this process has --plain %s=none", addr)
	case !link.Encrypted:
		d.Hint = "it is not encrypted; use TLS, or option --plain for a trusted network"
	default:
		d.Hint = "it has neither a certificate nor a token"
	}
	p.Refused(from, c, what, d)
	return d
}

// Refused records that a connection or a call was refused.
func (p *Policy) Refused(from net.Addr, c cert.Caller, what string, err error) {
	p.Record(from, c, what, false, err)
	if p.Log != nil && p.logged.First(Addr(from), logPeriod) {
		text := err.Error()
		if !strings.HasPrefix(text, Prefix) {
			text = Prefix + what + ": " + text
		}
		p.Log.Warn(activity.Visible(text, maxText), "peer", Text(from), "name", activity.Visible(c.Name, maxText))
	}
}

// Record writes to the audit file, if there is one.
func (p *Policy) Record(from net.Addr, c cert.Caller, what string, allowed bool, err error) {
	if p.Audit != nil {
		p.logFailure(p.Audit.write(from, c, what, allowed, err))
	}
}

// RecordEvent is like Record for an event with further fields.
func (p *Policy) RecordEvent(e Event) {
	if p.Audit != nil {
		p.logFailure(p.Audit.Append(e))
	}
}

// logFailure logs an error of the audit file, at most once a minute.
func (p *Policy) logFailure(failed error) {
	if failed != nil && p.Log != nil && p.logged.First(netip.Addr{}, logPeriod) {
		p.Log.Error("cannot write the audit file: " + failed.Error())
	}
}

// Text formats an address, which may be nil.
func Text(a net.Addr) string {
	if a == nil {
		return ""
	}
	return a.String()
}
