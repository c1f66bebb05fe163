// Command notices prints the licenses of the Go modules in the program, for
// docs/third-party.txt. Run it with go generate ./internal/tools/notices.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:generate sh -c "go run . > ../../../docs/third-party.txt"

const program = "github.com/jubatus/jubatus-go/cmd/jubatus"

// module is a part of `go list -json` for a package.
type module struct{ Path, Version, Dir string }

// notice is a text that applies to several modules.
type notice struct {
	text    string
	modules []string
}

func main() {
	if err := run(os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func run(w io.Writer) error {
	modules, err := dependencies()
	if err != nil {
		return err
	}
	notices, err := collect(modules)
	if err != nil {
		return err
	}
	fmt.Fprint(w, "The program jubatus contains these Go modules. Each list of modules is followed by their license or notice.\n")
	for _, n := range notices {
		line := strings.Repeat("=", 80)
		fmt.Fprintf(w, "\n%s\n%s\n%s\n\n%s\n", line, strings.Join(n.modules, "\n"), line, n.text)
	}
	return nil
}

// dependencies returns the modules of the program on Linux, and Go itself.
func dependencies() ([]module, error) {
	cmd := exec.Command("go", "list", "-deps", "-json=Module", program)
	cmd.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list modules: %w", err)
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("find Go: %w", err)
	}
	modules := []module{{Path: "Go's standard library", Dir: strings.TrimSpace(string(root))}}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct{ Module *module }
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return modules, nil
		} else if err != nil {
			return nil, fmt.Errorf("list modules: %w", err)
		}
		if p.Module != nil && p.Module.Version != "" && !slices.Contains(modules, *p.Module) {
			modules = append(modules, *p.Module)
		}
	}
}

var noticeFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|copyright|notice|patents)(\.|$)`)

// collect returns the notices of modules, in the order of the modules.
func collect(modules []module) ([]*notice, error) {
	slices.SortFunc(modules, func(a, b module) int { return strings.Compare(a.Path, b.Path) })
	var notices []*notice
	byText := make(map[string]*notice)
	for _, m := range modules {
		entries, err := os.ReadDir(m.Dir)
		if err != nil {
			return nil, err
		}
		found := false
		for _, e := range entries {
			if e.IsDir() || !noticeFile.MatchString(e.Name()) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(m.Dir, e.Name()))
			if err != nil {
				return nil, err
			}
			found = true
			key := strings.Join(strings.Fields(string(text)), " ")
			n := byText[key]
			if n == nil {
				n = &notice{text: strings.Trim(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n")}
				byText[key] = n
				notices = append(notices, n)
			}
			n.modules = append(n.modules, strings.TrimSpace(m.Path+" "+m.Version))
		}
		if !found {
			return nil, fmt.Errorf("%s has no license", m.Path)
		}
	}
	return notices, nil
}
