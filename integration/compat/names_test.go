package compat

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/listtest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/learner/service"
)

func TestMethodsAreKept(t *testing.T) {
	t.Parallel()
	var lines []string
	describe := func(prefix string, methods []service.Method) {
		for _, m := range methods {
			lines = append(lines, fmt.Sprintf("%s.%s(%s) %s, role %s", prefix, m.Name, describeFields(m.Args), m.Result.Type, m.Role))
		}
	}
	describe("common", service.Common())
	describe("unnamed", service.Unnamed())
	for _, s := range service.Services() {
		describe(s.Type, s.Methods)
	}
	for _, s := range service.Structs() {
		lines = append(lines, fmt.Sprintf("struct %s {%s}", s.Name, describeFields(s.Fields)))
	}
	listtest.Check(t, "testdata/methods.txt", lines)
}

func describeFields(fields []service.Field) string {
	var list []string
	for _, f := range fields {
		list = append(list, f.Name+" "+f.Type.String())
	}
	return strings.Join(list, ", ")
}

func TestPythonNamesAreKept(t *testing.T) {
	t.Parallel()
	need.Tools(t, "python3")
	cmd := exec.CommandContext(t.Context(), "python3", "-I", "-S", "-B", "testdata/python_names.py", root+"/rpc/python")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	listtest.Check(t, "testdata/python.txt", strings.Split(strings.TrimSpace(string(out)), "\n"))
}

// Metrics are taken from the source, because a process reports many of them only in
// certain states.
func TestMetricsAreKept(t *testing.T) {
	t.Parallel()
	kinds := map[string]string{"Counter": "counter", "Gauge": "gauge", "NewDesc": "other"}
	var lines []string
	inspectSource(t, root, func(n ast.Node) {
		function, args := callOf(n)
		if kinds[function] == "" || len(args) < 2 || !strings.HasPrefix(literal(args[0]), "jubatus_") {
			return
		}
		var labels []string
		for _, a := range args[2:] {
			for n := range ast.Preorder(a) {
				if label := literal(n); label != "" {
					labels = append(labels, label)
				}
			}
		}
		slices.Sort(labels)
		lines = append(lines, fmt.Sprintf("%s{%s} %s", literal(args[0]), strings.Join(labels, ","), kinds[function]))
	})
	listtest.Check(t, "testdata/metrics.txt", lines)
}

func TestEnvironmentVariablesAreKept(t *testing.T) {
	t.Parallel()
	variable := regexp.MustCompile(`^(JUBATUS_[A-Z_]*[A-Z]|XDG_[A-Z_]+|ZK|NOTIFY_SOCKET)$`)
	var lines []string
	inspectSource(t, root, func(n ast.Node) {
		if name := literal(n); variable.MatchString(name) {
			lines = append(lines, name)
		}
	})
	listtest.Check(t, "testdata/variables.txt", lines)
}

// Each route in the list or in the source is requested from a server, a proxy and an agent.
func TestRoutesAreKept(t *testing.T) {
	t.Parallel()
	const list = "testdata/routes.txt"
	routes := map[string]bool{}
	for _, line := range listtest.Read(t, list) {
		_, route, _ := strings.Cut(line, " ")
		routes[route] = true
	}
	inspectSource(t, root+"/rpc/web", func(n ast.Node) {
		if function, args := callOf(n); (function == "Handle" || function == "HandleFunc") && len(args) == 2 {
			switch pattern := literal(args[0]); {
			case strings.Contains(pattern, " /"):
				routes[pattern] = true
			case strings.HasPrefix(pattern, "/"):
				routes["GET "+pattern], routes["POST "+pattern] = true, true
			}
		}
	})
	delete(routes, "GET /") // the handler of unknown paths; the home page is /{$}
	delete(routes, "POST /")

	p := current(t)
	e := p.startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	config := writeFile(t, []byte(`{"method": "adaptive"}`), t.TempDir(), configFile)
	server := e.server(t, "classifier", "routes", porttest.Reserve(t, 1), "-f", config).ready(t)
	proxy := e.proxy(t, "classifier").ready(t)
	example := strings.NewReplacer("{$}", "", "{name}", "routes", "{method}", "get_labels", "{file}", "main.js")
	var lines []string
	for kind, s := range map[string]*process{"server": server, "proxy": proxy, "agent": e.agent} {
		for route := range routes {
			method, path, _ := strings.Cut(example.Replace(route), " ")
			if kind == "proxy" && path == "/v1/get_labels" { // which needs a cluster's name
				path = "/v1/get_proxy_status"
			}
			status, body := request(method, "http://"+s.addr+path)
			switch {
			case status == 0:
				t.Errorf("%s %s: %s", kind, route, body)
			case status != http.StatusNotFound && status != http.StatusMethodNotAllowed:
				lines = append(lines, kind+" "+route)
			}
		}
	}
	listtest.Check(t, list, lines)
}

// inspectSource visits the syntax of all Go files below dir, except tests and test kits.
func inspectSource(t *testing.T, dir string, visit func(ast.Node)) {
	tests := regexp.MustCompile(`_test\.go$|^(integration|internal/testkit)/|(^|/)(testdata/|\.)`)
	for _, name := range filesIn(t, dir) {
		if filepath.Ext(name) != ".go" || tests.MatchString(name) {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		check(t, err)
		for n := range ast.Preorder(file) {
			visit(n)
		}
	}
}

// callOf returns F and the arguments if n is a call x.F(…).
func callOf(n ast.Node) (function string, args []ast.Expr) {
	if c, ok := n.(*ast.CallExpr); ok {
		if s, ok := c.Fun.(*ast.SelectorExpr); ok {
			return s.Sel.Name, c.Args
		}
	}
	return "", nil
}

// literal returns the value of a string literal, or "" if n is something else.
func literal(n ast.Node) string {
	if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
		value, _ := strconv.Unquote(l.Value) // the parser has checked it
		return value
	}
	return ""
}
