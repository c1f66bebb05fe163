package web

import (
	"compress/gzip"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/google/pprof/profile"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// profiled serves HTTP for callers with a role.
func profiled(t *testing.T, role string, enabled bool) (addr string) {
	t.Helper()
	plain, err := access.ParseNetworks("127.0.0.0/8=" + role)
	if err != nil {
		t.Fatal(err)
	}
	classifier, _ := service.Lookup("classifier")
	policy := &access.Policy{Settings: access.Settings{Plain: plain}, Role: classifier.RoleOf}
	addr, _ = runWith(t, rpc.Options{Access: policy}, "classifier", Options{Settings: Settings{Profiles: enabled}}, nil)
	return addr
}

func TestProfiles(t *testing.T) {
	t.Parallel()
	addr := profiled(t, "admin", true)

	// A profile is compressed, and names the kind of its samples.
	for path, kind := range map[string]string{"profile?seconds=1": "cpu", "heap": "inuse_space", "allocs": "alloc_space", "goroutine": "goroutine"} {
		status, _, body := ask(t, addr, "GET /debug/pprof/"+path)
		unzipped, err := gzip.NewReader(strings.NewReader(body))
		if status != 200 || err != nil {
			t.Fatalf("%s: %d %q: %v", path, status, body, err)
		}
		if profile, err := io.ReadAll(unzipped); err != nil || !strings.Contains(string(profile), kind) {
			t.Errorf("%s has no samples of %s: %v", path, kind, err)
		}
	}
}

func TestParametersOfProfiles(t *testing.T) {
	t.Parallel()
	addr := profiled(t, "admin", true)

	_, _, body := ask(t, addr, "GET /debug/pprof/allocs?seconds=1")
	if change, err := profile.ParseData([]byte(body)); err != nil || time.Duration(change.DurationNanos) < time.Second {
		t.Errorf("the profile does not cover a second: %v", err)
	}

	_, header, body := ask(t, addr, "GET /debug/pprof/goroutine?debug=2")
	if !strings.HasPrefix(header.Get("Content-Type"), "text/plain") || !strings.Contains(body, "TestParametersOfProfiles") {
		t.Errorf("the stacks are no text: %v %.100q", header, body)
	}
}

func TestRefusedProfiles(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		role    string
		enabled bool
		path    string
		status  int
		reason  string
	}{
		{"admin", false, "heap", 404, "--pprof"},
		{"write", true, "heap", 403, "needs the role admin"},
		{"read", true, "profile", 403, "needs the role admin"},
		{"query", true, "goroutine", 403, "needs the role"},
		{"admin", true, "cmdline", 404, "there are profile, heap"},
		{"admin", true, "profile?seconds=0", 400, "from 1 to 600"},
		{"admin", true, "profile?seconds=601", 400, "from 1 to 600"},
		{"admin", true, "profile?seconds=soon", 400, "from 1 to 600"},
	} {
		status, _, body := ask(t, profiled(t, test.role, test.enabled), "GET /debug/pprof/"+test.path)
		if status != test.status || !strings.Contains(body, test.reason) {
			t.Errorf("%+v: %d %s", test, status, body)
		}
	}
}
