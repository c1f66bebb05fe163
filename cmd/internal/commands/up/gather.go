package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/addresses"
	"github.com/jubatus/jubatus-go/cmd/internal/programs"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

// This file is for machines that all start with the same options, such as containers: a list of
// machines, and a secret. A machine joins any listed one that is in a cluster. The first of the sorted
// list creates the cluster, but only after all others have answered that they are in none, so that it does
// not create a second one after it has lost its disk.

// secretVariable is the environment variable that replaces --secret_file.
const secretVariable = "JUBATUS_JOIN_SECRET"

// minSecret is the least length of a secret. A host that poses as a machine can test guesses offline.
const minSecret = 20

// readSecret returns the secret in a file or in the environment, or "".
func readSecret(file string) (string, error) {
	secret := os.Getenv(secretVariable)
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", fmt.Errorf("--secret_file: %w", err)
		}
		secret = string(text)
	}
	if secret = strings.TrimSpace(secret); len(secret) < minSecret && secret+file != "" {
		return "", fmt.Errorf("the secret must have at least %d random characters, as from: openssl rand -hex 16", minSecret)
	}
	return secret, nil
}

const (
	// unjoined is the error code of a machine that is in no cluster.
	unjoined = "not_joined"

	gatherPause = 500 * time.Millisecond
	askLimit    = 2 * time.Second
)

// gather joins the cluster of the listed machines, or creates it if mayFound is set.
func (r *run) gather(ctx context.Context, mayFound bool) error {
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
	defer cancel()
	stop, err := r.answerUnjoined(mayFound)
	if err != nil {
		return err
	}
	defer stop()
	for told := ""; ; {
		done, reason, err := r.gatherOnce(ctx, mayFound)
		if done || err != nil {
			return err
		}
		if reason != told {
			told = reason
			programs.NotifyStarted()
			fmt.Fprintln(r.stderr, "waiting: "+reason)
		}
		if !wait.Sleep(ctx, gatherPause) {
			return errors.New("stopped while waiting: " + reason)
		}
	}
}

// gatherOnce asks all other listed machines once. If this machine is not in a cluster afterwards, reason says what it waits for.
func (r *run) gatherOnce(ctx context.Context, mayFound bool) (done bool, reason string, err error) {
	hosts := r.listedHosts()
	r.findOwnHost(ctx)
	self, err := r.givenAddress()
	if err != nil {
		return false, "", err
	}
	var reasons []string
	for _, host := range hosts {
		if host == self {
			continue
		}
		addr := coord.Identity{Host: host, Port: r.machine.Port}.Addr()
		switch joined, err := isJoined(ctx, addr); {
		case err != nil:
			reasons = append(reasons, addr+" does not answer")
		case joined:
			if err = r.joinCluster(ctx, enroll.SharedInvitation(addr, r.secret)); err == nil || outcome.Has(err, outcome.WrongSecret) {
				return true, "", err
			}
			reasons = append(reasons, err.Error())
		}
	}
	switch {
	case len(reasons) > 0:
		return false, strings.Join(reasons, "; "), nil
	case mayFound && hosts[0] == self:
		if err := r.checkOnlyNode(ctx, self); err != nil {
			return false, "", err
		}
		return true, "", r.found()
	}
	return false, "no listed machine is in a cluster yet; " + hosts[0] + " creates it", nil
}

// listedHosts returns the sorted hosts of --cluster.
func (r *run) listedHosts() (hosts []string) {
	for _, s := range r.list {
		hosts = append(hosts, strings.ToLower(s.Host))
	}
	slices.Sort(hosts)
	return hosts
}

// findOwnHost takes the machine's address from the list, unless an option gives it.
func (r *run) findOwnHost(ctx context.Context) {
	if r.address != "" || r.advertise != "" {
		return
	}
	hosts := r.listedHosts()
	if i := slices.IndexFunc(hosts, func(host string) bool { return isOwn(ctx, host) }); i >= 0 {
		r.address = hosts[i]
	}
}

// checkOnlyNode returns an error if the list names another node at this machine's address. A list does not
// have the port of that node's agent, so it cannot be asked whether it has created the cluster.
func (r *run) checkOnlyNode(ctx context.Context, self string) error {
	for _, s := range r.list {
		if !strings.EqualFold(s.Host, self) || s.Port == r.machine.CoordPort {
			continue
		}
		// A host without a port stands for this machine, unless a node with the default ports runs here.
		if !strings.Contains(r.listText(), s.Addr()) {
			if joined, _ := isJoined(ctx, coord.Identity{Host: self, Port: enroll.DefaultPort}.Addr()); !joined {
				continue
			}
		}
		return fmt.Errorf("--cluster names %s, which is another node at this address: "+
			"nodes that join with a secret each need their own --address. Otherwise, use --join", s)
	}
	return nil
}

// isOwn reports whether a host is this machine.
func isOwn(ctx context.Context, host string) bool {
	own, _ := addresses.Read() // if the addresses cannot be read, no host counts as local
	return slices.ContainsFunc(resolve(ctx, host), func(ip netip.Addr) bool { return own.Has(ip.String()) })
}

func resolve(ctx context.Context, host string) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an unknown host has no addresses
	return ips
}

// isJoined reports whether the machine with an agent's address is in a cluster, or has been.
func isJoined(ctx context.Context, addr string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/readyz", nil)
	if err != nil {
		return false, err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, 1024))
	return !strings.Contains(string(text), unjoined), err
}

// answerUnjoined answers the health routes on the agent's port until stop is called. fresh is set if the
// machine has never been in a cluster.
func (r *run) answerUnjoined(fresh bool) (stop func(), err error) {
	bind := daemon.All
	if net.ParseIP(r.address).IsLoopback() {
		bind = r.address
	}
	l, err := daemon.Listen(bind, r.machine.Port)
	if err != nil {
		return nil, err
	}
	code := "not_ready"
	if fresh {
		code = unjoined
	}
	s := &http.Server{ReadTimeout: askLimit, WriteTimeout: askLimit, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/healthz" {
			fmt.Fprintln(w, `{"status":"ok"}`)
			return
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprintf(w, `{"error":{"code":%q,"message":"this machine waits for the others of its list"}}`+"\n", code)
	})}
	var serving sync.WaitGroup
	serving.Go(func() { s.Serve(l) }) //nolint:errcheck // it returns after Close
	return func() {
		s.Close()
		serving.Wait()
	}, nil
}

// useList adds the listed machines to those at which a machine looks for its cluster. A machine with a host name
// needs them only while it moves to that name.
func (r *run) useList(ctx context.Context) error {
	m := r.machine
	own, _ := netip.ParseAddr(m.Address) // the zero Addr if m.Address is a host name
	named := !own.IsValid()
	recorded := folderOf(m).record().Address
	moves := r.lastFolder != folderOf(m) || recorded != "" && recorded != m.Slot()
	if len(m.Members) == 0 || named && !moves {
		return nil
	}

	var slots []string
	for _, s := range r.list {
		if named {
			slots = append(slots, s.String())
			continue
		}
		ips := resolve(ctx, s.Host)
		if i := slices.IndexFunc(ips, func(ip netip.Addr) bool { return ip.Unmap().Is4() == own.Is4() }); i >= 0 {
			slots = append(slots, ensemble.Slot{Host: ips[i].Unmap().String(), Port: s.Port, PeerPort: s.PeerPort}.String())
		}
	}
	for _, s := range m.Members {
		if !slices.Contains(slots, s) {
			slots = append(slots, s)
		}
	}
	return m.SetMembers(slots)
}
