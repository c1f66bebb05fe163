package docs

import (
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// topLevels has the level of each top-level folder. A package imports only its own folder, and those of lower levels.
var topLevels = map[string]int{"cmd": 5, "learner": 4, "proxy": 4, "visor": 4, "coord": 3, "rpc": 2, "docs": 1, "internal": 0}

// learnerLines has the orders of the folders in learner. Each imports only those after it in one line.
var learnerLines = [][]string{
	{"embedded", "backup", ".", "cluster", "disk", "replica", "feedback", "features", "engine", "kernels"},
	{"embedded", "backup", "engines", "vectors", "supervised", "search", "feedback", "features", "engine", "kernels"},
}

func TestImportsPointOneWay(t *testing.T) {
	for name, p := range productPackages(t) {
		from := element(name, 0)
		if _, known := topLevels[from]; !known {
			t.Errorf("%s is in no known top-level folder", name)
		}
		for _, other := range p.imports {
			to := element(other, 0)
			level, known := topLevels[to]
			if to != from && (!known || level >= topLevels[from]) {
				t.Errorf("%s must not import %s", name, other)
			}
			if to == "learner" && from == "learner" && !inLearnerOrder(element(name, 1), element(other, 1)) {
				t.Errorf("%s must not import %s, against the order in learner", name, other)
			}
		}
	}
}

func inLearnerOrder(from, to string) bool {
	return slices.ContainsFunc(learnerLines, func(line []string) bool {
		i := slices.Index(line, from)
		return i >= 0 && slices.Contains(line[i:], to)
	})
}

// An engine's folder has all packages that only this engine uses. No engine uses another one.
func TestEachEngineHasOneFolder(t *testing.T) {
	all := productPackages(t)
	engines := slices.DeleteFunc(slices.Clone(all["learner/engines"].imports), func(name string) bool { return name == "learner/engine" })
	if len(engines) < 11 {
		t.Fatalf("learner/engines imports only %v", engines)
	}
	users := map[string][]string{}
	for name, p := range all {
		for _, other := range p.imports {
			users[other] = append(users[other], name)
		}
	}

	for _, engine := range engines {
		for _, name := range all[engine].deps {
			if within(name, engine) {
				continue
			}
			if within(name, "learner/engines") {
				t.Errorf("%s must not depend on %s", engine, name)
			}
			usedElsewhere := slices.ContainsFunc(users[name], func(user string) bool { return !within(user, engine) })
			if within(name, "learner") && !usedElsewhere {
				t.Errorf("only %s uses %s, which belongs in its folder", engine, name)
			}
		}
	}
}

// The engines, and all folders after them in their line, know neither the coordination service nor the network.
func TestLearningNeedsNoNetwork(t *testing.T) {
	offline := learnerLines[1][slices.Index(learnerLines[1], "engines"):]
	for name, p := range productPackages(t) {
		if element(name, 0) != "learner" || !slices.Contains(offline, element(name, 1)) {
			continue
		}
		for _, other := range p.deps {
			if within(other, "coord") || other == "rpc" {
				t.Errorf("%s must not depend on %s", name, other)
			}
		}
	}
}

// The libraries in cmd know no command, option or terminal. Those for rows and those for machines do not know each other.
func TestLibrariesOfCommands(t *testing.T) {
	shared := []string{"cmd/internal/machine/configs", "cmd/internal/cli/display", "cmd/internal/cli/logging", "cmd/internal/cli/retry"}
	all := productPackages(t)
	for _, library := range [][]string{{"cmd/internal/dataset", "cmd/internal/kafka", "cmd/internal/training"}, {"cmd/internal/machine"}} {
		for name, p := range all {
			if !within(name, library...) {
				continue
			}
			for _, other := range p.deps {
				otherPart := within(other, "cmd") && !within(other, library...) && !within(other, shared...)
				if otherPart || within(other, "github.com/urfave", "golang.org/x/term") {
					t.Errorf("%s must not depend on %s", name, other)
				}
			}
		}
	}
}

// The tree in docs/architecture.md has only folders that exist, and all those of learner and cmd/internal.
func TestTreeOfFolders(t *testing.T) {
	_, tree, _ := strings.Cut(harness.ReadFile(t, "docs/architecture.md"), "```text\n")
	tree, _, _ = strings.Cut(tree, "```")
	var listed []string
	parent := ""
	for _, line := range regexp.MustCompile(`(?m)^( *)(\S+)`).FindAllStringSubmatch(tree, -1) {
		folder := path.Join(parent, line[2])
		if line[1] == "" {
			folder, parent = line[2], line[2]
		}
		listed = append(listed, folder)
		if _, err := os.Stat(harness.Path(folder)); err != nil {
			t.Error(err)
		}
	}

	for _, parent := range []string{"learner", "cmd/internal"} {
		entries, err := os.ReadDir(harness.Path(parent))
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if folder := path.Join(parent, e.Name()); e.IsDir() && e.Name() != "testdata" && !slices.Contains(listed, folder) {
				t.Errorf("the tree lacks %s", folder)
			}
		}
	}
}

// productPackage has the packages of the project that one imports, and all packages on which it depends.
type productPackage struct{ imports, deps []string }

// productPackages returns the packages of the project by their paths, except for those that only tests use.
func productPackages(t *testing.T) map[string]productPackage {
	t.Helper()
	need.Long(t)
	t.Parallel()
	out, err := listPackages()
	if err != nil {
		t.Fatal(err)
	}

	const module = "github.com/jubatus/jubatus-go/"
	all := map[string]productPackage{}
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(line, ";")
		name := strings.TrimPrefix(fields[0], module)
		if within(name, "integration", "docs/internal") || strings.HasSuffix(name, "test") {
			continue
		}
		p := productPackage{deps: strings.Fields(strings.ReplaceAll(fields[2], module, ""))}
		for _, other := range strings.Fields(fields[1]) {
			if other, own := strings.CutPrefix(other, module); own {
				p.imports = append(p.imports, other)
			}
		}
		all[name] = p
	}
	return all
}

// listPackages takes a second, so the tests share its output.
var listPackages = sync.OnceValues(func() ([]byte, error) {
	list := exec.Command("go", "list", "-f", `{{.ImportPath}};{{join .Imports " "}};{{join .Deps " "}}`, "./...")
	list.Dir = harness.Path(".")
	return list.Output()
})

// element returns the folder at an index of a path, or "." if the path is shorter.
func element(name string, index int) string {
	if folders := strings.Split(name, "/"); index < len(folders) {
		return folders[index]
	}
	return "."
}

// within reports whether a package is one of the folders or in one.
func within(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") })
}
