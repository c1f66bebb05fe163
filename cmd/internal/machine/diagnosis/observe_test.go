package diagnosis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// withModels returns a service with the wanted models m0, m1 and so on, which wait for a machine.
func withModels(t *testing.T, n int) (*coordtest.Fake, coord.Coordinator) {
	fake, ctx := coordtest.NewFake(), t.Context()
	c := fleet.Bounded{Coordinator: fake.Open()}
	t.Cleanup(func() { c.Close() })

	err := wanted.Update(ctx, c, func(r *wanted.Record) (err error) {
		for i := range n {
			name := fmt.Sprint("m", i)
			r.Models[name] = wanted.Model{ID: name, Type: "stat", Servers: 1}
			err = errors.Join(err, coord.Prepare(ctx, c, "stat", name), coord.WriteConfig(ctx, c, "stat", name, []byte("{}")))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return fake, c
}

func TestRequestsDoNotGrowWithTheModels(t *testing.T) {
	for name, look := range map[string]func(context.Context, coord.Coordinator) error{
		"list": func(ctx context.Context, c coord.Coordinator) error {
			_, err := Observe(ctx, c, hanging{}, "")
			return err
		},
		"check": func(ctx context.Context, c coord.Coordinator) error {
			_, err := Problems(ctx, c, hanging{})
			return err
		},
		"processes": func(ctx context.Context, c coord.Coordinator) error {
			_, err := wanted.Processes(ctx, c)
			return err
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			requests := func(models int) int {
				fake, c := withModels(t, models)
				before := fake.Calls()
				if err := look(t.Context(), c); err != nil {
					t.Fatal(err)
				}
				return fake.Calls() - before
			}
			if few, many := requests(1), requests(40); many != few {
				t.Errorf("%s: %d requests with one model, and %d with 40", name, few, many)
			}
		})
	}
}

func TestViewersShareAnObservation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const models = 10
		fake, c := withModels(t, models)
		var observer Observer
		requests := func(viewers int) int {
			before := fake.Calls()
			var viewing sync.WaitGroup
			for i := range viewers {
				viewing.Go(func() {
					selected := activity.Cluster{Type: "stat", Name: fmt.Sprint("m", i)}
					if got := observer.Conditions(t.Context(), c, hanging{}, selected); len(got) != models {
						t.Errorf("the conditions are %v", got)
					}
				})
			}
			viewing.Wait()
			time.Sleep(sharedFor)
			return fake.Calls() - before
		}
		if one, all := requests(1), requests(models); all != one {
			t.Errorf("%d requests for one viewer, and %d for all", one, all)
		}
	})
}

// unanswering has a session, but its reads time out.
type unanswering struct{ coord.Coordinator }

func (unanswering) Get(ctx context.Context, _ string) (coord.Node, error) {
	<-ctx.Done()
	return coord.Node{}, ctx.Err()
}

func TestFailedObservationIsACondition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := withModels(t, 1)
		var observer Observer
		selected := activity.Cluster{Type: "stat", Name: "m0"}
		got := observer.Conditions(t.Context(), unanswering{c}, hanging{}, selected)
		if len(got) != 1 || got[0].Cluster != selected || !strings.Contains(got[0].What, "is not known") {
			t.Errorf("the conditions are %v", got)
		}

		// The failure of a viewer with less time says nothing about the cluster.
		time.Sleep(sharedFor)
		impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := observer.Observe(impatient, unanswering{c}); err == nil {
			t.Error("the observation has succeeded")
		}
		if _, err := observer.Observe(t.Context(), c); err != nil {
			t.Errorf("the next viewer gets %v", err)
		}
	})
}
