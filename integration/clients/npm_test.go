package clients

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// earlierNode returns a Node.js that can load the original's client. The current one refuses the URLs of its schemas.
func earlierNode(t *testing.T) string {
	t.Helper()
	return filepath.Join(need.Downloaded(t, "node-24"), "bin", "node")
}

// The Node.js client trains, classifies, saves, loads and reads the status.
func TestNodeClient(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := harness.NodeClient(t)
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	_, port, _ := strings.Cut(s.Addr, ":")
	check := exec.CommandContext(t.Context(), earlierNode(t), "check.js", port)
	check.Dir = dir
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	s.Stop(t)
}

// The Node.js client's own tests pass: they start a server of each type and
// call every method.
func TestNodeClientsOwnTests(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := harness.NodeClient(t)
	bin := t.TempDir()
	for _, s := range harness.OriginalServices(t) {
		// They do not specify the address to listen on, or a folder for saved models.
		script := fmt.Sprintf("#!/bin/sh\nexec %q juba%s --listen_addr 127.0.0.1 --datadir %q \"$@\"\n", harness.Binary(t), s.Type, t.TempDir())
		if err := os.WriteFile(filepath.Join(bin, "juba"+s.Type), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "node_modules/jubatus/test/*.js"))
	if err != nil || len(files) < len(harness.OriginalServices(t)) {
		t.Fatalf("the client has %d files of tests, %v", len(files), err)
	}
	const port = "24100" // the first port that the tests try; no other test uses these
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".js")
		if name == "util" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			mocha := exec.CommandContext(t.Context(), earlierNode(t), filepath.Join(dir, "node_modules/mocha/bin/_mocha"), "--timeout", "30000", file)
			mocha.Dir = dir
			mocha.Env = append(os.Environ(),
				"PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"),
				"npm_package_config_test_port="+port)
			out, err := mocha.CombinedOutput()
			if err != nil || !strings.Contains(string(out), " passing") {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// Every program on the page for JavaScript prints what the page shows.
func TestJavaScriptPage(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := harness.NodeClient(t)
	page, err := os.ReadFile(harness.Path("docs/javascript.md"))
	if err != nil {
		t.Fatal(err)
	}
	s := harness.Shell{Bin: harness.ShellLinks(t)}
	all := harness.Snippets.FindAllStringSubmatch(string(page), -1)
	for i, block := range all {
		switch block[1] {
		case "console":
			s.Play(t, block[0])
		case "js":
			_, port, _ := strings.Cut(s.Server.Addr, ":")
			program := strings.NewReplacer("9199", port, `"localhost"`, `"127.0.0.1"`).Replace(block[2])
			node := "node"
			if strings.Contains(program, `from "jubatus"`) {
				node = earlierNode(t)
			}
			cmd := exec.CommandContext(t.Context(), node, "--input-type=module", "--eval", program)
			cmd.Dir = dir
			out, err := cmd.Output() // the old client warns on stderr
			if want := all[i+1][2]; err != nil || string(out) != want {
				t.Errorf("%s\nprints\n%s\nwant\n%s\n%v", block[2], out, want, err)
			}
		}
	}
}
