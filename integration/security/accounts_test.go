package security

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

const nobody = 65534

func needAnotherAccount(t *testing.T) {
	t.Helper()
	need.Long(t)
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		need.Missing(t, "acting as another account needs root on Linux")
	}
}

// dialAsNobody connects with a socket that belongs to another account.
func dialAsNobody(ctx context.Context, addr string) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, c syscall.RawConn) (err error) {
		controlErr := c.Control(func(fd uintptr) { err = syscall.Fchown(int(fd), nobody, nobody) })
		return errors.Join(controlErr, err)
	}}
	return d.DialContext(ctx, "tcp", addr)
}

// stranger is another account, with a token that may be empty.
type stranger struct{ token string }

// gets demands that the status and the body of a page have a text.
func (s stranger) gets(t *testing.T, url, want string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if s.token != "" {
		request.Header.Set("Authorization", "Bearer "+s.token)
	}
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return dialAsNobody(ctx, addr) }
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if got := fmt.Sprint(response.Status, " ", string(body), " ", err); !strings.Contains(got, want) {
		t.Errorf("%s answers %.300s, want %q", url, got, want)
	}
}

// calls demands that the error of a call by RPC has a text. Success is "<nil>".
func (s stranger) calls(t *testing.T, addr, method, want string) {
	t.Helper()
	c := rpc.NewClient(addr, rpc.ClientOptions{Timeout: harness.Timeout, Dial: dialAsNobody, Token: s.token})
	defer c.Close()
	if _, err := c.CallArgs(t.Context(), method, "mail"); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s at %s has the error %v, want %q", method, addr, err, want)
	}
}

// startOriginal starts a classifier as the users of Jubatus 1.1 do.
func startOriginal(t *testing.T, options ...string) *harness.Server {
	t.Helper()
	s := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.Addr, ":")
	config := harness.WriteFile(t, "config.json", `{"method": "adaptive"}`)
	s.Program = harness.Launch(t, "jubaclassifier", append(options, "-b", "127.0.0.1", "-p", port, "-f", config)...)
	s.Await(t)
	return s
}

func TestServeRefusesOtherAccounts(t *testing.T) {
	needAnotherAccount(t)
	t.Parallel()
	const refusal = "another account than the server's (user id 65534). Start the server with --plain"

	s := harness.QuickServer(t, "classifier")
	s.Post(t, "/v1/train", harness.TwoExamples)
	for _, path := range []string{"/", "/metrics", "/v1/get_evaluation"} {
		stranger{}.gets(t, s.Addr+path, refusal)
	}
	stranger{}.gets(t, s.Addr+"/readyz", "200 OK")
	stranger{}.calls(t, s.Addr, "clear", refusal)

	shared := harness.QuickServer(t, "classifier", "--plain", "127.0.0.1=read")
	stranger{}.calls(t, shared.Addr, "get_labels", "<nil>")
	stranger{}.calls(t, shared.Addr, "clear", "needs the role admin")

	// A daemon runs under the name of the original's server, which itself stays open.
	background := porttest.Addr(t)
	_, port, _ := strings.Cut(background, ":")
	harness.ExpectOutput(t, 0, "in the background", "serve", "classifier", "--daemon", "--port", port)
	defer harness.ExpectOutput(t, 0, "", "stop", port)
	stranger{}.calls(t, background, "clear", refusal)

	stranger{}.calls(t, startOriginal(t).Addr, "clear", "<nil>")
}

func TestNodeRefusesOtherAccounts(t *testing.T) {
	needAnotherAccount(t)
	t.Parallel()
	const refusal = "another account than the server's (user id 65534). Send a token"

	node := harness.StartLocalMachine(t)
	harness.ExpectOutput(t, 0, "mail answers", "model", "create", "mail", "--type", "classifier")
	list := strings.Fields(harness.ExpectOutput(t, 0, "ready", "model", "list"))
	server := list[len(list)-1]
	_, token, _ := harness.RunProgram(t, "", "jubatus", "token", "add", "--name", "app", "--role", "read")
	reader := stranger{strings.TrimSpace(token)}

	for _, addr := range []string{node.Gateway, node.Agent, server} {
		stranger{}.gets(t, addr+"/metrics", refusal)
		stranger{}.gets(t, addr+"/healthz", "200 OK")
		reader.gets(t, addr+"/metrics", "200 OK")
	}
	stranger{}.gets(t, node.Gateway+"/", "401 Unauthorized") // so that a browser asks for the token
	stranger{"jbt_wrong"}.gets(t, node.Gateway+"/metrics", "401 Unauthorized")
	for _, addr := range []string{node.Gateway, server} {
		stranger{}.calls(t, addr, "get_labels", refusal)
		reader.calls(t, addr, "get_labels", "<nil>")
		reader.calls(t, addr, "clear", "needs the role admin")
	}
	node.Answers(t, "/v1/mail/clear", "[]", http.StatusOK, "true")

	if out := node.Out.String(); strings.Contains(out, "--join") || !strings.Contains(out, "jubatus cert token") {
		t.Errorf("the node's output, which is no terminal, is\n%s", out)
	}
}

func TestLoadRefusesFilesOfOtherAccounts(t *testing.T) {
	needAnotherAccount(t)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, state := range []string{"none", t.TempDir()} {
		dir := t.TempDir()
		s := startOriginal(t, "--datadir", dir, "--state", state)
		s.Post(t, "/v1/save", `"mine"`)
		saved, err := filepath.Glob(filepath.Join(dir, "*_mine.jubatus"))
		if len(saved) != 1 {
			t.Fatal(saved, err)
		}
		loads := func(id, want string) {
			t.Helper()
			if _, err := s.Dial(t).CallArgs(t.Context(), "load", "", id); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("load of %s has the error %v, want %q", id, err, want)
			}
		}

		link := strings.Replace(saved[0], "_mine.", "_link.", 1)
		must(errors.Join(os.Chmod(dir, 0o777), os.Symlink(saved[0], link), os.Lchown(link, nobody, nobody)))
		loads("mine", "<nil>")
		loads("link", "belongs to another account")
		must(errors.Join(os.Chown(saved[0], nobody, nobody), os.Lchown(link, 0, 0)))
		loads("mine", "belongs to another account")
		loads("link", "belongs to another account")
		must(os.Chmod(dir, 0o770))
		loads("mine", "<nil>")
	}
}
