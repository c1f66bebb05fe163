// Package envtest separates tests from the servers, clusters and settings of the user who runs them.
package envtest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Tests are those of a package, usually a *testing.M.
type Tests interface{ Run() int }

// Isolate returns tests that run with empty state directories, without the variables that configure
// Jubatus or etcd, and without a web proxy for loopback addresses. TestMain calls it:
//
//	func TestMain(m *testing.M) { os.Exit(envtest.Isolate(m).Run()) }
//
// This also applies to programs that the tests build with package programtest.
func Isolate(tests Tests) Tests { return isolated{tests} }

type isolated struct{ tests Tests }

func (i isolated) Run() int {
	code, err := i.run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "isolate the tests:", err)
		return 1
	}
	return code
}

func (i isolated) run() (code int, err error) {
	if err := resolveTempDir(); err != nil {
		return 0, err
	}

	dir, err := os.MkdirTemp("", "jubatus-state-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	if err := isolate(dir); err != nil {
		return 0, err
	}

	return i.tests.Run(), nil
}

// resolveTempDir removes links from the path of the temporary folder, which has one on macOS. Servers report
// their paths without links, and tests compare these with the ones that they have passed.
func resolveTempDir() error {
	resolved, err := filepath.EvalSymlinks(os.TempDir())
	if err != nil {
		return err
	}
	return os.Setenv("TMPDIR", resolved)
}

func isolate(dir string) error {
	files.SystemStateDir = filepath.Join(dir, "system")
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); configuresProgram(name) {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	// Unlike Go, curl and Python use a proxy for loopback. The go command may need it for modules.
	direct := "localhost,127.0.0.1,127.0.0.0/8,::1"
	if others := cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY")); others == "*" {
		direct = others
	} else if others != "" {
		direct += "," + others
	}
	return errors.Join(os.Setenv("XDG_STATE_HOME", dir), os.Setenv("no_proxy", direct), os.Setenv("NO_PROXY", direct))
}

// configuresProgram reports whether a variable is meant for Jubatus, etcd or etcdctl, and not for tests.
func configuresProgram(name string) bool {
	if strings.HasPrefix(name, "JUBATUS_") {
		return !strings.HasPrefix(name, "JUBATUS_TEST_") && !slices.Contains(testVariables, name)
	}
	return name == "ZK" || strings.HasPrefix(name, "ETCD_") || strings.HasPrefix(name, "ETCDCTL_")
}

// testVariables configure tests, although their names do not begin with JUBATUS_TEST_.
var testVariables = []string{
	"JUBATUS_FAISS_PYTHON", "JUBATUS_IMPLICIT_PYTHON", "JUBATUS_QUALITY", "JUBATUS_RIVER_PYTHON",
	"JUBATUS_TAKE_PICTURES", "JUBATUS_TORTURE", "JUBATUS_VW_PYTHON",
}
