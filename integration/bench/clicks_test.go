package bench

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file measures the CPU time of the recommended classifier on a table like a click log.

const clickRows, clickColumns = 300_000, len(harness.Click{}.Numbers) + len(harness.Click{}.Categories)

// learn --linear takes at most 1.5 times as long as Vowpal Wabbit for a million rows, and no more CPU time.
func BenchmarkGoalClicksLearn(b *testing.B) {
	python := need.VowpalWabbit(b)
	table, examples := clickFiles(b, 1_000_000, clickColumns)
	const load = "import sys, vowpalwabbit"
	const train = load + "; vowpalwabbit.Workspace(arg_list=sys.argv[1:]).finish()"
	var used, elapsed []float64
	for range 7 {
		own, _ := learnClicks(b, table)
		peer := costOf(b, python, "-c", train, "--data", examples, "--bit_precision", "22", "--loss_function", "logistic", "--quiet")
		start := costOf(b, python, "-c", load)
		used = append(used, float64(own.cpu)/float64(peer.cpu-start.cpu))
		elapsed = append(elapsed, float64(own.elapsed)/float64(peer.elapsed-start.elapsed))
	}
	goal.Median(b, "elapsed time of learn --linear / Vowpal Wabbit", elapsed, 1.5)
	goal.Median(b, "the same in CPU time", used, 1)
}

// learn with the network takes no more CPU time for 100,000 rows than LightGBM's training, which does
// not include reading them.
func BenchmarkGoalClicksTrees(b *testing.B) {
	python := need.VowpalWabbit(b)
	if exec.Command(python, "-c", "import lightgbm, pandas").Run() != nil {
		b.Skip("install the Python modules lightgbm and pandas")
	}
	const train = `
import sys, time, lightgbm, pandas
table = pandas.read_csv(sys.argv[1])
labels = table.pop("clicked") == "yes"
table = table.astype({name: "category" for name in table if name.startswith("c")})
began = time.process_time()
lightgbm.train({"objective": "binary", "num_threads": 1, "verbose": -1}, lightgbm.Dataset(table, labels))
print(time.process_time() - began)`
	for _, columns := range []int{len(harness.Click{}.Numbers), clickColumns} {
		table, _ := clickFiles(b, 100_000, columns)
		var ratios []float64
		for range 3 {
			own := costOf(b, harness.Binary(b), "learn", table, "--label", "clicked", "--out", filepath.Join(b.TempDir(), "clicks")).cpu
			out, err := exec.Command(python, "-c", train, table).Output()
			peer, invalid := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
			if err := errors.Join(err, invalid); err != nil {
				b.Fatalf("LightGBM: %v", err)
			}
			ratios = append(ratios, own.Seconds()/peer)
		}
		goal.Median(b, fmt.Sprintf("CPU time of learn / LightGBM's training, %d columns", columns), ratios, 1)
	}
}

// A call by HTTP costs a server little more than one by RPC.
func BenchmarkGoalClicksHTTP(b *testing.B) {
	table, _ := clickFiles(b, clickRows, clickColumns)
	_, model := learnClicks(b, table)
	s := &harness.Server{Addr: porttest.Addr(b)}
	_, port, _ := strings.Cut(s.Addr, ":")
	s.Program = harness.Launch(b, "jubaclassifier", "-m", model, "-b", "127.0.0.1", "-p", port)
	s.Await(b)
	defer s.Stop(b)
	random := rand.New(rand.NewPCG(3, 4))
	for _, test := range []struct {
		what  string
		data  int
		limit float64
	}{{"one datum", 1, 1.6}, {"100 data", 100, 1.3}} {
		data, encoded := make([]map[string]any, test.data), make([][]byte, test.data)
		for i := range data {
			c := harness.NewClick(random)
			data[i], encoded[i] = maps.Collect(c.Columns), c.Encode()
		}
		body, err := json.Marshal(data)
		if err != nil {
			b.Fatal(err)
		}
		byHTTP, byRPC := httpExchange(s.Addr, "/v1/classify", body), rpcExchange(harness.Request("classify", harness.ListOf(encoded...)))
		var ratios []float64
		for range 7 {
			ratios = append(ratios, costOfCall(b, s, byHTTP)/costOfCall(b, s, byRPC))
		}
		goal.Median(b, "CPU time of classify by HTTP / by RPC, "+test.what, ratios, test.limit)
	}
}

