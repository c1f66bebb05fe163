package clients

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// A client that is generated from a server's description trains and classifies
// with it.
func TestOpenAPIClient(t *testing.T) {
	need.System(t) // it builds a code generator
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(harness.Path("integration/testdata/openapi"))); err != nil {
		t.Fatal(err)
	}
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	r, err := http.Get("http://" + s.Addr + "/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "openapi.json"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"run"}, args...)...)
		cmd.Dir = dir
		var messages strings.Builder // such as those about downloads
		cmd.Stderr = &messages
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go run %s: %v\n%s%s", args, err, out, messages.String())
		}
		return string(out)
	}
	run("github.com/ogen-go/ogen/cmd/ogen@v1.27.0", "--target", "api", "--package", "api", "openapi.json")
	if got := run(".", "http://"+s.Addr); got != "ham\n" {
		t.Errorf("lunch is %s", got)
	}
}
