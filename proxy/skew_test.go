package proxy

import (
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

func TestSkewOfAllServersIsMerged(t *testing.T) {
	column := func(key string, more ...any) []any {
		return append([]any{key, "number", false, 1, 0.0, 1.0, 0, []any{}}, more...)
	}
	nettest.Simulate(t, func(t *testing.T) {
		_, client, servers, _ := setup(t, "classifier", 4)
		for i, columns := range [][]any{
			{column("a"), column("b")},
			{column("a", nil, "first"), column("b")},
			{column("a", 0), column("b", 0, "second")},
		} {
			result, _ := rpc.AppendArgs(nil, columns...)
			servers[i].returns(result...)
		}

		expectMerged := func(situation string) {
			began := time.Now()
			result, err := client.CallArgs(t.Context(), "get_columns", "c", true, true)
			got, _ := optional.ReadSkew(result)
			if err != nil || !maps.Equal(got, map[string]string{"a": "first", "b": "second"}) || time.Since(began) > skewGatherTimeout {
				t.Errorf("%s: %v, %v after %v", situation, got, err, time.Since(began))
			}
		}
		servers[3].refuses(errors.New("broken"))
		expectMerged("a server fails")

		thawed := make(chan struct{})
		defer close(thawed)
		servers[3].does(func(string, []byte) ([]byte, error) {
			<-thawed
			return nil, errors.New("late")
		})
		expectMerged("a server hangs")
	})
}

// Until the next MIX, only one server has the new examples. It answers neither first nor last.
func TestColumnsBesideIdleServers(t *testing.T) {
	columns := func(count int) []byte {
		result, _ := rpc.AppendArgs(nil, []any{"a", "number", false, count, 0.0, 1.0, 0, []any{}})
		return result
	}
	nettest.Simulate(t, func(t *testing.T) {
		_, client, servers, _ := setup(t, "classifier", 3)
		for i, count := range []int{10, 30, 10} {
			servers[i].does(func(string, []byte) ([]byte, error) {
				time.Sleep(time.Duration(i) * time.Millisecond)
				return columns(count), nil
			})
		}

		result, err := client.CallArgs(t.Context(), "get_columns", "c", true, true)
		if got, _ := optional.CountValues(result); err != nil || got != 30 {
			t.Errorf("the columns have %d values, %v; want 30", got, err)
		}
	})
}
