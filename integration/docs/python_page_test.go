package docs

import (
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// Every program on the client's page prints what the page shows, except for
// another port.
func TestPythonPage(t *testing.T) {
	need.System(t)
	t.Parallel()
	need.Shell(t)
	need.Tools(t, "python3")
	page, err := os.ReadFile(harness.Path("docs/python.md"))
	if err != nil {
		t.Fatal(err)
	}
	s := harness.Shell{Bin: harness.ShellLinks(t)}
	all := harness.Snippets.FindAllStringSubmatch(string(page), -1)
	for i, block := range all {
		switch block[1] {
		case "console":
			s.Play(t, block[0])
		case "python":
			_, port, _ := strings.Cut(s.Server.Addr, ":")
			cmd := harness.Python(t.Context(), t, "-W", "error", "-c", strings.ReplaceAll(block[2], "9199", port))
			out, err := cmd.CombinedOutput()
			if want := all[i+1][2]; err != nil || string(out) != want {
				t.Errorf("%s\nprints\n%s\nwant\n%s\n%v", block[2], out, want, err)
			}
		}
	}
}
