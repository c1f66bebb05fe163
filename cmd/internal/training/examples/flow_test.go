package examples

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// converter returns one for a table with the label y. Only some rows are read ahead.
func converter(t *testing.T, text string) *Converter {
	t.Helper()
	file, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: 2000}, nil)
	if err != nil {
		t.Fatal(err)
	}
	c, err := ForTraining(file, &Knowledge{Kinds: true, Guessing: true}, Choices{Label: "y", Type: "regression"})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestProcess(t *testing.T) {
	var text strings.Builder
	text.WriteString("x,y\n")
	for i := range 100 {
		fmt.Fprintf(&text, "%d,%d\n", i*i%17, i)
	}
	refused := errors.New("refused")
	for name, test := range map[string]struct {
		ordered          bool
		failing          int // the call that fails, or -1
		more             string
		called, finished int // batches
		atOnce           int
	}{
		"in order":             {true, -1, "", 10, 10, 1},
		"at once":              {false, -1, "", 10, 10, 4},
		"a failure in order":   {true, 2, "", 3, 2, 1},
		"a failure among four": {false, 2, "", 6, 2, 4},
		"a malformed line":     {true, -1, "1,100\n1,2,3\n", 11, 11, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var called, running, atOnce int
			var finished []int
			flow := Flow{Batch: 10, Tasks: 4, Ordered: test.ordered}
			err := converter(t, text.String()+test.more).Process(flow, func(batch []Example) (Task, error) {
				number := int(batch[0].Value) / 10
				call := func() error {
					mu.Lock()
					called++
					running++
					atOnce = max(atOnce, running)
					mu.Unlock()
					time.Sleep(time.Duration(20-number) * time.Second) // later calls overtake
					mu.Lock()
					defer mu.Unlock()
					running--
					if number == test.failing {
						return refused
					}
					return nil
				}
				finish := func(err error) error {
					for _, x := range batch {
						if want := float64(int(x.Value*x.Value) % 17); x.Value < 100 && x.Data()["x"] != want {
							t.Errorf("%s: row %v has %v", name, x.Value, x.Data())
						}
					}
					if err == nil {
						finished = append(finished, number)
					}
					return err
				}
				return Task{call, finish}, nil
			})
			if errors.Is(err, refused) != (test.failing >= 0) || (err == nil) != (test.failing < 0 && test.more == "") {
				t.Errorf("%s: %v", name, err)
			}
			if called != test.called || len(finished) != test.finished || !slices.IsSorted(finished) || atOnce != test.atOnce || running > 0 {
				t.Errorf("%s: %d calls, %d at once, %d still running, finished %v", name, called, atOnce, running, finished)
			}
		})
	}
}

// The rows of unfinished tasks count with all of their fields, although the model only gets a short id.
func TestRowsInFlightAreLimitedInBytes(t *testing.T) {
	const rows, limit = 12, 2 * MaxBatchBytes
	for _, quote := range []string{"", `"`} { // rows without quotes are plain
		for size, want := range map[int]int{1: rows, limit / 3: 4, limit / 2: 2, limit: 1} {
			text := "id,unused\n" + strings.Repeat("a,"+quote+strings.Repeat("x", size)+quote+"\n", rows)
			file, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: 1, Fields: true}, nil)
			if err != nil {
				t.Fatal(err)
			}

			var begun, finished, most int
			id := func(row dataset.Row) string { return row.Values[0].Text }
			err = Unused(file).ProcessIDs(Flow{Batch: 2, Tasks: 100, Bytes: limit}, id, func(batch []Example) (Task, error) {
				begun += len(batch)
				most = max(most, begun-finished)
				finish := func(err error) error {
					finished += len(batch)
					return err
				}
				return Task{func() error { return nil }, finish}, nil
			})
			if err != nil || finished != rows || most != want {
				t.Errorf("fields of %d bytes in %q: %d rows, %d at once, want %d: %v", size, quote, finished, most, want, err)
			}
		}
	}
}

// Models of edition 1 get the keys as clients send them, whichever a row lacks.
func TestKeysAreSorted(t *testing.T) {
	c := converter(t, "z,b,y,m,a,k,c\n1,p,0,2,3,q,r\n,s,1,4,5,t,\n6,,2,,7,u,v\n8,w,3,9,,,x\n")
	for _, x := range c.LabeledInMemory() {
		var d datum.Datum
		r := mpack.NewReader(x.Datum)
		if err := d.Decode(&r); err != nil {
			t.Fatal(err)
		}
		var texts, numbers []string
		for _, p := range d.Strings {
			texts = append(texts, string(p.Key))
		}
		for _, n := range d.Nums {
			numbers = append(numbers, string(n.Key))
		}
		if !slices.IsSorted(texts) || !slices.IsSorted(numbers) || len(texts)+len(numbers) != len(x.Row.Values)-1 {
			t.Errorf("line %d has %v and %v", x.Row.Line, texts, numbers)
		}
	}
}
