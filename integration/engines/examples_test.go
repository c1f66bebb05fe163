package engines

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	tables "github.com/jubatus/jubatus-go/rpc/service"
)

var examples = harness.Path("docs/examples")

// Every sample configuration is valid for the server named by its folder. Each
// server has one for every method that it lists in the error for a misspelled
// method.
func TestExamples(t *testing.T) {
	need.System(t)
	t.Parallel()
	folders, err := os.ReadDir(examples)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range folders {
		if _, ok := tables.Lookup(f.Name()); !ok || !f.IsDir() {
			t.Errorf("%s is no folder of a server's configurations", f.Name())
		}
	}
	for _, s := range tables.Services() {
		t.Run(s.Type, func(t *testing.T) {
			files, err := os.ReadDir(filepath.Join(examples, s.Type))
			if err != nil {
				t.Fatal(err)
			}
			if len(files) == 0 {
				t.Error("no sample configuration")
			}
			shown := map[string]bool{}
			var misspelled string
			for _, f := range files {
				if filepath.Ext(f.Name()) != ".json" {
					t.Errorf("%s is no configuration", f.Name())
					continue
				}
				path := filepath.Join(examples, s.Type, f.Name())
				method, other := readMethod(t, path)
				shown[method], misspelled = true, other
				t.Run(strings.TrimSuffix(f.Name(), ".json"), func(t *testing.T) {
					t.Parallel()
					code, stdout, stderr := harness.RunProgram(t, "", "juba"+s.Type, "--configpath", path, "--config_test")
					if code != 0 || !strings.Contains(stdout+stderr, "Configuration OK") {
						t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
					}
				})
			}
			if shown[""] || s.Type == "burst" {
				return // there is no method to choose, or any name will do
			}
			code, _, stderr := harness.RunProgram(t, "", "juba"+s.Type, "--configpath", harness.WriteFile(t, "config.json", misspelled), "--config_test")
			supported := regexp.MustCompile(`(?m)Supported: (.*)$`).FindStringSubmatch(stderr)
			if code != 1 || supported == nil {
				t.Fatalf("with a misspelled method: exit code %d\n%s", code, stderr)
			}
			listed := strings.Split(supported[1], ", ")
			slices.Sort(listed)
			if samples := slices.Sorted(maps.Keys(shown)); !slices.Equal(listed, samples) {
				t.Errorf("the server lists the methods %q, there are samples of %q", listed, samples)
			}
		})
	}
}

// readMethod returns the method of a configuration, or "" if it has none, and
// the configuration with a misspelled method.
func readMethod(t *testing.T, path string) (method, misspelled string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var c map[string]any
	if err := json.Unmarshal(text, &c); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	method, _ = c["method"].(string)
	c["method"] = "aroww"
	text, err = json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	return method, string(text)
}
