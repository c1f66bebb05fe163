package gateways

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// If a prediction and its hedge are answered at the same moment, either can win, or both can succeed.
func TestExactlyOnePredictionRemains(t *testing.T) {
	simulate(t, "a tie", func(c *cluster) {
		var mu sync.Mutex
		var answerAt time.Time
		remaining := map[attemptid.ID]bool{}
		for _, s := range c.servers {
			s.HandleUnbounded(attemptid.Predict, func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
				id := attemptid.In(r.Params)
				mu.Lock()
				remaining[id] = true
				pause := time.Until(answerAt)
				mu.Unlock()

				time.Sleep(pause)
				return mpack.AppendUint(out, uint64(id)), nil
			})
			s.HandleUnbounded(attemptid.Discard.Name, func(_ context.Context, r *rpc.Request, out []byte) ([]byte, error) {
				ids, err := attemptid.ReadParams(r.Params)
				mu.Lock()
				defer mu.Unlock()
				for _, id := range ids {
					delete(remaining, id)
				}
				return mpack.AppendNil(out), err
			})
		}

		for range 200 {
			mu.Lock()
			clear(remaining)
			answerAt = time.Now().Add(hedgeAfter + 100*time.Millisecond)
			mu.Unlock()

			result, err := c.client.Call(c.Context(), attemptid.Predict, attemptid.Params("model", nil), true)
			r := mpack.NewReader(result)
			used, _ := r.Uint64()
			time.Sleep(time.Minute) // which also ends the loser's penalty

			mu.Lock()
			if err != nil || len(remaining) != 1 || !remaining[attemptid.ID(used)] {
				c.Errorf("the caller has %x and the error %v, and %v remain", used, err, remaining)
			}
			mu.Unlock()
		}
	})
}
