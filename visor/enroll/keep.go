package enroll

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// firstRetry and lastRetry limit the pause after a failure.
	firstRetry = time.Second
	lastRetry  = 5 * time.Minute

	// maxWait is how long a renewal may take.
	maxWait = time.Minute

	// validityPeriod is how often a machine checks its certificate. Setting the clock can invalidate it at any moment.
	validityPeriod = 10 * time.Second
)

// Run keeps the folder current until ctx is done.
func (s *Service) Run(ctx context.Context, c coord.Coordinator) {
	presence := coord.NewPresence(c, s.Log)
	var all sync.WaitGroup
	follow := func(what, path string, do func(context.Context, coord.Coordinator) error) {
		all.Go(func() { s.follow(ctx, what, c.Watch(ctx, path), func() error { return do(ctx, c) }) })
	}
	var tokens sync.Mutex
	keepTokens := func(ctx context.Context, c coord.Coordinator) error {
		tokens.Lock()
		defer tokens.Unlock()
		return s.keepTokens(ctx, c)
	}
	follow("revoked certificates", revokedPath, s.keepRevoked)
	follow("tokens", tokensPath, keepTokens)
	follow("removed tokens", removedPath, keepTokens)
	follow("the members", s.Keys[0], func(ctx context.Context, c coord.Coordinator) error { return s.followMembers(ctx, c, presence) })
	follow("the list of certificates", certificatesPath, s.keepIssued)
	all.Go(func() { s.renewInTime(ctx, c) })
	all.Wait()
	ended, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	presence.Close(ended)
}

// follow calls do after each change, and again after a pause if it fails.
func (s *Service) follow(ctx context.Context, what string, changes <-chan struct{}, do func() error) {
	retries := wait.Backoff{First: firstRetry, Last: lastRetry}
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
		case <-again:
		}
		again = nil
		err := do()
		switch {
		case err == nil:
			retries.Reset()
		case ctx.Err() == nil:
			s.Log.Warn("cannot update "+what+" yet", "error", err)
			again = time.After(jitter(retries.Next()))
		}
	}
}

// jitter returns between half of d and d, so that machines do not act at once.
func jitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// recordOwn adds this machine's certificate to the tree if it is missing, as it is for a cluster's first machine.
func (s *Service) recordOwn(ctx context.Context, c coord.Coordinator) error {
	leaf := s.Certs.Certificate()
	_, err := c.Get(ctx, certificatesPath+"/"+leaf.Subject.CommonName)
	if !errors.Is(err, coord.ErrNoNode) {
		return err
	}
	return record(ctx, c, subject(leaf.Subject.CommonName, cert.Node, s.Self.Host), time.Until(leaf.NotAfter))
}

// members are the addresses of the ensemble's members, host:port[/peerport].
type members []string

func (s *Service) members(ctx context.Context, c coord.Coordinator) (members, error) {
	var all members
	for _, key := range s.Keys {
		node, err := c.Get(ctx, key)
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			return nil, err
		}
		all = append(all, strings.FieldsFunc(string(node.Data), func(r rune) bool { return r == ',' })...)
	}
	if len(all) == 0 {
		return nil, errors.New("the ensemble has no list of members")
	}
	return all, nil
}

// host reports whether a member has this host.
func (m members) host(host string) bool {
	return slices.ContainsFunc(m, func(member string) bool {
		addr, _, _ := strings.Cut(member, "/")
		other, _, err := net.SplitHostPort(addr)
		return err == nil && other == host
	})
}

