package learner

import (
	"context"
	"fmt"
	"sync"
	"testing"
)

// While queries want more threads than the servers have, updates and MIX still get their turns.
func TestQueriesStarveNothing(t *testing.T) {
	for _, threads := range []int{2, 16} {
		t.Run(fmt.Sprint(threads, " threads"), func(t *testing.T) {
			service := newService(t, perceptron)
			withThreads := func(o *Options) { o.Threads = threads }
			servers := []*running{startMember(t, service, withThreads), startMember(t, service, withThreads)}

			ctx, cancel := context.WithCancel(t.Context())
			var began, querying sync.WaitGroup
			defer querying.Wait()
			defer cancel()
			query := []any{[]any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}}
			for i := range 4 * threads {
				client := servers[i%2].dial(t)
				began.Add(1)
				querying.Go(func() {
					begin := sync.OnceFunc(began.Done)
					for ctx.Err() == nil {
						if _, err := client.CallArgs(ctx, "classify", "", query); err != nil && ctx.Err() == nil {
							t.Error(err)
							cancel()
						}
						begin()
					}
					begin()
				})
			}
			began.Wait()

			for range 3 {
				servers[0].train(t, "yes", "x", 1)
				servers[1].train(t, "no", "x", -1)
				servers[0].mix(t)
			}
			for _, s := range servers {
				if got, want := s.labels(t), "[{no 3} {yes 3}]"; got != want {
					t.Errorf("the labels are %s, want %s", got, want)
				}
			}
		})
	}
}
