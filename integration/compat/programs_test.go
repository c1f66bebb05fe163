package compat

// This file runs the Go and Python programs of the latest release's user docs with the present packages, and checks the
// other names of both languages that these docs show.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// listing is a program on a page.
type listing struct {
	text   string
	prints string // what the page shows in a block of its own, or ""
}

var codeBlock = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$")

// listings returns the programs of a page whose blocks have one of some languages.
func listings(page string, languages ...string) (all []listing) {
	blocks := codeBlock.FindAllStringSubmatch(page, -1)
	for i, block := range blocks {
		if !slices.Contains(languages, block[1]) {
			continue
		}
		l := listing{text: block[2]}
		if i+1 < len(blocks) && blocks[i+1][1] == "text" {
			l.prints = blocks[i+1][2]
		}
		all = append(all, l)
	}
	return all
}

// stage is the surroundings in which the programs of a page run, one after the other.
type stage struct {
	program
	ports portMap // from those on the page
}

// stages prepare what each page has started before its programs.
var stages = map[string]func(t *testing.T) stage{
	"README.md":                   serveTickets,
	"docs/go.md":                  serveClassifier,
	"docs/guides/forecast.md":     serveNothing,
	"docs/guides/fraud.md":        servePayments,
	"docs/python.md":              serveClassifier,
	"docs/start/ticket-router.md": startTicketCluster,
}

// The ports on the pages.
const serverPort, gatewayPort, guidePort = 9199, 9197, 9300

func (p program) serve(t *testing.T, model string) stage {
	port := porttest.Reserve(t, 1)
	p.start(t, port, "serve", model, "--state", "none", "--port", port, "--timeout", 600).ready(t)
	return stage{p, portMap{serverPort: port}}
}

func serveClassifier(t *testing.T) stage { return current(t).serve(t, "classifier") }

// learnTickets returns the present program with tickets.jubatus in its home.
func learnTickets(t *testing.T) program {
	p := current(t)
	p.run(t, "learn", writeFile(t, []byte(releasedPage(t, "docs/tickets.csv")), p.home, "tickets.csv"), "--label", "queue")
	return p
}

func serveTickets(t *testing.T) stage { return learnTickets(t).serve(t, "tickets.jubatus") }

func serveNothing(t *testing.T) stage { return stage{current(t), portMap{}} }

// servePayments serves a model with the guide's configuration, which has learned the output of the guide's first program.
func servePayments(t *testing.T) stage {
	p, page := current(t), releasedPage(t, "docs/guides/fraud.md")
	payments, err := execute(p.home, nil, "python3", "-c", listings(page, "python")[0].text)
	check(t, err)
	writeFile(t, []byte(payments), p.home, "payments.csv")
	writeFile(t, []byte(listings(page, "json")[0].text), p.home, "payments.json")
	p.run(t, "learn", "payments.csv", "--label", "outcome", "--config", "payments.json")

	s := p.serve(t, "payments.jubatus")
	s.ports[guidePort] = s.ports[serverPort]
	return s
}

func startTicketCluster(t *testing.T) stage {
	p := learnTickets(t)
	agent := porttest.Reserve(t, gatewayOffset+1)
	gateway := agent + gatewayOffset
	p.start(t, agent, "up", "--address", host, "--port", agent, "--coord_port", porttest.Reserve(t, 2), "--gateway_port", gateway).ready(t)
	p.run(t, "model", "create", "tickets", "--from", "tickets.jubatus")

	token := p.run(t, "token", "add", "--name", "helpdesk", "--role", "write", "--model", "tickets")
	writeFile(t, []byte(token), p.home, "helpdesk.token")
	writeFile(t, readFile(t, p.home, machineDir, "tls", "ca.crt"), p.home, "jubatus-tls", "ca.crt")
	return stage{p, portMap{gatewayPort: gateway}}
}

// runListings adds a promise for each program that the user docs have in some languages. It must succeed, and print what its
// page shows. run returns the output of one.
func (p promises) runListings(t *testing.T, languages []string, run func(s stage, text string) (string, error)) {
	for path, page := range userPages(t) {
		var s stage
		for i, l := range listings(page, languages...) {
			if needsDownloads.MatchString(l.text) {
				continue
			}
			if stages[path] == nil {
				t.Fatalf("%s has a program: add the page to stages", path)
			}
			if s.ports == nil {
				s = stages[path](t)
			}

			out, err := run(s, s.ports.replace(l.text))
			if err == nil && l.prints != "" && out != l.prints {
				err = fmt.Errorf("it prints\n%s\nwant\n%s", out, l.prints)
			}
			p[fmt.Sprintf("%s program %d of %s", languages[0], i+1, path)] = err
		}
	}
}

// needsDownloads matches the programs for Spark and for a pretrained model. "task spark" runs today's recipes for the former.
var needsDownloads = regexp.MustCompile(`(?m)^(from|import) (pyspark|huggingface_hub)\b`)

// execute runs a command in a folder with further variables, and returns its standard output.
func execute(dir string, variables []string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*deadline) // it may have to compile the module
	defer cancel()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), variables...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, &stderr)
	}
	return string(out), err
}

// clientMethods returns the documented methods that clients can call, by engine.
func clientMethods(t *testing.T) map[string][]string {
	all, methods := documentedMethods(t), map[string][]string{}
	for engine, own := range all {
		if engine == allEngines || engine == unnamed {
			continue
		}
		for _, section := range []map[string]string{all[allEngines], own} {
			for name, entry := range section {
				if !strings.Contains(entry, "* Role `node`") {
					methods[engine] = append(methods[engine], name)
				}
			}
		}
	}
	return methods
}

