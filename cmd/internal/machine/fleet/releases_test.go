package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// register creates a node and the directories above it.
func register(t *testing.T, c coord.Coordinator, path, entry string) {
	t.Helper()
	var dirs []string
	for i := 1; i < len(path); i++ {
		if path[i] == '/' {
			dirs = append(dirs, path[:i])
		}
	}
	if err := coord.CreateDirs(t.Context(), c, dirs...); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), path, []byte(entry), coord.Ephemeral); err != nil {
		t.Fatal(err)
	}
}

// expectRefusal demands an error that names a peer and the remedy, or none if peer is empty.
func expectRefusal(t *testing.T, err error, peer string) {
	t.Helper()
	if peer == "" {
		if err != nil {
			t.Errorf("got %v, want no error", err)
		}
		return
	}
	if !errors.Is(err, version.ErrTooOld) || !strings.HasPrefix(err.Error(), peer) || !strings.HasSuffix(err.Error(), version.TooOldRemedy) {
		t.Errorf("got %v, want a refusal because of %s", err, peer)
	}
}

func TestCheckMachines(t *testing.T) {
	for name, test := range map[string]struct{ entry, except, want string }{
		"this release":     {entry: `{"release": "` + version.Program + `"}`},
		"the oldest peer":  {entry: `{"release": "` + version.OldestPeer + `"}`},
		"a later release":  {entry: `{"release": "1.100.0"}`},
		"too old":          {entry: `{"release": "1.9.0"}`, except: "other", want: "the machine m runs 1.9.0"},
		"too old to say":   {entry: `{}`, want: "the machine m runs an earlier release"},
		"its own old self": {entry: `{"release": "1.9.0"}`, except: "m"},
	} {
		t.Run(name, func(t *testing.T) {
			c := coordtest.NewFake().Open()
			defer c.Close()
			register(t, c, coord.Root+"/machines/m", test.entry)
			expectRefusal(t, CheckMachines(t.Context(), c, test.except), test.want)
		})
	}
}

// serveStatus answers calls at port 1 with a status that has one key.
func serveStatus(t *testing.T, key, value string) {
	s := rpc.NewServer(rpc.Options{})
	status := func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		out = mpack.AppendRaw(mpack.AppendMapHeader(out, 1), "127.0.0.1_1")
		out = mpack.AppendRaw(mpack.AppendMapHeader(out, 1), key)
		return mpack.AppendRaw(out, value), nil
	}
	s.Handle("get_status", status)
	s.Handle("get_proxy_status", status)
	go s.Serve(nettest.Listen(t, 1)) //nolint:errcheck // it returns after Close
	t.Cleanup(s.Close)
}

func TestCheckProcesses(t *testing.T) {
	id := coord.Identity{Host: "127.0.0.1", Port: 1}
	server, proxy := coord.NodePath("stat", "m", id), coord.ProxyPath("stat", id)
	present := string(manifest.Server{ID: "a", Release: version.Program}.Entry())
	const release = "program_version"

	for name, test := range map[string]struct {
		path, entry string
		key, value  string // of its status; none if it does not answer
		model, want string
	}{
		"an old server":               {server, `{"id": "a"}`, release, "1.9.0", "m", "the server 127.0.0.1:1 runs 1.9.0"},
		"an old server, for a proxy":  {server, "", release, "1.9.0", "", "the server 127.0.0.1:1 runs 1.9.0"},
		"that of another model":       {server, "", release, "1.9.0", "other", ""},
		"an old proxy":                {proxy, `{"manifest":2}`, release, "1.9.0", "m", "the proxy 127.0.0.1:1 runs 1.9.0"},
		"the oldest peer":             {server, "", release, version.OldestPeer, "m", ""},
		"the original":                {server, "", "VERSION", "1.1.1", "m", ""},
		"a crashed server":            {server, `{"id": "a"}`, "", "", "m", ""},
		"a server that is not called": {server, present, release, "1.9.0", "m", ""},
		"a proxy that is not called":  {proxy, manifest.ProxyEntry, release, "1.9.0", "m", ""},
	} {
		t.Run(name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				c := coordtest.NewFake().Open()
				defer c.Close()
				register(t, c, test.path, test.entry)
				if test.key != "" {
					serveStatus(t, test.key, test.value)
				}
				expectRefusal(t, Network{Dial: nettest.Dialer(t)}.CheckProcesses(t.Context(), c, "stat", test.model), test.want)
			})
		})
	}
}