// clickFiles writes the same rows as CSV and in the format of Vowpal Wabbit, and returns the paths.
// They have the first columns, which are the numbers and then the categories.
func clickFiles(b *testing.B, rows, columns int) (table, examples string) {
	var csv, vw strings.Builder
	used := map[string]bool{}
	for name := range (harness.Click{}).Columns {
		if len(used) < columns {
			used[name] = true
			csv.WriteString(name + ",")
		}
	}
	csv.WriteString("clicked\n")
	random := rand.New(rand.NewPCG(1, 2))
	for range rows {
		c, label, sign := harness.NewClick(random), "no", "-1"
		if c.Clicked {
			label, sign = "yes", "1"
		}
		vw.WriteString(sign + " |")
		for name, value := range c.Columns {
			if !used[name] {
				break
			}
			fmt.Fprint(&csv, value, ",")
			if x, ok := value.(float64); ok {
				fmt.Fprintf(&vw, " %s:%v", name, x)
			} else {
				fmt.Fprintf(&vw, " %s=%v", name, value)
			}
		}
		csv.WriteString(label + "\n")
		vw.WriteString("\n")
	}
	return harness.WriteFile(b, "clicks.csv", csv.String()), harness.WriteFile(b, "clicks.vw", vw.String())
}

// learnClicks learns a linear model from a table. It returns its cost and the model's path.
func learnClicks(b *testing.B, table string) (took cost, model string) {
	out := filepath.Join(b.TempDir(), "clicks")
	return costOf(b, harness.Binary(b), "learn", table, "--label", "clicked", "--linear", "--out", out), out + ".jubatus"
}

// cost is the time that a program has taken.
type cost struct{ cpu, elapsed time.Duration }

// costOf runs a program, and discards its standard output.
func costOf(b *testing.B, program string, args ...string) cost {
	return costOfCommand(b, exec.Command(program, args...))
}

func costOfCommand(b *testing.B, command *exec.Cmd) cost {
	var log bytes.Buffer
	command.Stderr = &log
	began := time.Now()
	if err := command.Run(); err != nil {
		b.Fatalf("%q: %v\n%s", command.Args, err, &log)
	}
	return cost{command.ProcessState.UserTime() + command.ProcessState.SystemTime(), time.Since(began)}
}

// exchange makes a call on a connection, which r reads, and waits for its result.
type exchange func(conn net.Conn, r *bufio.Reader) error

// costOfCall returns the server's CPU seconds for a call while four clients call it for a second.
func costOfCall(b *testing.B, s *harness.Server, call exchange) float64 {
	before := harness.CPU(b, s.Process.Pid)
	calls := repeatCall(b, s.Addr, call, 4, time.Second)
	return harness.CPU(b, s.Process.Pid).Since(before).Total().Seconds() / float64(calls)
}

// repeatCall makes a call again and again on some connections, and returns how often it has succeeded.
func repeatCall(b *testing.B, addr string, call exchange, connections int, d time.Duration) int64 {
	var calls atomic.Int64
	var clients sync.WaitGroup
	end := time.Now().Add(d)
	for range connections {
		clients.Go(func() {
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				b.Error(err)
				return
			}
			defer conn.Close()
			conn.SetDeadline(end.Add(harness.Timeout))
			for r := bufio.NewReaderSize(conn, 64<<10); time.Now().Before(end); calls.Add(1) {
				if err := call(conn, r); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	clients.Wait()
	return calls.Load()
}

// httpExchange returns an exchange that posts a body.
func httpExchange(addr, path string, body []byte) exchange {
	message := fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s", path, addr, len(body), body)
	return func(conn net.Conn, r *bufio.Reader) error {
		if _, err := conn.Write(message); err != nil {
			return err
		}
		answer, err := http.ReadResponse(r, nil)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return errors.New(answer.Status)
		}
		_, err = io.Copy(io.Discard, answer.Body)
		return err
	}
}

// rpcExchange returns an exchange that sends an RPC request.
func rpcExchange(message []byte) exchange {
	return func(conn net.Conn, r *bufio.Reader) error {
		if _, err := conn.Write(message); err != nil {
			return err
		}
		for size := 1; ; size = r.Buffered() + 1 {
			if _, err := r.Peek(size); err != nil {
				return err
			}
			reply, _ := r.Peek(r.Buffered())
			if whole := mpack.NewReader(reply); whole.Skip() != nil {
				continue
			}
			if !bytes.HasPrefix(reply[3:], []byte{0xc0}) { // after the header, the type and a short id
				return fmt.Errorf("the call has failed: %q", reply)
			}
			_, err := r.Discard(len(reply))
			return err
		}
	}
}
