package compat

// This file checks that the names in the latest release's user docs still exist. The docs come from git's history.

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// releasedPage returns a file of the latest release.
func releasedPage(t testing.TB, path string) string {
	t.Helper()
	text, err := git("show", resolve(t, latest.commit)+":"+path)
	if err != nil {
		t.Fatalf("the release %s lacks %s: %v", latest.number, path, err)
	}
	return string(text)
}

// userPages returns the user docs of the latest release, by their paths.
func userPages(t testing.TB) map[string]string {
	t.Helper()
	paths, err := git("ls-tree", "-r", "--name-only", resolve(t, latest.commit), "README.md", "docs")
	check(t, err)

	pages := map[string]string{}
	for path := range strings.FieldsSeq(string(paths)) {
		internal := strings.HasPrefix(path, "docs/internals/") || path == "docs/architecture.md"
		if filepath.Ext(path) == ".md" && !internal {
			pages[path] = releasedPage(t, path)
		}
	}
	return pages
}

// sections returns the parts of a page by their headings, which begin with a pattern.
func sections(page, marks string) map[string]string {
	parts := map[string]string{}
	for _, part := range regexp.MustCompile(`(?m)^`+marks+` `).Split(page, -1)[1:] {
		heading, text, _ := strings.Cut(part, "\n")
		parts[heading] = text
	}
	return parts
}

// captures returns the first group of each match of a pattern.
func captures(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// Each command still has a help text, with the same options and defaults.
func TestDocumentedOptions(t *testing.T) {
	t.Parallel()
	helps := sections(releasedPage(t, "docs/options.md"), "###?")
	p, found := current(t), promises{}
	help := func(command string) (text string, exists bool) {
		words := strings.Fields(command)[1:]
		// The original's programs print their usage to standard error. Only the text shows whether the command exists.
		out, _ := p.command(t.Context(), []any{words, "--help"}).CombinedOutput()
		exists = regexp.MustCompile(`(?m)^(usage: (.* )?|   jubatus )` + strings.Join(words, " ") + ` `).Match(out)
		found.keptIf(exists, "command "+command)
		return string(out), exists
	}

	for command, was := range helps {
		is, exists := help(command)
		if !exists {
			continue
		}
		present := optionsIn(command, is)
		for name, value := range optionsIn(command, was) {
			now, exists := present[name]
			found.keptIf(exists, "option "+command+" "+name)
			if exists && value != "" && strings.HasPrefix(name, "--") {
				found.keptIfEqual(now, value, "default "+command+" "+name)
			}
		}
	}
	// The page has only the classifier's server and proxy, which stand for those of all engines.
	for engine := range documentedMethods(t) {
		if engine != allEngines && engine != unnamed {
			help("jubatus juba" + engine)
			help("jubatus juba" + engine + "_proxy")
		}
	}

	found.expect(t, "command", 70)
	found.expect(t, "option", 500)
	found.expect(t, "default", 100)
}

var (
	// optionLine matches the names of an option in a help text, and the rest of its line. Examples are indented further.
	optionLine = regexp.MustCompile(`(?m)^(?: {2,3}| {6})(-[-\w?]\S*(?: \S+)*)  +(.*)$`)
	// literalDefault matches a default that is a value, and not a description.
	literalDefault = regexp.MustCompile(`\(default: (\S+)\)$|\[=(\S+)\]\)$`)
)

// optionsIn returns the options of a command's help text, with their literal defaults or "".
func optionsIn(command, help string) map[string]string {
	options := map[string]string{}
	for _, line := range optionLine.FindAllStringSubmatch(help, -1) {
		value := ""
		if match := literalDefault.FindStringSubmatch(line[2]); match != nil {
			value = match[1] + match[2]
		}
		for _, name := range captures(`(?:^|, )(-[-\w?]+)`, line[1]) {
			if !strings.HasPrefix(command, "jubatus juba") { // only the original's programs take just one spelling
				name = strings.ReplaceAll(name, "_", "-")
			}
			options[name] = value
		}
	}
	return options
}

// The headings in docs/methods.md that are not those of an engine.
const (
	allEngines = "All engines"
	unnamed    = "Methods without the cluster's name"
	structs    = "Structs"
)

// documentedMethods returns the entries of the release's methods, by the heading of their section and their name.
func documentedMethods(t testing.TB) map[string]map[string]string {
	all := map[string]map[string]string{}
	for heading, section := range sections(releasedPage(t, "docs/methods.md"), "##") {
		if heading == structs {
			continue
		}
		all[heading] = map[string]string{}
		for title, entry := range sections(section, "###") {
			name, _, _ := strings.Cut(strings.Trim(title, "`"), "(")
			all[heading][name] = entry
		}
	}
	return all
}

// fieldsIn returns the names and types of the arguments or fields in an entry of docs/methods.md.
func fieldsIn(entry string) (fields []string) {
	for _, match := range regexp.MustCompile("(?m)^\\* (?:Optional )?`(\\w+)` \\(`([^`]+)`").FindAllStringSubmatch(entry, -1) {
		fields = append(fields, match[1]+" "+match[2])
	}
	return fields
}

func describeFields(fields []service.Field) (described []string) {
	for _, f := range fields {
		described = append(described, f.Name+" "+f.Type.String())
	}
	return described
}

// Each method has the same arguments, result and role. Structs begin with the same fields.
func TestDocumentedMethods(t *testing.T) {
	t.Parallel()
	const signature = "%q returning %s for the role %s"
	tables := map[string][]service.Method{allEngines: service.Common(), unnamed: service.Unnamed()}
	for _, s := range service.Services() {
		tables[s.Type] = s.Methods
	}

	found := promises{}
	for heading, methods := range documentedMethods(t) {
		present := map[string]string{}
		for _, m := range tables[heading] {
			role := m.Role.String()
			if m.Query {
				role = "query"
			}
			present[m.Name] = fmt.Sprintf(signature, describeFields(m.Args), []string{m.Result.Type.String()}, []string{role})
		}
		for name, entry := range methods {
			want := fmt.Sprintf(signature, fieldsIn(entry), captures("\\* Result \\(`([^`]+)`", entry), captures("\\* Role `(\\w+)`", entry))
			found.keptIfEqual(present[name], want, "method "+qualified(heading, name))
		}
	}

	present := map[string][]string{}
	for _, s := range service.Structs() {
		present[s.Name] = describeFields(slices.Concat(s.Fields, optional.All(s.Name)))
	}
	for title, entry := range sections(sections(releasedPage(t, "docs/methods.md"), "##")[structs], "###") {
		name, want := strings.Trim(title, "`"), fieldsIn(entry)
		first := present[name][:min(len(present[name]), len(want))]
		found.keptIfEqual(strings.Join(first, ", "), strings.Join(want, ", "), "struct "+name)
	}

	found.expect(t, "method", 100)
	found.expect(t, "struct", 20)
}

// qualified returns the name of a method, with its engine if it has one.
func qualified(heading, method string) string {
	if heading == allEngines || heading == unnamed {
		return method
	}
	return heading + "." + method
}

// Metrics are taken from the source, because a process reports many of them only in certain states.
func TestDocumentedMetrics(t *testing.T) {
	t.Parallel()
	page := releasedPage(t, "docs/monitoring/metrics.md")
	types := map[string]string{"Counter": "counter", "Gauge": "gauge", "NewDesc": "histogram"}
	present := map[string]string{}
	inspectSource(t, root, func(n ast.Node) {
		if function, args := callOf(n); types[function] != "" && len(args) > 0 {
			present[literal(args[0])] = types[function]
		}
	})

	found := promises{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) \\|").FindAllStringSubmatch(page, -1) {
		found.keptIfEqual(present[row[1]], row[2], "metric "+row[1])
	}
	found.expect(t, "metric", 80)
}

