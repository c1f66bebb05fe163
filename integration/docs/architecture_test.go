package docs

import (
	"maps"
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

// The packages depend on each other only as docs/architecture.md says.
func TestArchitecture(t *testing.T) {
	need.Long(t)
	t.Parallel()
	imports, needs := ownPackages(t, "Imports"), ownPackages(t, "Deps")
	engines := slices.DeleteFunc(imports["learner/engines"], func(name string) bool { return name == "learner/engine" })
	if len(engines) < 11 {
		t.Fatalf("learner/engines imports only %v", engines)
	}
	for name, needed := range needs {
		var forbidden func(other string) bool
		switch {
		case slices.Contains(engines, name):
			forbidden = func(other string) bool {
				return slices.Contains(engines, other) || within(other, "coord", "rpc") && other != "rpc/mpack"
			}
		case within(name, "rpc/wire"):
			forbidden = func(other string) bool { return !encodes(other) }
		case within(name, "internal/cluster") && name != "learner/backup":
			forbidden = func(other string) bool {
				return !encodes(other) && !within(other, "internal/cluster", "coord/records/changes", "rpc/web/overview") && other != "coord"
			}
		case atBottom(name):
			forbidden = func(other string) bool { return !atBottom(other) }
		case within(name, "coord"):
			forbidden = func(other string) bool { return !within(other, "coord") && !atBottom(other) }
		case within(name, "rpc") && !within(name, "rpc/client", "rpc/python", "rpc/web"):
			forbidden = func(other string) bool { return !within(other, "rpc") && !atBottom(other) }
		case !within(name, "cmd", "learner/embedded", "learner/backup", "internal/testkit") && slices.Contains(needed, "coord"):
			forbidden = func(other string) bool { return slices.Contains(engines, other) }
		default:
			continue
		}
		if i := slices.IndexFunc(needed, forbidden); i >= 0 {
			t.Errorf("%s must not depend on %s", name, needed[i])
		}
	}
}

// No package imports one of a higher layer in the table of docs/architecture.md.
func TestLayers(t *testing.T) {
	need.Long(t)
	t.Parallel()
	layers := map[string]string{} // by folder
	for _, row := range layerRows.FindAllStringSubmatch(harness.ReadFile(t, "docs/architecture.md"), -1) {
		for _, span := range codeSpans.FindAllStringSubmatch(row[2], -1) {
			layers[span[1]] = row[1]
		}
	}
	layer := func(name string) string {
		for name != "." && layers[name] == "" {
			name = path.Dir(name)
		}
		return layers[name]
	}
	for name, others := range ownPackages(t, "Imports") {
		if within(name, "integration", "internal/testkit", "docs/internal") {
			continue
		}
		if layer(name) == "" {
			t.Errorf("%s is in no layer", name)
		}
		for _, other := range others {
			if layer(other) > layer(name) && (name != "rpc/web" || other != "learner/feedback/evaluation") {
				t.Errorf("%s, of layer %s, must not import %s, of layer %s", name, layer(name), other, layer(other))
			}
		}
	}
}

// layerRows matches a layer's digit and its packages.
var layerRows = regexp.MustCompile("(?m)^\\| (\\d) \\|[^|\n]+\\| (`[^|\n]+)\\|$")

// The libraries in cmd know no command, option or terminal, and not each other.
func TestLibrariesOfCommands(t *testing.T) {
	need.Long(t)
	t.Parallel()
	for _, library := range []string{"cmd/internal/tabular", "cmd/internal/machine"} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "./"+library+"/...")
		list.Dir = harness.Path(".")
		out, err := list.Output()
		if err != nil {
			t.Fatal(err)
		}
		allowed := []string{library, "cmd/internal/machine/configs", "cmd/internal/cli/display", "cmd/internal/cli/logging", "cmd/internal/cli/retry"}
		for _, name := range strings.Fields(strings.ReplaceAll(string(out), "github.com/jubatus/jubatus-go/", "")) {
			if within(name, "cmd") && !within(name, allowed...) || within(name, "github.com/urfave", "golang.org/x/term") {
				t.Errorf("%s must not depend on %s", library, name)
			}
		}
	}
}

