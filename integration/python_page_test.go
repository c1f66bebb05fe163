package integration

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

var snippets = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

// Every program on the client's page prints what the page shows, except for
// another port.
func TestPythonPage(t *testing.T) {
	need.NoRace(t, longScenario)
	t.Parallel()
	need.Shell(t)
	need.Tools(t, "python3")
	page, err := os.ReadFile("../docs/python.md")
	if err != nil {
		t.Fatal(err)
	}
	s := session{bin: linked(t)}
	all := snippets.FindAllStringSubmatch(string(page), -1)
	for i, block := range all {
		switch block[1] {
		case "console":
			s.play(t, block[0])
		case "python":
			_, port, _ := strings.Cut(s.server.addr, ":")
			cmd := python(t.Context(), t, "-W", "error", "-c", strings.ReplaceAll(block[2], "9199", port))
			out, err := cmd.CombinedOutput()
			if want := all[i+1][2]; err != nil || string(out) != want {
				t.Errorf("%s\nprints\n%s\nwant\n%s\n%v", block[2], out, want, err)
			}
		}
	}
}
