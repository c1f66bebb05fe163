package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
)

// nodeClient installs the Node.js client from npm with the dependencies of its
// tests, and returns the folder.
func nodeClient(t *testing.T) string {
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
	dir := filepath.Join(scratch, "npm")
	if err := os.CopyFS(dir, os.DirFS("npm")); err != nil {
		return "", err
	}
	install := exec.Command("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", "--prefer-offline")
	install.Dir = dir
	if out, err := install.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, out)
	}
	return dir, nil
})

// The Node.js client trains, classifies, saves, loads and reads the status.
func TestNodeClient(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := nodeClient(t)
	s := serve(t, "jubaclassifier", linear)
	_, port, _ := strings.Cut(s.addr, ":")
	check := exec.CommandContext(t.Context(), "node", "check.js", port)
	check.Dir = dir
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	s.stop(t)
}

// The Node.js client's own tests pass: they start a server of each type and
// call every method.
func TestNodeClientsOwnTests(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := nodeClient(t)
	bin := t.TempDir()
	for _, s := range originals(t) {
		// They do not specify the address to listen on, or a folder for saved models.
		script := fmt.Sprintf("#!/bin/sh\nexec %q juba%s --listen_addr 127.0.0.1 --datadir %q \"$@\"\n", binary(t), s.Type, t.TempDir())
		if err := os.WriteFile(filepath.Join(bin, "juba"+s.Type), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "node_modules/jubatus/test/*.js"))
	if err != nil || len(files) < len(originals(t)) {
		t.Fatalf("the client has %d files of tests, %v", len(files), err)
	}
	const port = "24100" // the first port that the tests try; no other test uses these
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".js")
		if name == "util" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			mocha := exec.CommandContext(t.Context(), "node", filepath.Join(dir, "node_modules/mocha/bin/_mocha"), "--timeout", "30000", file)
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
	dir := nodeClient(t)
	page, err := os.ReadFile("../docs/javascript.md")
	if err != nil {
		t.Fatal(err)
	}
	s := session{bin: linked(t)}
	all := snippets.FindAllStringSubmatch(string(page), -1)
	for i, block := range all {
		switch block[1] {
		case "console":
			s.play(t, block[0])
		case "js":
			_, port, _ := strings.Cut(s.server.addr, ":")
			program := strings.NewReplacer("9199", port, `"localhost"`, `"127.0.0.1"`).Replace(block[2])
			cmd := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", program)
			cmd.Dir = dir
			out, err := cmd.Output() // the old client warns on stderr
			if want := all[i+1][2]; err != nil || string(out) != want {
				t.Errorf("%s\nprints\n%s\nwant\n%s\n%v", block[2], out, want, err)
			}
		}
	}
}
