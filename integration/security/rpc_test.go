package security

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// refusals makes calls, each of which must be refused.
func refusals(t *testing.T, addr string, o rpc.ClientOptions, calls map[string][]any) {
	t.Helper()
	o.Timeout, o.ConnectTimeout = harness.Timeout, harness.Timeout
	for method, args := range calls {
		c := rpc.NewClient(addr, o)
		_, err := c.CallArgs(t.Context(), method, args...)
		c.Close()
		var refused *rpc.RemoteError
		if !errors.As(err, &refused) || !strings.HasPrefix(err.Error(), "access denied: "+method+" needs the role ") {
			t.Errorf("%s of %s: %v", method, addr, err)
		}
	}
}

// In a cluster without certificates, another machine can do what clients do, but cannot
// change the model as if it were a server. With that, it could set any weight, or make a
// server inactive again and again.
func TestForeignMix(t *testing.T) {
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartTrio(t)
	diff := mpack.AppendRaw(nil, "not a diff")
	for i, m := range x.Machines {
		refusals(t, m.IP+":9199", rpc.ClientOptions{}, map[string][]any{
			"get_diff": {0}, "put_diff": {rpc.Encoded(diff)}, "get_model": {0},
			"put_part": {1, "put_diff", 10, 0, "not a diff"}, "get_part": {1, 100},
		})
		if out := x.Server(i).Out.String(); strings.Contains(out, "put_diff with 10 bytes") || !strings.Contains(out, "(option --plain "+harness.OutsideIP+"=node accepts it)") {
			t.Errorf("%s has logged:\n%s", m.IP, out)
		}
	}
	x.Works(t, []int{0, 1, 2})
	x.Mixes(t, 3, []int{0, 1, 2})
	x.Agree(t)
}

// In a cluster with certificates, a machine without one can do nothing.
func TestClosedCluster(t *testing.T) {
	if os.Getenv(harness.NetworkVariable) == "" { // the process in the namespace changes its environment
		t.Parallel()
	}
	if !harness.OwnNetwork(t) {
		return
	}
	a := certtest.New(t)
	t.Setenv("JUBATUS_TLS", a.Node(t, "node").Dir())
	x := harness.StartTrio(t)
	admin, err := cert.OpenClient(a.Issue(t, "operator", "admin"))
	if err != nil {
		t.Fatal(err)
	}
	datum := []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}
	train := []any{"tutorial", []any{[]any{"label", datum}}}

	anonymous := func() *tls.Config {
		config := admin.Client()
		config.GetClientCertificate = nil
		return config
	}
	for _, m := range x.Machines {
		for _, port := range []string{":9199", ":9190"} {
			for _, o := range []rpc.ClientOptions{{}, {TLS: anonymous}} {
				refusals(t, m.IP+port, o, map[string][]any{
					"classify": {"tutorial", []any{datum}}, "train": train, "clear": {"tutorial"}, "get_status": {"tutorial"},
				})
			}
			resp, err := http.Get("http://" + m.IP + port + "/v1/tutorial/get_status")
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			if resp.StatusCode != http.StatusForbidden {
				t.Errorf("HTTP without TLS: %s", resp.Status)
			}
		}
	}

	// Others work: clients, proxies, and MIX between the servers.
	c := rpc.NewClient(x.Machines[0].IP+":9190", rpc.ClientOptions{TLS: admin.Client, Timeout: harness.Timeout})
	defer c.Close()
	poll.Until(t, "a MIX of all servers", func() bool {
		if _, err := c.CallArgs(t.Context(), "train", train...); err != nil {
			t.Log(err)
		}
		for i := range x.Machines {
			if strings.Contains(x.Server(i).Out.String(), "mixed with 3 servers") {
				return true
			}
		}
		return false
	})
}

// An agent starts servers with its certificates and restrictions, and a controller with
// certificates manages them.
func TestClosedAgent(t *testing.T) {
	t.Parallel()
	a := certtest.New(t)
	certs := []string{"--tls", a.Issue(t, "node", cert.Node), "--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))}
	agent := &harness.Server{Addr: harness.AgentAddr(t), ModelDir: t.TempDir()}
	_, port, _ := strings.Cut(agent.Addr, ":")
	agent.Program = harness.Launch(t, "jubavisor", append([]string{"-b", "127.0.0.1", "-p", port, "--plain", "127.0.0.0/8=none",
		"--allow", agent.ModelDir, "--state_dir", agent.ModelDir, "--coord_dir", filepath.Join(agent.ModelDir, "coord")}, certs...)...)
	agent.Await(t)
	refusals(t, agent.Addr, rpc.ClientOptions{}, map[string][]any{"list": {}, "stop": {"jubaclassifier/tutorial", 0}})

	config := harness.WriteFile(t, "config.json", harness.ClusterConfig)
	control := func(program string, args ...string) (code int, out string) {
		code, out, diag := harness.RunProgram(t, "", program, append(args, certs...)...)
		return code, out + diag
	}
	poll.Until(t, "the configuration is stored", func() bool {
		code, _ := control("jubaconfig", "-c", "write", "-f", config, "-t", "classifier", "-n", "tutorial")
		return code == 0
	})
	poll.Until(t, "the agent is registered", func() bool { return strings.Contains(agent.Out.String(), "supervisor created") })
	of := []string{"-s", "jubaclassifier", "-t", "classifier", "-n", "tutorial", "-c"}
	if code, out := control("jubactl", append(of, "start", "-D", agent.ModelDir)...); code != 0 {
		t.Fatalf("start: %d\n%s", code, out)
	}
	var id string
	poll.Until(t, "the server is active", func() bool {
		_, out := control("jubactl", append(of, "status", "--format", "json")...)
		var status struct{ Actives []string }
		if json.Unmarshal([]byte(out), &status) != nil || len(status.Actives) == 0 {
			return false
		}
		id = status.Actives[0]
		return true
	})
	refusals(t, strings.ReplaceAll(id, "_", ":"), rpc.ClientOptions{}, map[string][]any{"clear": {"tutorial"}})
	if code, out := control("jubactl", append(of, "save")...); code != 0 || !strings.Contains(out, "ok.") {
		t.Errorf("save: %d\n%s", code, out)
	}
	if code, out := control("jubactl", append(of, "stop")...); code != 0 {
		t.Errorf("stop: %d\n%s", code, out)
	}
	agent.Stop(t)
}
