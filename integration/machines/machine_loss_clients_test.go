package machines

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/internal/wait"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// printedClient has the settings that "jubatus client" has printed for a model, whose name is its type.
type printedClient struct {
	typ, dir, token string
	expression      string // that connects in Python
	addresses       string
}

var (
	printedConnect = regexp.MustCompile(`jubatus\.connect\("([^"]+)".*?\]\)`)
	printedToken   = regexp.MustCompile(`JUBATUS_TOKEN=(\S+)`)
)

// printClient runs the script of "jubatus client" on another machine.
func printClient(t testing.TB, from, on *harness.Machine, typ string) printedClient {
	script := from.Run(t, "jubatus", "client", typ)
	on.Run(t, "sh", "-ec", script)

	connect := printedConnect.FindStringSubmatch(script)
	return printedClient{typ: typ, dir: on.Dir, token: printedToken.FindStringSubmatch(script)[1], expression: connect[0], addresses: connect[1]}
}

// keyedCall executes the verb "update" or "query" for a key. The right answer to both is 1.
type keyedCall func(verb, key string) (int, error)

func (p printedClient) dial(t testing.TB) *goclient.Client {
	certificates, err := goclient.Certificates(filepath.Join(p.dir, "jubatus-tls"))
	if err != nil {
		t.Fatal(err)
	}

	c := goclient.Dial(p.addresses, certificates, goclient.Token(p.token))
	t.Cleanup(func() { c.Close() })
	return c
}

func (p printedClient) inGo(t testing.TB) keyedCall {
	c := p.dial(t)
	datum := goclient.Datum{"x": 1}
	return func(verb, key string) (int, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second) // as in Python
		defer cancel()

		switch verb + " " + p.typ {
		case "update classifier":
			return c.Classifier(p.typ).Train(ctx, goclient.Example{Label: key, Data: datum})
		case "update recommender":
			return 1, c.Recommender(p.typ).UpdateRow(ctx, key, datum)
		case "update graph":
			_, err := c.Graph(p.typ).CreateEdge(ctx, key, goclient.Edge{Source: key, Target: "hub"})
			return 1, err
		case "query classifier":
			scores, err := c.Classifier(p.typ).Classify(ctx, datum)
			return len(scores), err
		case "query recommender":
			row, err := c.Recommender(p.typ).DecodeRow(ctx, key)
			return len(row), err
		default:
			node, err := c.Graph(p.typ).GetNode(ctx, key)
			return len(node.OutEdges), err
		}
	}
}

func (p printedClient) inPython(t *testing.T) keyedCall {
	script := harness.Path("integration/python/survivor.py")
	cmd := harness.Python(t.Context(), t, script, p.expression, p.typ)
	cmd.Dir = p.dir
	cmd.Env = append(cmd.Env, "JUBATUS_TOKEN="+p.token)
	cmd.Stderr = os.Stderr

	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it

	answers := bufio.NewScanner(out)
	return func(verb, key string) (int, error) {
		fmt.Fprintln(in, verb, key)
		answers.Scan()
		n, err := strconv.Atoi(answers.Text())
		if err != nil {
			return 0, fmt.Errorf("python: %q", answers.Text())
		}
		return n, nil
	}
}

// application updates and queries one model, each with a client of its own, so that a hanging update delays no query.
type application struct {
	name, typ      string
	writer, reader keyedCall

	mu      sync.Mutex
	keys    []string        // one for each acknowledged update
	unknown map[string]bool // the keys whose last update has failed
	queries int
	longest time.Duration // of a query
}

const applicationPause = 250 * time.Millisecond

// write sends updates until ctx ends. Each row and edge has a new key. A label is used ten times, but
// never after a failure, which would hide an update that counts twice.
func (a *application) write(ctx context.Context) {
	var key string
	var err error
	for n := 0; wait.Sleep(ctx, applicationPause); n++ {
		if a.typ != "classifier" || n%10 == 0 || err != nil {
			key = fmt.Sprint(a.name, n)
		}
		_, err = a.writer("update", key)

		a.mu.Lock()
		if err == nil {
			a.keys = append(a.keys, key)
		} else {
			a.unknown[key] = true
		}
		a.mu.Unlock()
	}
}

// read queries the latest key and a random one until ctx ends.
func (a *application) read(ctx context.Context, t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for wait.Sleep(ctx, applicationPause) {
		keys := a.acknowledged()
		if len(keys) > 0 {
			a.query(t, a.reader, keys[len(keys)-1])
			a.query(t, a.reader, keys[random.IntN(len(keys))])
		}
	}
}

func (a *application) query(t *testing.T, call keyedCall, key string) {
	began := time.Now()
	if n, err := call("query", key); n != 1 || err != nil {
		t.Errorf("%s: the %s's query of %s returns %d after %v: %v", began.Format(time.StampMilli), a.typ, key, n, time.Since(began), err)
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.queries++
	a.longest = max(a.longest, time.Since(began))
}

func (a *application) acknowledged() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.keys)
}

// counts returns the number of acknowledged updates of each key.
func (a *application) counts() map[string]uint64 {
	counts := map[string]uint64{}
	for _, key := range a.acknowledged() {
		counts[key]++
	}
	return counts
}