// variablePattern matches the names of environment variables.
const variablePattern = `\b(JUBATUS_[A-Z_]*[A-Z]|XDG_[A-Z_]+|ZK)\b`

// The docs also name variables of tests. Those are not in the release's program, client or deployment files.
func TestDocumentedVariables(t *testing.T) {
	t.Parallel()
	pages := strings.Join(slices.Collect(maps.Values(userPages(t))), "\n")
	released, present := variablesIn(t, checkout(t, latest.commit)), variablesIn(t, root)

	found := promises{}
	for _, name := range captures(variablePattern, pages) {
		if released[name] {
			found.keptIf(present[name], "variable "+name)
		}
	}
	found.expect(t, "variable", 15)
}

// variablesIn returns the environment variables that a source tree uses. A help text or a comment does not count.
func variablesIn(t *testing.T, dir string) map[string]bool {
	used := map[string]bool{}
	inspectSource(t, dir, func(n ast.Node) { used[literal(n)] = true })

	others := slices.Concat(glob(t, dir, "rpc/python/jubatus/*.py"), glob(t, dir, "docs/deploy/package/*.service"))
	for _, path := range others {
		for _, name := range captures(`["$]`+variablePattern, string(readFile(t, path))) {
			used[name] = true
		}
	}
	return used
}

// The docs do not say which processes have a route, so the release's own processes show that.
func TestDocumentedRoutes(t *testing.T) {
	t.Parallel()
	page := releasedPage(t, "docs/http.md")
	routes := captures("(?m)^\\| `((?:GET|POST) /[^`?]*)", page)
	for _, cell := range captures("(?m)^\\| (`/[^|]*)\\|", page) {
		for _, path := range captures("`([^`]+)`", cell) {
			routes = append(routes, "GET "+path)
		}
	}

	released, present := latest.program(t).answeredRoutes(t, routes), current(t).answeredRoutes(t, routes)
	found := promises{}
	for _, route := range routes {
		if !slices.Contains(released, "server "+route) {
			t.Errorf("the release's server does not answer %s, so the test cannot guard it", route)
		}
	}
	for _, route := range released {
		found.keptIf(slices.Contains(present, route), "route "+route)
	}
	found.expect(t, "route", 30)
}

// answeredRoutes returns those of some routes that a server, a proxy and an agent have, each after the kind of its process.
func (p program) answeredRoutes(t *testing.T, routes []string) (answered []string) {
	e := p.startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())
	config := writeFile(t, []byte(`{"method": "adaptive"}`), t.TempDir(), configFile)
	server := e.server(t, "classifier", "routes", porttest.Reserve(t, 1), "-f", config, "--pprof").ready(t)
	proxy := e.proxy(t, "classifier", "--pprof").ready(t)
	c := dial(t, proxy.addr)
	waitUntil(t, "the proxy has the server", func() bool {
		_, err := newExchange(t, "get_labels", "routes").send(t.Context(), c)
		return err == nil
	})

	example := strings.NewReplacer("pprof/NAME", "pprof/heap", "NAME", "routes", "METHOD", "get_labels")
	for kind, s := range map[string]*process{"server": server, "proxy": proxy, "agent": e.agent} {
		for _, route := range routes {
			method, path, _ := strings.Cut(example.Replace(route), " ")
			if kind == "proxy" && path == "/v1/get_labels" { // which needs a cluster's name
				path = "/v1/get_proxy_status"
			}
			status, body := request(method, "http://"+s.addr+path)
			if status == 0 {
				t.Fatalf("%s %s: %s", kind, route, body)
			}
			if status != http.StatusNotFound && status != http.StatusMethodNotAllowed {
				answered = append(answered, kind+" "+route)
			}
		}
	}
	return answered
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