// atBottom reports whether a package is one of the small ones that all others may use.
func atBottom(name string) bool {
	return name == "rpc/outcome" || within(name, "internal") && !within(name, "rpc/wire", "internal/cluster", "internal/testkit")
}

// encodes reports whether a package is at the bottom, or defines calls or configurations.
func encodes(name string) bool {
	return atBottom(name) || within(name, "rpc/wire") ||
		slices.Contains([]string{"rpc", "rpc/internal/sock", "rpc/mpack", "rpc/service", "learner/engine/config"}, name)
}

// The packages in learner import each other only as the table of groups in
// docs/architecture.md allows, and the package comment of learner names the public ones.
func TestGroupsOfLearner(t *testing.T) {
	need.Long(t)
	t.Parallel()
	groups, allowed := map[string]string{}, map[string][]string{} // by folder, and by group
	for _, row := range groupRows.FindAllStringSubmatch(harness.ReadFile(t, "docs/architecture.md"), -1) {
		allowed[row[1]] = append(strings.Split(strings.TrimSpace(row[3]), ", "), row[1])
		for _, span := range codeSpans.FindAllStringSubmatch(row[2], -1) {
			groups[path.Join("learner", span[1])] = row[1]
		}
	}
	group := func(name string) string {
		for folder := name; ; folder = path.Dir(folder) {
			if groups[folder] != "" || path.Dir(folder) == "learner" || folder == "learner" {
				return groups[folder]
			}
		}
	}
	exceptions := map[string][]string{"learner/features/fv": {"learner/supervised/adaptive/neural"}, "learner": {"learner/features/skew"}}
	imports := ownPackages(t, "Imports")
	for name, others := range imports {
		if !within(name, "learner") {
			continue
		}
		own := group(name)
		if own == "" {
			t.Errorf("%s is in no group", name)
			continue
		}
		for _, other := range others {
			networked := within(other, "coord", "rpc") && other != "rpc/mpack"
			if networked && own != "node" && own != "assembly" ||
				within(other, "learner") && !slices.Contains(allowed[own], group(other)) && !slices.Contains(exceptions[name], other) {
				t.Errorf("%s, of the group %s, must not import %s", name, own, other)
			}
		}
	}
	_, comment, _ := strings.Cut(harness.ReadFile(t, "learner/doc.go"), "# Packages")
	comment, _, _ = strings.Cut(comment, "# Locks")
	names := slices.Collect(maps.Keys(imports))
	for folder := range groups {
		if !slices.ContainsFunc(names, func(name string) bool { return within(name, folder) }) {
			t.Errorf("there is no package in %s", folder)
		}
		if path.Dir(folder) == "learner" && !strings.Contains(comment, " "+path.Base(folder)) {
			t.Errorf("the package comment of learner does not name %s", folder)
		}
	}
}

// groupRows matches a group's name, its packages, and the groups that it may import.
var groupRows = regexp.MustCompile("(?m)^\\| (\\w+) \\|[^|\n]+\\| (`[^|\n]+)\\|([^|\n]*)\\|$")

// ownPackages returns the packages of the project, each with those of the project
// in a field of go list.
func ownPackages(t *testing.T, field string) map[string][]string {
	t.Helper()
	out, err := listings[field]()
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[string][]string)
	for line := range strings.Lines(string(out)) {
		var own []string
		for _, name := range strings.Fields(line) {
			if name, ok := strings.CutPrefix(name, "github.com/jubatus/jubatus-go/"); ok {
				own = append(own, name)
			}
		}
		all[own[0]] = own[1:]
	}
	return all
}

// listings has the output of go list for each field. It takes a second, so the tests share it.
var listings = map[string]func() ([]byte, error){"Imports": listOnce("Imports"), "Deps": listOnce("Deps")}

func listOnce(field string) func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) {
		list := exec.Command("go", "list", "-f", "{{.ImportPath}}{{range ."+field+"}} {{.}}{{end}}", "./...")
		list.Dir = harness.Path(".")
		return list.Output()
	})
}

// within reports whether a package is one of the folders or in one.
func within(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") })
}
