package compat

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

// addition is a model with calls that fill it.
type addition struct {
	sample
	supplement
	first   []any             // further options of the server that writes the checkpoint
	second  []any             // and of the one that writes the journal
	promise map[string]string // fields of the status without which the fixture would prove nothing
}

// writeAddition writes what expectStatesAndFiles opens.
func (w writer) writeAddition(t *testing.T, a addition, dir string) {
	dir = filepath.Join(dir, a.engine, a.name)
	config := writeFile(t, []byte(a.config), dir, configFile)
	learn := func(options []any, calls []exchange) (*process, caller) {
		server, c := w.standalone(t, a.engine, append([]any{"-f", config, "--state", filepath.Join(dir, stateDir)}, options...)...)
		for _, e := range calls {
			result[any](t, c, e)
		}
		return server, c
	}

	server, _ := learn(a.first, a.checkpointed)
	server.stop(t, syscall.SIGTERM)

	server, c := learn(a.second, a.journaled)
	status := modelStatus(t, c)
	file := saveTo(t, c, filepath.Join(dir, savedDir))
	server.stop(t, syscall.SIGKILL)

	for key, want := range a.promise {
		if status[key] != want {
			t.Fatalf("%s is %q, want %q", key, status[key], want)
		}
	}
	writeJSON(t, status, dir, statusFile)
	w.recordModel(t, a.engine, file, filepath.Join(dir, savedDir), a.reads)
	record(t, dir, a.reads, w.stateOpener(a.sample, dir))
}

// notations writes a regression with a column of each notation. Each column has an effect of its own on the target.
func (w writer) notations(t *testing.T, dir string) {
	const config = `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}, "columns": {
	"ordered": {"kind": "time", "notation": "dmy"}, "shipped": {"kind": "time", "notation": "mdy"},
	"paid": {"kind": "time", "notation": "ymd"}, "booked": {"kind": "time", "notation": "excel"}}}`
	const firstSerial = 45658 // Excel's number for the first day

	row := func(i int) (data []any, months float64) {
		random := newStep(i)
		draw := func() time.Time {
			date := time.Date(2025, time.January, 1+random.IntN(365), 0, 0, 0, 0, time.UTC)
			months += float64(date.Month())
			return date
		}
		data = datum(map[string]any{
			"ordered": draw().Format("02.01.2006"),
			"shipped": draw().Format("01/02/06"),
			"paid":    draw().Format("06/01/02"),
			"booked":  float64(firstSerial+draw().YearDay()) - 0.5,
		})
		return data, months
	}

	var examples [][]any
	for i := range 300 {
		data, months := row(i)
		examples = append(examples, []any{months + 0.5, data})
	}
	a := addition{sample: sample{"regression", "dates", config}}
	a.checkpointed = []exchange{newExchange(t, "train", "", examples)}
	a.reads = []exchange{newExchange(t, "get_columns", "")}
	for i := range 8 {
		data, _ := row(1000 + i)
		a.reads = append(a.reads, newExchange(t, "estimate", "", []any{data}))
	}
	w.writeAddition(t, a, dir)
}

// series writes a detector for hosts that report in turns. It has grown beyond 10,000 series, which are still on probation.
// Further hosts are only in the journal, and half of them exceed the memory limit of that time.
func (w writer) series(t *testing.T, dir string) {
	const (
		perHost, hosts, further = 100, 120, 10
		turns                   = 6
		kept                    = (hosts + further/2) * perHost
		bytesPerSeries          = 12 << 10
	)
	report := func(method string, turn, host int, load float64) exchange {
		// Only frequent strings name series, so each host is a pair of them.
		row := map[string]any{"rack": fmt.Sprint("rack", host%11), "slot": fmt.Sprint("slot", host%12)}
		for i := range perHost {
			row[fmt.Sprint("load", i)] = load + float64(host%4)
		}
		return newExchange(t, method, "", datum(row))
	}

	a := addition{
		sample:  sample{"anomaly", "fleet", w.recommended(t, "anomaly").config},
		second:  []any{"--max_model", kept * bytesPerSeries},
		promise: map[string]string{"num_series": strconv.Itoa(kept)},
	}
	for turn := range turns {
		for host := range hosts {
			a.checkpointed = append(a.checkpointed, report("add", turn, host, 20.5+float64(turn%2)))
		}
	}
	for host := range further {
		a.journaled = append(a.journaled, report("add", turns, hosts+host, 20.5))
	}
	for _, host := range []int{0, hosts - 1, hosts, hosts + further - 1} {
		a.reads = append(a.reads, report("calc_score", turns+1, host, 90.5))
	}
	w.writeAddition(t, a, dir)
}

// legacy writes models of format 5 that the release has loaded and continued.
func (w writer) legacy(t *testing.T, dir string) {
	r, err := zstd.NewReader(bytes.NewReader(readFile(t, "testdata", "format5", "models"+extension)))
	check(t, err)
	defer r.Close()
	earlier := untar(t, r)

	for _, a := range []addition{
		{sample: sample{engine: "recommender", name: "items"}, supplement: timelineCalls(t)},
		{sample: sample{engine: "anomaly", name: "tails"}, supplement: relationCalls(t)},
	} {
		file := filepath.Join(earlier, a.engine, a.name, modelFile)
		a.config = call[string](t, w.modelOpener(a.engine, file)(t), "get_config", "")
		a.first = []any{"-m", file}
		a.promise = map[string]string{"legacy_model": "true"}
		w.writeAddition(t, a, dir)
	}
}