func (s *Service) followMembers(ctx context.Context, c coord.Coordinator, presence *coord.Presence) error {
	members, err := s.members(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(s.Members(members), s.keepKey(ctx, c, members, presence))
}

// keepKey gets the authority's key if this machine hosts a member, and deletes it if it
// does not any more.
func (s *Service) keepKey(ctx context.Context, c coord.Coordinator, members members, presence *coord.Presence) error {
	path := filepath.Join(s.Certs.Dir(), cert.AuthorityKeyFile)
	own := cert.AuthoritiesPath + "/" + s.Self.String()
	_, err := os.Stat(path)
	has := err == nil
	switch {
	case slices.Contains(members, s.Slot):
		if !has {
			if err := s.getKey(ctx, c, path); err != nil {
				return err
			}
		}
		presence.Keep(own, nil)
	case has:
		agents, err := coord.FetchNodes(ctx, c, cert.AuthoritiesPath)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(agents, func(id coord.Identity) bool { return id != s.Self && members.host(id.Host) && s.issues(ctx, id) }) {
			presence.Keep(own, nil)
			return errors.New("no member has it yet, so this machine keeps it")
		}
		if err := presence.Remove(ctx, own); err != nil {
			return err
		}
		if err := os.Remove(path); err != nil {
			return err
		}
		s.Log.Info("deleted the authority's key, because this machine hosts no member of the ensemble any more")
	}
	return nil
}

// issues reports whether another agent proves that it has the authority's key. Its registration is not proof: after all
// machines get new addresses, the registrations of their previous sessions remain for a while.
func (s *Service) issues(ctx context.Context, id coord.Identity) bool {
	params, err := s.renewal()
	if err == nil {
		client := connect(s.Certs, s.source(), id.Addr())
		defer client.Close()
		_, err = client.Call(ctx, MethodIssue, params)
	}
	return err == nil
}

// renewal returns the params of the call for a new certificate of this machine.
func (s *Service) renewal() ([]byte, error) {
	request, err := requestAgain(s.Certs.Dir())
	if err != nil {
		return nil, err
	}
	return rpc.AppendArgs(nil, request, cert.Node, "", strings.Join(s.addresses(), ","), 0)
}

// getKey gets the authority's key from another machine.
func (s *Service) getKey(ctx context.Context, c coord.Coordinator, path string) error {
	result, err := callAuthority(ctx, c, s.Certs, s.source(), MethodKey, []byte{0x90})
	if err != nil {
		return err
	}
	r := mpack.NewReader(result)
	key, err := r.Raw()
	if err != nil {
		return err
	}
	own, err := os.ReadFile(filepath.Join(s.Certs.Dir(), cert.AuthorityFile))
	if err != nil {
		return err
	}
	if _, err := cert.ParseAuthority(own, key); err != nil {
		return err
	}
	return files.Replace(path, key)
}

// renewInTime renews the machine's certificate when a third of its time is left, when it is
// not valid yet, or when the machine has another address.
func (s *Service) renewInTime(ctx context.Context, c coord.Coordinator) {
	retries := wait.Backoff{First: min(firstRetry, s.Lifetime/20), Last: lastRetry}
	early := rand.N(s.Lifetime / 12)
	var listed *x509.Certificate
	for pause := time.Duration(0); wait.Sleep(ctx, pause); {
		leaf := s.Certs.Certificate()
		lacks := func(host string) bool { return leaf.VerifyHostname(host) != nil }
		pause = time.Until(leaf.NotAfter) - s.Lifetime/3 - early
		if pause > 0 && cert.CheckTime(leaf, time.Now()) == nil && !slices.ContainsFunc(s.addresses(), lacks) {
			if !leaf.Equal(listed) && s.updateOwn(ctx, c, leaf) == nil { // on failure, the next pass retries
				listed = leaf
			}
			pause = min(pause, validityPeriod)
			continue
		}
		if err := s.renew(ctx, c); err != nil {
			if ctx.Err() == nil {
				s.Log.Warn("cannot renew this machine's certificate yet", "expires", s.Certs.Certificate().NotAfter, "error", err)
			}
			pause = jitter(retries.Next())
			continue
		}
		retries.Reset()
		pause = 2 * time.Second // until the folder is read again
	}
}

// renew replaces the machine's certificate. The key stays, so that there is no moment
// at which the files do not fit together.
func (s *Service) renew(ctx context.Context, c coord.Coordinator) error {
	if invalid := cert.CheckTime(s.Certs.Certificate(), time.Now()); invalid != nil { // other machines would refuse a request
		if _, err := os.Stat(filepath.Join(s.Certs.Dir(), cert.AuthorityKeyFile)); err != nil {
			return fmt.Errorf("it %w. If the clocks are right, run here what \"jubatus cert token\" prints on another machine", invalid)
		}
		s.Log.Warn("replacing this machine's certificate, which " + invalid.Error())
		return Reissue(s.Certs.Dir(), strings.Join(s.addresses(), ","), s.Lifetime)
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait) // the certificate may expire meanwhile
	defer cancel()
	params, err := s.renewal()
	if err != nil {
		return err
	}
	result, err := callAuthority(ctx, c, s.Certs, s.source(), MethodIssue, params)
	if err != nil {
		return err
	}
	r := mpack.NewReader(result)
	certificate, err := r.Raw()
	if err != nil {
		return err
	}
	if err := install(s.Certs.Dir(), certificate); err != nil {
		return err
	}
	s.Log.Info("renewed this machine's certificate")
	return nil
}

// install replaces the certificate in a folder, unless the new one is not valid.
func install(dir string, certificate []byte) error {
	authority, err := os.ReadFile(filepath.Join(dir, cert.AuthorityFile))
	if err == nil {
		err = cert.Verify(authority, certificate)
	}
	if err != nil {
		return err
	}
	return cert.Write(dir, nil, certificate, nil)
}

// requestAgain returns a request for another certificate with the key in a folder.
func requestAgain(dir string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(dir, cert.KeyFile))
	if err != nil {
		return nil, err
	}
	key, err := cert.ParseKey(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cert.KeyFile, err)
	}
	return cert.RequestFor(key)
}
