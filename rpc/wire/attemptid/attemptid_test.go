package attemptid

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

func TestIDsInParams(t *testing.T) {
	id := New()
	params, ok := id.AddTo(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), "model"))
	r := mpack.NewReader(params)
	if !ok || r.Skip() != nil || r.Len() > 0 || In(params) != id || id.Numbered(0) != id {
		t.Fatalf("the params %q have the id %x, want %x", params, In(params), id)
	}

	id.Numbered(7).Replace(params)
	if got := In(params); got != id+7 {
		t.Errorf("the numbered id is %x, want %x", got, id+7)
	}
	if _, ok := id.AddTo(mpack.AppendArrayHeader(nil, maxShort)); ok {
		t.Error("a sixteenth argument was added under a short header")
	}
}

func FuzzParams(f *testing.F) {
	f.Add(Params("model", []ID{1, 2}))
	f.Add(Params("model", make([]ID, maxPerCall+1)))
	f.Add([]byte(prefix + "0123456789abcdeg"))
	f.Fuzz(func(t *testing.T, params []byte) {
		if ids, _ := ReadParams(params); len(ids) > maxPerCall {
			t.Errorf("%d ids were read", len(ids))
		}
		if id := In(params); id != 0 && len(params) < len(prefix)+digits {
			t.Errorf("%q has the id %x", params, id)
		}
	})
}

func TestOutbox(t *testing.T) {
	for name, test := range map[string]struct {
		err   error         // of the destination
		until time.Duration // when it accepts calls
		added int
		want  int
	}{
		"many ids":           {nil, 0, 3000, 3000},
		"too many":           {outcome.Unsent, time.Minute, maxWaiting + 5, maxWaiting},
		"a reboot":           {outcome.Unsent, 10 * time.Minute, 3, 3},
		"a timeout":          {outcome.Unanswered, time.Minute, 3, 3},
		"a restart":          {outcome.NotReady, time.Minute, 3, 3},
		"a server is gone":   {outcome.Unsent, 2 * patience, 3, 0},
		"an earlier release": {outcome.NoMethod, time.Second, 3, 0},
		"another model":      {outcome.Misrouted, time.Second, 3, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				var delivered []ID
				o := NewOutbox(func(_ context.Context, _ string, params []byte) error {
					if time.Since(began) < test.until {
						return test.err
					}
					ids, err := ReadParams(params)
					delivered = append(delivered, ids...)
					return err
				})

				for i := range test.added {
					o.Add(Destination{Model: "m"}, ID(i+1))
				}
				o.Flush()
				if waited := time.Since(began); waited > flushLimit {
					t.Errorf("Flush has waited for %v", waited)
				}
				time.Sleep(3 * patience)
				o.Close()

				if len(delivered) != test.want || len(slices.Compact(delivered)) != test.want {
					t.Errorf("%d ids were delivered, want %d", len(delivered), test.want)
				}
			})
		})
	}
}
