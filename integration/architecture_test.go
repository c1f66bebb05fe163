package integration

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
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
		case within(name, "coord"):
			forbidden = func(other string) bool { return !within(other, "coord", "internal") }
		case within(name, "rpc") && !within(name, "rpc/client", "rpc/python", "rpc/web"):
			forbidden = func(other string) bool { return !within(other, "rpc", "internal") }
		case !within(name, "cmd", "learner/embedded", "internal/backup", "internal/testkit") && slices.Contains(needed, "coord"):
			forbidden = func(other string) bool { return slices.Contains(engines, other) }
		default:
			continue
		}
		if i := slices.IndexFunc(needed, forbidden); i >= 0 {
			t.Errorf("%s must not depend on %s", name, needed[i])
		}
	}
}

// ownPackages returns the packages of the project, each with those of the project
// in a field of go list.
func ownPackages(t *testing.T, field string) map[string][]string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.ImportPath}}{{range ."+field+"}} {{.}}{{end}}", "./...")
	list.Dir = ".."
	out, err := list.Output()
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

// within reports whether a package is one of the folders or in one.
func within(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") })
}
