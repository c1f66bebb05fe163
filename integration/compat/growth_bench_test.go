package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// growthCase is the updates of a recommended method, spread over a number of keys.
type growthCase struct {
	engine     string
	keyName    string
	rows, keys int // the usual size

	setUp  func(key string) httpCall // may be nil
	update func(s step, keys int) httpCall
}

// key returns one of some keys, which arrive in turns.
func (s step) key(keys int) string { return fmt.Sprint("key", s.n%keys, "x") }

// keyed is a point with a category.
func (s step) keyed(keys int) object {
	row := s.point()
	row["customer"] = s.key(keys)
	return row
}

var growthCases = []growthCase{
	{"classifier", "labels", 5000, 20, nil, func(s step, keys int) httpCall {
		return post("train", []any{s.key(keys), s.keyed(keys)})
	}},
	{"regression", "categories", 10_000, 500, nil, func(s step, keys int) httpCall {
		return post("train", []any{s.n % keys % 7, s.keyed(keys)})
	}},
	{"recommender", "users", 10_000, 200, nil, func(s step, keys int) httpCall {
		return post("update_row", s.key(keys), object{fmt.Sprint("item", s.IntN(1+s.IntN(5000))): 1})
	}},
	{"nearest_neighbor", "dimensions", 5000, 32, nil, func(s step, keys int) httpCall {
		return post("set_row", s.id(), s.grouped(100, keys))
	}},
	{"anomaly", "hosts", 20_000, 30, nil, func(s step, keys int) httpCall { return post("add", s.keyed(keys)) }},
	{"clustering", "dimensions", 5000, 10, nil, func(s step, keys int) httpCall {
		return post("push", []any{s.id(), s.grouped(10, keys)})
	}},
	{"stat", "keys", 10_000, 500, nil, func(s step, keys int) httpCall { return post("push", s.key(keys), s.around(10, 1)) }},
	{"graph", "nodes", 10_000, 500, nil, func(s step, keys int) httpCall {
		return post("create_edge", s.key(keys), object{"source": s.key(keys), "target": newStep(s.IntN(keys)).key(keys)})
	}},
	{"burst", "keywords", 10_000, 200, func(key string) httpCall { return post("add_keyword", []any{key, 2, 1}) },
		func(s step, keys int) httpCall { return post("add_documents", []any{s.n / 100, s.key(keys)}) }},
	{"bandit", "arms", 5000, 20, func(key string) httpCall { return post("register_arm", key) },
		func(s step, keys int) httpCall { return post("train", []any{s.key(keys), s.IntN(2), s.point()}) }},
	{"weight", "categories", 10_000, 500, nil, func(s step, keys int) httpCall { return post("update", s.keyed(keys)) }},
}

// BenchmarkGoalGrowth prints how the cost of each recommended method grows with ten times the rows, and with ten
// times the keys. It does the same for the number of models on a machine.
func BenchmarkGoalGrowth(b *testing.B) {
	for _, c := range growthCases {
		b.Run(c.engine, func(b *testing.B) {
			usual := c.cost(b, c.rows, c.keys)
			c.cost(b, 10*c.rows, c.keys).compare(b, c.engine, c.rows, "rows", usual)
			c.cost(b, c.rows, 10*c.keys).compare(b, c.engine, c.keys, c.keyName, usual)
		})
	}

	b.Run("models", func(b *testing.B) {
		cost := func(models int) growthCost {
			c := startTrickle(b, models, "--max_servers", "100")
			return growthCost{c.cost(b), megabytes(b, "RssAnon", c.pids...)}
		}
		usual, large := cost(10), cost(100)
		large.compare(b, "a machine", 10, "models", usual)
		goal.Report("percent of a core for 100 models with an update a second each", 100*large.seconds)
		goal.Report("MB of these", large.megabytes)
	})
}

type growthCost struct{ seconds, megabytes float64 }

// compare reports the cost at ten times a usual size.
func (c growthCost) compare(b *testing.B, subject string, size int, unit string, usual growthCost) {
	const limit = 20 // a quadratic cost gives 100
	sizes := fmt.Sprintf("%d %s / %d", 10*size, unit, size)
	goal.AtMost(b, subject+": CPU time of "+sizes, c.seconds/usual.seconds, limit)
	goal.AtMost(b, subject+": memory of "+sizes, c.megabytes/usual.megabytes, limit)
}

// cost returns a new server's CPU time for the updates, and its peak memory.
func (c growthCase) cost(b *testing.B, rows, keys int) growthCost {
	p, port := current(b), porttest.Reserve(b, 1)
	config := writeFile(b, []byte(p.run(b, "config", c.engine)), b.TempDir(), configFile)
	s := p.listen(b, "juba"+c.engine, port, "-f", config, "--state", b.TempDir(), "--max_model", 4<<30, "--timeout", 600).ready(b)
	defer s.stop(b, syscall.SIGKILL)

	var setUp, updates []httpCall
	for i := range keys {
		if c.setUp != nil {
			setUp = append(setUp, c.setUp(newStep(i).key(keys)))
		}
	}
	for i := range rows {
		updates = append(updates, c.update(newStep(i), keys))
	}

	pid := s.cmd.Process.Pid
	before := processorSeconds(b, pid)
	stream(b, s.addr, setUp)
	stream(b, s.addr, updates)
	return growthCost{processorSeconds(b, pid) - before, megabytes(b, "VmHWM", pid)}
}

// httpCall is a method with the body of its request.
type httpCall struct {
	method string
	body   any
}

func post(method string, args ...any) httpCall {
	if len(args) == 1 {
		return httpCall{method, args[0]}
	}
	return httpCall{method, args}
}

// stream makes calls of one method in a single request. All must succeed.
func stream(b *testing.B, addr string, calls []httpCall) {
	if len(calls) == 0 {
		return
	}
	var lines bytes.Buffer
	for _, c := range calls {
		check(b, json.NewEncoder(&lines).Encode(c.body))
	}
	response, err := httpClient.Post("http://"+addr+"/v1/"+calls[0].method, "application/x-ndjson", &lines)
	check(b, err)
	defer response.Body.Close()

	results := json.NewDecoder(response.Body)
	for _, c := range calls {
		var result any
		check(b, results.Decode(&result))
		if fields, _ := result.(object); fields["error"] != nil {
			b.Fatalf("%s %v: %v", c.method, c.body, fields["error"])
		}
	}
}

// megabytes returns the sum of a field in the status of some processes.
func megabytes(b *testing.B, field string, pids ...int) (sum float64) {
	for _, pid := range pids {
		_, rest, _ := strings.Cut(string(readFile(b, "/proc", strconv.Itoa(pid), "status")), field+":")
		var kilobytes float64
		_, err := fmt.Sscan(rest, &kilobytes)
		check(b, err)
		sum += kilobytes / 1024
	}
	return sum
}
