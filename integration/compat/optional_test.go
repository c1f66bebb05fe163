package compat

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// The optional fields of results reach Python and HTTP, and leave the number of a Python tuple's elements as it is.
func TestOptionalFields(t *testing.T) {
	need.Long(t)
	need.Tools(t, "python3")
	t.Parallel()
	config := writeFile(t, []byte(`{"edition": 3, "method": "adaptive"}`), t.TempDir(), configFile)
	addr := current(t).listen(t, "jubaclassifier", porttest.Reserve(t, 1), "-f", config, "--timeout", 600).ready(t).addr

	const want = "b float b\n8 0\n"
	cmd := exec.Command("python3", "-B", "optional.py", addr)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(root, "rpc", "python"))
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("the client prints %s, %v; want %s", out, err, want)
	}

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