func TestDocumentedGo(t *testing.T) {
	need.System(t)
	t.Parallel()
	found := promises{}
	found.runListings(t, []string{"go"}, func(s stage, text string) (string, error) {
		executable := filepath.Join(t.TempDir(), "main")
		if _, err := execute(root, nil, "go", "build", "-o", executable, writeFile(t, []byte(text), executable+".go")); err != nil {
			return "", err
		}
		return execute(s.home, nil, executable)
	})
	found.expectPrograms(t, 2)

	page := releasedPage(t, "docs/go.md")
	packages := map[string]string{"client": "./rpc/client", "embedded": "./learner/embedded", "rpc": "./rpc"}
	for _, name := range captures("`\\*?((?:client|embedded|rpc)\\.[A-Z]\\w*)", page) {
		pkg, symbol, _ := strings.Cut(name, ".")
		_, found["go "+name] = execute(root, nil, "go", "doc", "-c", packages[pkg], symbol)
	}
	// The page names methods, types and fields without their package, too.
	api, err := execute(root, nil, "go", "doc", "-all", packages["client"])
	check(t, err)
	embedded, err := execute(root, nil, "go", "doc", "-all", packages["embedded"])
	check(t, err)
	for _, name := range captures("`([A-Z][a-z]\\w*)[`(]", page) {
		declared := regexp.MustCompile(`(?m)^(func (\(.*?\) )?|type |\t)` + name + `\b`)
		found.keptIf(declared.MatchString(api+embedded), "go "+name)
	}

	for engine, methods := range clientMethods(t) {
		accessor, exists := goMethod(reflect.TypeFor[*client.Client](), engine)
		found.keptIf(exists, "go "+engine)
		if !exists {
			continue
		}
		for _, name := range methods {
			_, exists := goMethod(accessor.Type.Out(0), name)
			found.keptIf(exists, "go "+engine+"."+name)
		}
	}
	found.expect(t, "go", 100)
}

// goMethod returns the method of a type that has a name of the protocol in Go's spelling.
func goMethod(of reflect.Type, name string) (reflect.Method, bool) {
	initialisms := map[string]string{"id": "ID", "l2norm": "L2Norm"}
	spelled := ""
	for word := range strings.SplitSeq(name, "_") {
		if special, ok := initialisms[word]; ok {
			spelled += special
		} else {
			spelled += strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return of.MethodByName(spelled)
}

// expectPrograms fails unless at least some programs have run. It precedes all other promises.
func (p promises) expectPrograms(t *testing.T, least int) {
	t.Helper()
	if len(p) < least {
		t.Errorf("found %d programs in the release's docs, want at least %d", len(p), least)
	}
}

// estimatorPrelude defines what the fragment about estimators takes for granted.
const estimatorPrelude = `from jubatus.estimators import JubatusClassifier
X = new_X = [[0.5], [2.5]] * 10
y = new_y = ["small", "large"] * 10
JubatusClassifier().fit(X, y).save("today.jubatus")
`

// pythonLookup prints those of its arguments that are attributes of the package or of a connection.
const pythonLookup = `import operator, sys
import jubatus, jubatus.embedded, jubatus.estimators
connection = jubatus.connect("localhost:9199")
for name in sys.argv[1:]:
    try:
        operator.attrgetter(name)(sys.modules[__name__])
        print(name)
    except AttributeError:
        pass
`

func TestDocumentedPython(t *testing.T) {
	need.System(t)
	t.Parallel()
	need.Tools(t, "python3")
	path := need.File(t, "rpc/python") + ":" + need.Downloaded(t, "python-tables-2")
	python := func(s stage, text string, args ...string) (string, error) {
		variables := []string{"PYTHONPATH=" + path, "JUBATUS_PROGRAM=" + s.path, "XDG_STATE_HOME=" + s.home}
		return execute(s.home, variables, append([]string{"python3", "-B", "-c", text}, args...)...)
	}

	found := promises{}
	found.runListings(t, []string{"python", "py"}, func(s stage, text string) (string, error) {
		if strings.HasPrefix(text, "JubatusClassifier") {
			text = estimatorPrelude + text
		}
		return python(s, text)
	})
	found.expectPrograms(t, 9)

	page := releasedPage(t, "docs/python.md")
	names := captures("[`(](jubatus\\.[A-Za-z_]+)[`()]", page)
	for _, cell := range captures(`(?m)^\| ([^|]*)\|`, sections(page, "##")["Errors"]) {
		for _, class := range captures("`([A-Z]\\w+)`", cell) {
			names = append(names, "jubatus."+class)
		}
	}
	for _, class := range captures("`(Jubatus[A-Z]\\w+)`", page) {
		names = append(names, "jubatus.estimators."+class)
	}
	for engine, methods := range clientMethods(t) {
		for _, method := range methods {
			names = append(names, "connection."+engine+"."+method)
		}
	}

	s := serveClassifier(t)
	present, err := python(s, s.ports.replace(pythonLookup), names...)
	check(t, err)
	for _, name := range names {
		found.keptIf(slices.Contains(strings.Fields(present), name), "python "+name)
	}
	found.expect(t, "python", 100)
}
