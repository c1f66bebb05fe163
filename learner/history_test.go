package learner

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// A replay restores the history of ids and the hidden dates exactly, also for labels whose predictions are gone by then.
func TestHistoryIsReplayed(t *testing.T) {
	t.Parallel()
	const config = `{"edition": 3, "method": "adaptive", "columns": {"card": {"kind": "category", "history": true}}}`
	nettest.Simulate(t, func(t *testing.T) {
		open := func(state string) *running {
			return start(t, configFile(t, config), func(o *Options) { o.Type, o.State = "classifier", state })
		}
		random := rand.New(rand.NewPCG(1, 1))
		payment := func(hour int) []any {
			when := time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC).Format(time.DateTime)
			texts := []any{[]any{"time", when}, []any{"card", fmt.Sprint(random.IntN(30))}}
			return []any{texts, []any{[]any{"amount", random.Float64()}}, []any{}}
		}

		state := t.TempDir()
		r := open(state)
		var imported []any
		for hour := range 400 {
			imported = append(imported, []any{fmt.Sprint(hour%10 == 0), payment(hour)})
		}
		r.must(t, "train", "", imported)

		// Only the frauds of the next hours arrive.
		var ids []any
		for hour := 400; hour < 600; hour += 10 {
			ids = append(ids, r.must(t, "predict", "", payment(hour)).(goldentest.List)[0])
		}
		for _, id := range ids {
			r.must(t, "label", "", id, "true")
		}
		if status := fmt.Sprint(r.must(t, "get_status", "")); !strings.Contains(status, "hidden_dates") || !strings.Contains(status, "history_bytes") {
			t.Errorf("the status is %s", status)
		}

		crashed := t.TempDir()
		if err := os.CopyFS(crashed, os.DirFS(state)); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(open(crashed).model.storedEngine.Pack(nil), r.model.storedEngine.Pack(nil)) {
			t.Error("the model differs after a crash")
		}
	})
}
