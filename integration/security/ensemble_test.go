package security

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	ensemble "github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Requests from another machine cannot stop an ensemble of one slot, which has no
// other member that could repair it. Each of them did before members checked
// where requests come from.
func TestEnsembleUnderAttack(t *testing.T) {
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	s := harness.StartNetwork(t, 1)
	victim := s.Machines[0]
	slot := victim.IP + ":2379"
	victim.Start(t, "jubavisor", "--cluster", victim.IP)
	own := ensemble.Slot{Host: victim.IP, Port: 2379, PeerPort: 2380}
	harness.Until(t, func() string {
		if a := ensemble.Ask(t.Context(), nil, []string{slot})[slot]; a != nil && a.Member != nil && a.Member.Ensemble.Open {
			return ""
		}
		return "the ensemble is open"
	})
	before := members(t, slot)

	attacker, err := clientv3.New(clientv3.Config{Endpoints: []string{slot}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer attacker.Close()
	// The attacker's calls do not depend on each other, as if the first had succeeded.
	for _, attack := range []struct {
		name string
		run  func(ctx context.Context) error
	}{
		{"a member that does not exist", func(ctx context.Context) error {
			_, err := attacker.MemberAdd(ctx, []string{"http://" + harness.OutsideIP + ":2380"})
			return err
		}},
		{"removal of the only member", func(ctx context.Context) error {
			_, err := attacker.MemberRemove(ctx, uint64(before.Members[0].ID))
			return err
		}},
		{"a wrong address", func(ctx context.Context) error {
			_, err := attacker.MemberUpdate(ctx, uint64(before.Members[0].ID), []string{"http://" + harness.OutsideIP + ":2380"})
			return err
		}},
		{"a role", func(ctx context.Context) error { _, err := attacker.RoleAdd(ctx, "root"); return err }},
		{"a user", func(ctx context.Context) error { _, err := attacker.UserAdd(ctx, "root", "x"); return err }},
		{"the user's role", func(ctx context.Context) error {
			_, err := attacker.UserGrantRole(ctx, "root", "root")
			return err
		}},
		{"passwords for everyone", func(ctx context.Context) error { _, err := attacker.AuthEnable(ctx); return err }},
		{"an alarm", func(ctx context.Context) error {
			_, err := pb.NewMaintenanceClient(attacker.ActiveConnection()).Alarm(ctx,
				&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(before.Members[0].ID), Alarm: pb.AlarmType_NOSPACE})
			return err
		}},
		{"another version", func(ctx context.Context) error {
			_, err := attacker.Downgrade(ctx, clientv3.DowngradeEnable, "3.6.0")
			return err
		}},
		{"another list of members", func(ctx context.Context) error {
			_, err := attacker.Put(ctx, "/.jubatus/ensemble/wanted", harness.OutsideIP+":2379")
			return err
		}},
		{"no list of members", func(ctx context.Context) error {
			_, err := attacker.Delete(ctx, "/.jubatus/", clientv3.WithPrefix())
			return err
		}},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
		if err := attack.run(ctx); status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s: %v", attack.name, err)
		}
		cancel()
	}

	// Nor does our own request add a member for the attacker, or for others.
	for _, address := range []string{harness.OutsideIP + ":2379", slot} {
		resp, err := http.Post("http://"+slot+"/jubatus/slot", "application/json",
			strings.NewReader(`{"slot": "`+address+`", "ensemble": "`+before.ID.String()+`", "token": ""}`))
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusForbidden {
			t.Errorf("a request for a member at %s: %s", address, resp.Status)
		}
	}
	survey := ensemble.Look(t.Context(), nil, []ensemble.Slot{own})
	if err := survey.Change(t.Context(), []ensemble.Slot{{Host: harness.OutsideIP, Port: 2379, PeerPort: 2380}}, nil); err == nil || !strings.Contains(err.Error(), "run this on one of "+slot) {
		t.Errorf("another machine changes the members: %v", err)
	}

	// The service works as before.
	if after := members(t, slot); len(after.Members) != 1 || after.Members[0] != before.Members[0] || !after.Serves {
		t.Errorf("the members are %+v, want %+v", after, before)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if _, err := attacker.Put(ctx, "/test", ""); err != nil {
		t.Errorf("a client cannot write: %v", err)
	}
	victim.Run(t, "jubatus", "cluster", "check", "--cluster", victim.IP)
}

// members returns what a slot's member reports about its ensemble.
func members(t *testing.T, slot string) ensemble.Ensemble {
	t.Helper()
	a := ensemble.Ask(t.Context(), nil, []string{slot})[slot]
	if a == nil || a.Member == nil {
		t.Fatalf("%s has no member", slot)
	}
	return a.Member.Ensemble
}

// writeCredentials writes the certificates of a node to the machine's disk, and
// returns the options of a process that uses them.
func writeCredentials(t *testing.T, m *harness.Machine, a *cert.Authority) []string {
	t.Helper()
	request, key, err := cert.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	own, err := a.Issue(request, cert.Subject{Caller: cert.Caller{Name: m.IP, Role: cert.Node}, Addrs: []net.IP{net.ParseIP(m.IP)}}, cert.Lifetime)
	if err != nil {
		t.Fatal(err)
	}
	authority, _, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(m.Dir, "tls")
	if err := cert.Write(dir, authority, own, key); err != nil {
		t.Fatal(err)
	}
	return []string{"--tls", dir}
}

// An open ensemble gets certificates by a rolling restart, and is closed. Then a
// machine without a certificate can do nothing.
func TestClosingAnEnsemble(t *testing.T) {
	need.CI(t)
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	need.Tools(t, "etcdctl")
	a, err := cert.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	s := harness.StartNetwork(t, 3)
	var slots []string
	for _, m := range s.Machines {
		slots = append(slots, m.IP)
	}
	location := []string{"--cluster", strings.Join(slots, ",")}
	for _, m := range s.Machines {
		m.Start(t, "jubavisor", location...)
	}
	agents := func(m *harness.Machine, options ...string) func() string {
		return func() string {
			out, err := m.Command(t.Context(), "jubactl", slices.Concat([]string{"-c", "status", "-s", "jubastat", "-t", "stat", "-n", "x", "--format", "json"}, location, options)...).Output()
			var status harness.ClusterStatus
			if json.Unmarshal(out, &status) != nil || len(status.Visors) != len(s.Machines) {
				return fmt.Sprintf("%s sees three agents, not %s (%v)", m.IP, out, err)
			}
			return ""
		}
	}
	harness.Until(t, agents(s.Machines[0]))

	for _, m := range s.Machines {
		options := writeCredentials(t, m, a)
		stop(t, m.Started[0])
		m.Start(t, "jubavisor", slices.Concat(location, options)...) // which adds --insecure
		harness.Until(t, agents(m, options...))
	}
	first := s.Machines[0]
	options := []string{"--tls", filepath.Join(first.Dir, "tls")}
	t.Log(first.Run(t, "jubatus", slices.Concat([]string{"cluster", "close"}, location, options)...))
	harness.Until(t, agents(first, options...))
	t.Log(first.Run(t, "jubatus", slices.Concat([]string{"cluster", "check"}, location, options)...))

	list := []string{"--endpoints", "https://" + first.IP + ":2379", "member", "list"}
	certs := filepath.Join(first.Dir, "tls")
	t.Log(first.Run(t, "etcdctl", append([]string{
		"--cacert", filepath.Join(certs, cert.AuthorityFile), "--cert", filepath.Join(certs, cert.CertFile), "--key", filepath.Join(certs, cert.KeyFile),
	}, list...)...))

	// Neither another machine nor a member's own machine gets in without a certificate.
	stranger := s.Add(t)
	for _, m := range []*harness.Machine{stranger, first} {
		for _, args := range [][]string{
			{"--endpoints", first.IP + ":2379", "--command-timeout", "1s", "member", "list"},
			{"--cacert", filepath.Join(certs, cert.AuthorityFile), "--endpoints", "https://" + first.IP + ":2379", "--command-timeout", "1s", "member", "list"},
		} {
			if out, err := m.Command(t.Context(), "etcdctl", args...).CombinedOutput(); err == nil {
				t.Errorf("%s: etcdctl %s: %s", m.IP, args, out)
			}
		}
	}
	for _, port := range []string{"2379", "2380"} {
		if resp, err := http.Get("http://" + first.IP + ":" + port + "/version"); err == nil {
			resp.Body.Close()
			t.Errorf("port %s answers %s", port, resp.Status)
		}
	}
}

// stop stops a process cleanly.
func stop(t *testing.T, p *harness.Program) {
	t.Helper()
	if err := p.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	p.Exit(t)
}
