package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const (
	// expirySoon is the remaining lifetime below which a certificate is a problem. Agents renew certificates earlier than that.
	expirySoon = 7 * 24 * time.Hour
	// handshakeLimit is the timeout for reading a certificate.
	handshakeLimit = 2 * time.Second
)

// certificates returns the problems with the certificates of this machine, of agents on machines without a member,
// and of slots that do not answer. The survey already covers the slots that answer.
func (r *run) certificates(s *ensemble.Survey) []ensemble.Problem {
	if r.cluster.TLS == nil {
		return nil
	}
	if own := r.cluster.TLS.Certificate(); cert.CheckTime(own, time.Now()) != nil {
		return []ensemble.Problem{expiry("this machine", own, time.Now())} // no other machine accepts this certificate
	}
	var addrs []string
	for _, a := range r.agentsBeside(s) {
		addrs = append(addrs, a.Addr())
	}
	for _, slot := range s.Asked {
		if addr, _, _ := strings.Cut(slot, "/"); s.Answers[slot] == nil {
			addrs = append(addrs, addr)
		}
	}
	problems := make([]ensemble.Problem, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			if c := presented(r.ctx, r.cluster.TLS, addr); c != nil {
				problems[i] = expiry(addr, c, time.Now())
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(problems, func(p ensemble.Problem) bool { return p == ensemble.Problem{} })
}

// agentsBeside returns the agents on machines without a member.
func (r *run) agentsBeside(s *ensemble.Survey) (agents []coord.Identity) {
	if s.Ensemble == nil {
		return nil
	}
	members, err := ensemble.ParseSlots(strings.Join(s.Ensemble.Wanted, ","))
	if err != nil {
		return nil
	}
	err = r.withCoordinator(func(c coord.Coordinator) (err error) {
		agents, err = coord.FetchNodes(r.ctx, c, coord.Supervisors)
		return err
	})
	if err != nil {
		return nil // the survey shows why
	}
	return slices.DeleteFunc(agents, func(a coord.Identity) bool {
		return slices.ContainsFunc(members, func(s ensemble.Slot) bool { return s.Host == a.Host })
	})
}

// presented returns the certificate of the process at an address, also if it has
// expired, or nil if there is none.
func presented(ctx context.Context, certs *cert.Folder, addr string) *x509.Certificate {
	ctx, cancel := context.WithTimeout(ctx, handshakeLimit)
	defer cancel()
	d := tls.Dialer{NetDialer: &net.Dialer{}, Config: certs.Client()}
	c, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		if refused := (*tls.CertificateVerificationError)(nil); errors.As(err, &refused) && len(refused.UnverifiedCertificates) > 0 {
			return refused.UnverifiedCertificates[0]
		}
		return nil
	}
	defer c.Close()
	return c.(*tls.Conn).ConnectionState().PeerCertificates[0]
}

// expiry returns the problem of a certificate that is not valid or expires soon, or the zero Problem.
func expiry(where string, c *x509.Certificate, now time.Time) ensemble.Problem {
	left := c.NotAfter.Sub(now)
	switch {
	case now.Before(c.NotBefore):
		return ensemble.Problem{
			What: fmt.Sprintf("the certificate of %s %v", where, cert.CheckTime(c, now)),
			Do:   "synchronize the clocks of all machines. \"jubatus up\" then replaces the certificate if its machine hosts a member",
		}
	case left <= 0:
		return ensemble.Problem{
			What: fmt.Sprintf("the certificate of %s has expired: no other machine accepts its connections", where),
			Do: "check the clocks. On a machine that hosts a member, \"jubatus up\" renews it within a minute. Otherwise, run there what " +
				"\"jubatus cert token\" prints on another machine, or replace the certificate if it is your own",
		}
	case left < expirySoon:
		return ensemble.Problem{
			What: fmt.Sprintf("the certificate of %s expires on %s", where, c.NotAfter.Local().Format("2006-01-02 15:04")),
			Do:   "see in the log of \"jubatus up\" there why it was not renewed. If it is your own, replace the files that --tls names",
		}
	}
	return ensemble.Problem{}
}
