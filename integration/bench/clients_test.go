package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file compares clients with the default classifier, on the rows of clicks_test.go.

// serveClicks starts a classifier with a journal, as jubatus serve does.
func serveClicks(b *testing.B) *harness.Server {
	return harness.Serve(b, "jubaclassifier", harness.RecommendedConfig("classifier"), "--state", filepath.Join(b.TempDir(), "state"))
}

// clickLines writes the lines of JSON for calls with 100 rows each.
func clickLines(b *testing.B, rows int, labeled bool) string {
	var text bytes.Buffer
	random := rand.New(rand.NewPCG(1, 2))
	for range rows / 100 {
		batch := make([]any, 100)
		for i := range batch {
			c := harness.NewClick(random)
			batch[i] = maps.Collect(c.Columns)
			if labeled {
				batch[i] = []any{map[bool]string{true: "yes", false: "no"}[c.Clicked], batch[i]}
			}
		}
		if err := json.NewEncoder(&text).Encode(batch); err != nil {
			b.Fatal(err)
		}
	}
	return harness.WriteFile(b, "calls.json", text.String())
}

// The commands need less CPU time than the server that they call.
func BenchmarkGoalCommands(b *testing.B) {
	const rows = 100_000
	s := serveClicks(b)
	table, _ := clickFiles(b, rows, clickColumns)
	for _, way := range []struct {
		name, input string
		args        []string
	}{
		{"call train -", clickLines(b, rows, true), []string{"call", s.Addr, "", "train", "-"}},
		{"call classify -", clickLines(b, rows, false), []string{"call", s.Addr, "", "classify", "-"}},
		{"learn --server", os.DevNull, []string{"learn", table, "--label", "clicked", "--server", s.Addr, "--out", filepath.Join(b.TempDir(), "clicks")}},
		{"predict", os.DevNull, []string{"predict", s.Addr, table}},
	} {
		var ratios []float64
		for range 3 {
			in, err := os.Open(way.input)
			if err != nil {
				b.Fatal(err)
			}
			command := exec.Command(harness.Binary(b), way.args...)
			command.Stdin = in
			before := harness.CPU(b, s.Process.Pid)
			own := costOfCommand(b, command).cpu
			ratios = append(ratios, float64(own)/float64(harness.CPU(b, s.Process.Pid).Since(before).Total()))
			in.Close()
		}
		goal.Median(b, "CPU time of "+way.name+" / its server", ratios, 1)
	}
}

// Python needs at most twice the CPU time of json.dumps, and little memory for a million rows.
func BenchmarkGoalPython(b *testing.B) {
	s := serveClicks(b)
	table, _ := clickFiles(b, 20_000, clickColumns)
	for _, what := range []string{"time", "memory"} {
		b.Run(what, func(b *testing.B) {
			command := harness.CurrentPython(b, "python/cost.py", s.Addr, table, what)
			command.Stderr = os.Stderr
			out, err := command.Output()
			if err != nil {
				b.Fatal(err)
			}
			for line := range strings.Lines(string(out)) {
				var got, limit float64
				if _, err := fmt.Sscan(line, &got, &limit); err != nil {
					b.Fatal(err)
				}
				goal.AtMost(b, strings.Join(strings.Fields(line)[2:], " "), got, limit)
			}
		})
	}
}

// How long classify takes for one row, with and without a client that trains at full speed.
func BenchmarkGoalClassifyWhileTraining(b *testing.B) {
	s, random := serveClicks(b), rand.New(rand.NewPCG(1, 2))
	examples := make([][]byte, 50_000)
	for i := range examples {
		c := harness.NewClick(random)
		examples[i] = append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), fmt.Sprint(c.Clicked)), c.Encode()...)
	}
	params := func(list ...[]byte) []byte {
		return append(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), ""), harness.ListOf(list...)...)
	}
	train := func(ctx context.Context, batch int) {
		trainer := s.Dial(b)
		for i := 0; ctx.Err() == nil; i = (i + batch) % len(examples) {
			if _, err := trainer.Call(b.Context(), "train", params(examples[i:i+batch]...)); err != nil {
				b.Error(err)
				return
			}
		}
	}
	measure := func(situation string) {
		asker := s.Dial(b)
		took := make([]time.Duration, 5000)
		for i := range took {
			query := params(harness.NewClick(random).Encode())
			time.Sleep(time.Duration(random.Int64N(int64(2 * time.Millisecond))))
			began := time.Now()
			if _, err := asker.Call(b.Context(), "classify", query); err != nil {
				b.Fatal(err)
			}
			took[i] = time.Since(began)
		}
		slices.Sort(took)
		goal.Report("p50 of classify in ms, "+situation, took[len(took)/2].Seconds()*1000)
		goal.Report("p99 of classify in ms, "+situation, took[len(took)*99/100].Seconds()*1000)
	}
	for _, batch := range []int{1, 100, 10_000} {
		ctx, stop := context.WithCancel(b.Context())
		var training sync.WaitGroup
		training.Go(func() { train(ctx, batch) })
		measure(fmt.Sprintf("while a client trains with %d rows in a call", batch))
		stop()
		training.Wait()
	}
	measure("on an idle server")
}
