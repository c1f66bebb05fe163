package compat

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// The optional fields of results disturb neither released clients nor released servers.
func TestOptionalFields(t *testing.T) {
	need.Long(t)
	need.Tools(t, "python3")
	t.Parallel()
	serve := func(t *testing.T, p program, config string) string {
		file := writeFile(t, []byte(config), t.TempDir(), configFile)
		return p.listen(t, "jubaclassifier", porttest.Reserve(t, 1), "-f", file, "--timeout", 600).ready(t).addr
	}
	expect := func(t *testing.T, source, addr, want string) {
		t.Helper()
		cmd := exec.Command("python3", "optional.py", addr)
		cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(source, "rpc", "python"), "PYTHONDONTWRITEBYTECODE=1")
		if out, err := cmd.CombinedOutput(); err != nil || !strings.HasPrefix(string(out), want) {
			t.Errorf("the client in %s: got %s, %v; want %s", source, out, err, want)
		}
	}
	addr := serve(t, current(t), `{"edition": 3, "method": "adaptive"}`)
	expect(t, root, addr, "b float b\n8 0\n")
	t.Run("releases", func(t *testing.T) {
		need.System(t)
		for _, r := range releases[:2] { // later ones know these fields
			expect(t, checkout(t, r.commit), addr, "b NoneType b\n")
			t.Run("server of "+r.number, func(t *testing.T) {
				old := serve(t, r.program(t), `{"method": "adaptive", "converter": {"num_rules": [{"key": "*", "type": "str"}]}}`)
				expect(t, root, old, "b NoneType b\n")
			})
		}
	})
	for _, test := range [][4]string{
		{"predict", "application/json", `{"id": 5}`, `],"probability":0.`},
		{"predict", "application/x-ndjson", `{"id": 5}` + "\n", `],"probability":0.`},
		{"get_columns", "application/json", "", `,"dropped":0}`},
	} {
		answer, err := http.Post("http://"+addr+"/v1/"+test[0], test[1], strings.NewReader(test[2]))
		check(t, err)
		body, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil || !strings.Contains(string(body), test[3]) {
			t.Errorf("%q: got %s, %v", test, body, err)
		}
	}
}
