package crash

import (
	"encoding/hex"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// strace returns the command that records the system calls of a program which change files or
// send replies. The test is skipped if that is not possible.
func strace(t *testing.T, out string) []string {
	t.Helper()
	need.Tools(t, "strace", "true")
	command := []string{"strace", "-f", "-qq", "-ttt", "-y", "-xx", "-s", "10000000", "-e", "signal=none", "--seccomp-bpf",
		"-e", "trace=openat,write,pwrite64,fsync,renameat,unlinkat,ftruncate", "-o", out}
	if err := exec.Command("strace", append(command[1:], "true")...).Run(); err != nil {
		err = fmt.Errorf("simulating power failures needs the permission to trace processes: %w", err)
		need.Missing(t, err.Error())
	}
	return command
}

// call is a system call that has succeeded. It began and ended at positions of the trace.
type call struct {
	begin, end int
	at         time.Duration // when it began
	name       string
	args       string   // before and between strings, which are left out
	strings    []string // paths and data
	result     int
}

// readTrace returns the system calls in the output of strace, in the order in which they began.
// Their positions begin with next; it also returns the one after them.
func readTrace(t *testing.T, path string, next int) (all []*call, after int) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	type unfinished struct {
		*call
		text string
	}
	waiting := map[string]unfinished{} // by thread
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	for i, line := range lines {
		if strings.Contains(line, " +++ ") {
			continue // a thread has ended
		}
		thread, rest, _ := strings.Cut(line, " ")
		at, rest, ok := strings.Cut(strings.TrimLeft(rest, " "), " ")
		seconds, err := strconv.ParseFloat(at, 64)
		if !ok || err != nil {
			t.Fatalf("line %d of the trace: %.200s", i+1, line)
		}
		call := &call{begin: next + i, end: next + i, at: time.Duration(seconds * float64(time.Second))}
		if before, ok := waiting[thread]; ok {
			delete(waiting, thread)
			_, after, _ := strings.Cut(rest, " resumed>")
			call, rest = before.call, before.text+after
			call.end = next + i
		} else {
			all = append(all, call)
		}
		if text, ok := strings.CutSuffix(rest, " <unfinished ...>"); ok {
			waiting[thread] = unfinished{call, text}
			call.end = math.MaxInt
			rest = text
		}
		if err := call.parse(rest); err != nil {
			t.Fatalf("line %d of the trace: %v: %.200s", i+1, err, line)
		}
	}
	return all, next + len(lines)
}

// settle finds out which calls were executed before the process was killed, although strace does
// not know: those that lead to the files that are there.
func settle(trace []*call, right func() bool) bool {
	i := slices.IndexFunc(trace, func(c *call) bool { return c.end == math.MaxInt && c.name != "fsync" && !c.sent() })
	if i < 0 {
		return right()
	}
	c := trace[i]
	for _, c.result = range []int{0, -1} {
		c.end = c.begin
		if settle(trace[i+1:], right) {
			return true
		}
	}
	c.end = math.MaxInt
	return false
}

// parse reads a line like write(3</path>, "\x61\x62", 2) = 2.
func (c *call) parse(line string) (err error) {
	c.name, line, _ = strings.Cut(line, "(")
	c.args, c.strings = "", nil
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 0 {
			c.args += part
			continue
		}
		s, err := unhex(part)
		if err != nil {
			return err
		}
		c.strings = append(c.strings, s)
	}
	c.result = -1
	if i := strings.LastIndex(c.args, " = "); i >= 0 {
		result := c.args[i+3:]
		c.args = c.args[:i]
		if end := strings.IndexAny(result, "< "); end >= 0 {
			result = result[:end]
		}
		if result == "?" { // the process has ended
			c.end = math.MaxInt
			return nil
		}
		c.result, err = strconv.Atoi(result)
	}
	return err
}

func unhex(s string) (string, error) {
	b, err := hex.DecodeString(strings.ReplaceAll(s, `\x`, ""))
	return string(b), err
}

// path returns the path of the open file that is the first argument.
func (c *call) path() string {
	_, rest, _ := strings.Cut(c.args, "<")
	path, _, _ := strings.Cut(rest, ">")
	text, err := unhex(path)
	if err != nil {
		panic(fmt.Sprintf("%s(%s: %v", c.name, c.args, err))
	}
	return text
}

// last returns the last argument.
func (c *call) last() int64 {
	args := strings.TrimRight(c.args, ") ")
	n, err := strconv.ParseInt(args[strings.LastIndexByte(args, ' ')+1:], 10, 64)
	if err != nil {
		panic(fmt.Sprintf("%s(%s: %v", c.name, c.args, err))
	}
	return n
}

// sent reports whether the call writes to a socket.
func (c *call) sent() bool { return c.name == "write" && strings.HasPrefix(c.path(), "socket:") }

// replies returns the calls that sent each reply.
func replies(trace []*call) (sent []*call) {
	var out []byte
	for _, c := range trace {
		if c.sent() {
			out = append(out, c.strings[0]...)
			for n := messages(out); len(sent) < n; {
				sent = append(sent, c)
			}
		}
	}
	return sent
}
