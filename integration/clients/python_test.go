package clients

import (
	"bufio"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The client's own tests pass.
func TestPythonClient(t *testing.T) {
	need.CI(t)
	t.Parallel()
	out, err := harness.Python(t.Context(), t, "-W", "error", "-m", "unittest", "discover", "-s", harness.Path("rpc/python/tests")).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The old and the new interface of all services work, and so do servers started
// by the client.
func TestPythonServices(t *testing.T) {
	t.Parallel()
	out, err := harness.Python(t.Context(), t, "-W", "error", "python/services.py").CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// A local server ends with its owner, and only then.
func TestPythonOwner(t *testing.T) {
	need.CI(t)
	t.Parallel()
	if out, err := harness.Python(t.Context(), t, "-W", "error", "python/owner.py").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// importAll also imports the modules that the package loads on demand.
const importAll = `
import importlib, pkgutil, jubatus, msgpackrpc
for module in pkgutil.walk_packages(jubatus.__path__, "jubatus."):
    try:
        importlib.import_module(module.name)
    except ModuleNotFoundError as error:
        assert error.name in ("numpy", "sklearn"), error
`

func TestPythonImports(t *testing.T) {
	t.Parallel()
	if out, err := harness.Python(t.Context(), t, "-c", importAll).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The client takes the data of pandas and numpy, and its estimators work in scikit-learn. With these packages, no test is skipped.
func TestPythonCurrentPackages(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, args := range [][]string{{"python/tables.py"}, {"-m", "unittest", "discover", "-s", harness.Path("rpc/python/tests")}} {
		if out, err := harness.CurrentPython(t, args...).CombinedOutput(); err != nil || strings.Contains(string(out), "skipped=") {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// Estimators are safe in a service, exchange model files with the commands, and declare the zones and notations of times.
func TestPythonEstimators(t *testing.T) {
	need.System(t)
	t.Parallel()
	if out, err := harness.CurrentPython(t, "-m", "unittest", "python/shared.py", "python/model_files.py", "python/zones.py", "python/dates.py", "python/ngrams.py", "python/history.py", "python/forward.py").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// A table that needs several calls is learned like one call, and an error says how much of it was learned.
func TestPythonLargeTables(t *testing.T) {
	need.System(t)
	t.Parallel()
	g := harness.StartEngines(t, harness.StartEmbedded(t), "classifier", harness.ClusterConfig, 1, false)
	if out, err := harness.Python(t.Context(), t, "-W", "error", "python/large.py", g.Proxy.Addr, g.Name).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// A process that forks while a thread is in a call, or while its own server runs, does not hang.
func TestPythonFork(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()
	cmd := harness.Python(ctx, t, "python/fork.py")
	cmd.WaitDelay = harness.Timeout
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The calls of the original's tutorial.py learn 20 Newsgroups as well as there.
func TestPythonTutorial(t *testing.T) {
	need.System(t)
	t.Parallel()
	if race.Enabled {
		t.Skip("the server does the same in TestTwentyNewsgroups")
	}
	archive := need.Data(t, "20news-bydate.tar.gz")
	s := harness.Serve(t, "jubaclassifier", harness.TutorialConfig)
	_, port, _ := strings.Cut(s.Addr, ":")
	out, err := harness.Python(t.Context(), t, "python/tutorial.py", port, archive).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	accuracy, err := strconv.ParseFloat(lines[len(lines)-1], 64)
	t.Logf("accuracy %.4f", accuracy)
	if err != nil || accuracy < 0.70 {
		t.Errorf("accuracy %v, want at least 0.70: %v\n%s", accuracy, err, out)
	}
	s.Stop(t)
}

// Every recorded conversation gets the same answers through the Python client.
func TestPythonGolden(t *testing.T) {
	need.System(t)
	t.Parallel()
	for _, s := range harness.OriginalServices(t) {
		t.Run(s.Type, func(t *testing.T) {
			t.Parallel()
			client := converse(t, s.Type)
			for _, path := range goldentest.Glob(t, harness.GoldenDir+"/"+s.Type+"-*.json") {
				recorded := goldentest.Read(t, path)
				if !need.Thorough() && !strings.HasSuffix(recorded.Name, "-default") {
					continue // the engines' own tests always replay all recordings
				}
				recorded.Calls = recorded.Comparable()
				server := harness.Serve(t, "juba"+s.Type, string(recorded.Config))
				goldentest.Replay(t, recorded.Calls, client.with(server.Addr, ""), goldentest.Options{Tolerance: harness.GoldenTolerance})
				server.Stop(t)
				if t.Failed() {
					t.Fatal(recorded.Name)
				}
			}
			client.close(t)
		})
	}
}

// Through a proxy, recorded conversations get the same answers and errors from
// the Python client as over MessagePack, with which they are replayed on
// another cluster.
func TestPythonGoldenProxy(t *testing.T) {
	need.System(t)
	t.Parallel()
	ensembles := [2]*harness.Service{harness.StartEmbedded(t), harness.StartEmbedded(t)}
	for _, s := range harness.OriginalServices(t) {
		t.Run(s.Type, func(t *testing.T) {
			t.Parallel()
			recorded := goldentest.Read(t, harness.GoldenDir+"/"+s.Type+"-default.json")
			var groups [2]*harness.Group
			for i, ensemble := range ensembles {
				groups[i] = harness.StartEngines(t, ensemble, s.Type, string(recorded.Config), 1, s.Ring)
			}
			client := converse(t, s.Type)
			wire := harness.GoldenCaller(t.Context(), groups[0].Proxy.Dial(t), groups[0].Name)
			python := client.with(groups[1].Proxy.Addr, groups[1].Name)
			for i, c := range recorded.Calls {
				method, params := strings.TrimPrefix(c.Method, "!"), goldentest.Append(nil, c.Params)
				want, wantErr := wire(method, params)
				got, gotErr := python(method, params)
				if err := sameAnswer(&c, want, got, wantErr, gotErr); err != nil {
					t.Errorf("call %d, %s%s: %v", i, method, goldentest.Show(c.Params), err)
				}
			}
			client.close(t)
		})
	}
}

// sameAnswer compares what two clients got for a call.
func sameAnswer(c *goldentest.Call, want, got []byte, wantErr, gotErr error) error {
	if wantErr != nil || gotErr != nil {
		if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			return fmt.Errorf("got error %v, want %v", gotErr, wantErr)
		}
		return nil
	}
	if c.AnyAnswer {
		return nil // contains the server's name
	}
	a, wantErr := goldentest.Decode(want)
	b, gotErr := goldentest.Decode(got)
	return errors.Join(wantErr, gotErr, goldentest.Compare(a, b, c.Order, harness.GoldenTolerance))
}

// conversation is a Python process that makes recorded calls.
type conversation struct {
	process *exec.Cmd
	calls   io.WriteCloser
	answers *bufio.Reader
	stderr  harness.LockedBuffer
	all     int
	typed   int // calls of methods that the client has, with arguments that it accepts
	good    int // calls that were answered without an error
}

func converse(t testing.TB, typ string) *conversation {
	t.Helper()
	c := &conversation{process: harness.Python(t.Context(), t, "python/replay.py", typ)}
	c.process.Stderr = &c.stderr
	calls, inErr := c.process.StdinPipe()
	answers, outErr := c.process.StdoutPipe()
	if err := errors.Join(inErr, outErr, c.process.Start()); err != nil {
		t.Fatal(err)
	}
	c.calls, c.answers = calls, bufio.NewReader(answers)
	return c
}

// with returns a caller of a server, or of a cluster if it is a proxy.
func (c *conversation) with(addr, cluster string) goldentest.Caller {
	return func(method string, params []byte) ([]byte, error) {
		return c.call(addr+" "+cluster, method, params)
	}
}

func (c *conversation) call(server, method string, params []byte) ([]byte, error) {
	call := append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), method), params...)
	if _, err := fmt.Fprintln(c.calls, server, base64.StdEncoding.EncodeToString(call)); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &c.stderr)
	}
	line, err := c.answers.ReadString('\n')
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &c.stderr)
	}
	text, err := base64.StdEncoding.DecodeString(strings.TrimSpace(line))
	if err != nil {
		return nil, err
	}
	value, err := goldentest.Decode(text)
	if err != nil {
		return nil, err
	}
	outcome := value.(goldentest.List)
	c.all++
	if outcome[2].(bool) {
		c.typed++
	}
	if outcome[0] != nil {
		return nil, &goldentest.CallError{Object: outcome[0]}
	}
	c.good++
	return goldentest.Append(nil, outcome[1]), nil
}

// close ends the process. Most calls must have been valid, because only
// recordings of errors contain others.
func (c *conversation) close(t testing.TB) {
	t.Helper()
	if err := errors.Join(c.calls.Close(), c.process.Wait()); err != nil {
		t.Errorf("%v\n%s", err, &c.stderr)
	}
	if c.typed < c.all*9/10 || c.good < c.all/4 {
		t.Errorf("of %d calls the client has the methods of %d, and %d succeeded", c.all, c.typed, c.good)
	}
}
