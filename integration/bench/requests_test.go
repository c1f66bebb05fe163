package bench

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Each request is sent by four clients at once to a new server with the starter's configuration. It
// is answered within --memory, or refused at once.
func BenchmarkGoalRequests(b *testing.B) {
	const limit = 200 << 20
	numbers := func(n int) []byte {
		names := make([]string, n)
		for i := range names {
			names[i] = strconv.FormatInt(int64(i), 36)
		}
		return harness.NumDatum(names...)
	}
	words := func(n int) string {
		var text []byte
		for i := range n {
			text = fmt.Appendf(text, "w%x ", i)
		}
		return string(text)
	}
	empties := slices.Concat([]byte{0x93}, mpack.AppendArrayHeader(nil, 3e6), bytes.Repeat([]byte("\x92\xa0\xa0"), 3e6), []byte{0x90, 0x90})
	_, config, _ := harness.RunProgram(b, "", "jubatus", "config", "classifier")
	for _, r := range []struct {
		name    string
		data    []byte // by RPC
		json    string // or else by HTTP
		refused bool
	}{
		{name: "100,000 numbers", data: harness.ListOf(numbers(1e5))},
		{name: "32 data of 25,000 numbers", data: harness.ListOf(slices.Repeat([][]byte{numbers(25000)}, 32)...)},
		{name: "200,000 data of 4 numbers", data: harness.ListOf(slices.Repeat([][]byte{numbers(4)}, 2e5)...)},
		{name: "500,000 words", data: harness.ListOf(harness.StrDatum("text", words(5e5)))},
		{name: "a million numbers", data: harness.ListOf(numbers(1e6)), refused: true},
		{name: "a million words", data: harness.ListOf(harness.StrDatum("text", words(1e6))), refused: true},
		{name: "3 million empty strings", data: harness.ListOf(empties), refused: true},
		{name: "60 MB", data: harness.ListOf(harness.StrDatum("text", strings.Repeat("x", 60<<20))), refused: true},
		{name: "JSON, a vector of 200,000", json: `{"v":[` + strings.Repeat("1,", 2e5) + `1]}`},
		{name: "JSON, 400,000 words", json: `{"text":"` + words(4e5) + `"}`},
		{name: "JSON, a vector of 12 million", json: `{"v":[` + strings.Repeat("1,", 12e6) + `1]}`, refused: true},
	} {
		s := harness.Serve(b, "jubaclassifier", config, "--memory", fmt.Sprint(limit))
		rpcRequest := harness.Request("classify", r.data)
		send := func() error {
			if r.json == "" {
				return harness.CallRaw(s.Addr, rpcRequest, time.Minute)
			}
			answer, err := http.Post("http://"+s.Addr+"/v1/classify", "application/json", strings.NewReader(r.json))
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK {
				return fmt.Errorf("%s", text)
			}
			return nil
		}
		began := time.Now()
		if err := send(); (err != nil) != r.refused || err != nil && !strings.Contains(err.Error(), "--memory") {
			b.Errorf("%s: %v", r.name, err)
		} else if r.refused {
			goal.Time(b, "refusal of "+r.name, time.Since(began), time.Second)
		}
		var clients sync.WaitGroup
		for range 4 {
			clients.Go(func() { _ = send() }) // which may find the memory in use
		}
		clients.Wait()
		goal.Share(b, "of --memory at the peak with "+r.name, float64(peakMemory(b, s.Process.Pid))/limit, 1)
		s.Stop(b)
	}
}

// peakMemory returns the most that a process has had, without the program's file.
func peakMemory(t testing.TB, pid int) int {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		need.Missing(t, "memory is read from /proc: "+err.Error())
	}
	field := func(name string) int {
		n, _ := strconv.Atoi(string(regexp.MustCompile(name + `:\s*(\d+)`).FindSubmatch(status)[1]))
		return n << 10
	}
	return field("VmHWM") - field("RssFile")
}
