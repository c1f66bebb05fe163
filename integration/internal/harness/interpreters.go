package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Python returns a command that runs python3 with the client, in the folder integration.
func Python(ctx context.Context, t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	need.Tools(t, "python3", "sh") // the client starts earlier programs with sh

	cmd := exec.CommandContext(ctx, "python3", args...)
	cmd.Dir = Path("integration")
	cmd.Env = append(os.Environ(), "PYTHONPATH="+Path("rpc/python"), "PYTHONDONTWRITEBYTECODE=1", "JUBATUS_PROGRAM="+Binary(t))
	return cmd
}

// CurrentPython is like Python with the current releases of pandas, Polars, Arrow, scikit-learn and msgpack.
func CurrentPython(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	cmd := Python(t.Context(), t, args...)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+Path("rpc/python")+":"+need.Downloaded(t, "python-tables-2"))
	return cmd
}

// NodeClient installs the Node.js client from npm with the dependencies of its
// tests, and returns the folder.
func NodeClient(t *testing.T) string {
	t.Helper()
	need.Long(t)
	need.Tools(t, "npm", "node", "sh")
	dir, err := installClient()
	if err != nil {
		need.Missing(t, "npm could not install the client: "+err.Error())
	}
	return dir
}

var installClient = sync.OnceValues(func() (string, error) {
	dir := filepath.Join(Scratch, "npm")
	if err := os.CopyFS(dir, os.DirFS(Path("integration/npm"))); err != nil {
		return "", err
	}
	install := exec.Command("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--prefer-offline")
	install.Dir = dir
	if out, err := install.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return dir, nil
})
