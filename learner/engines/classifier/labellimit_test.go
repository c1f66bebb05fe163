package classifier

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func examplesWith(labels ...string) []byte {
	var d datum.Datum
	d.AddNum("x", 1)
	b := mpack.AppendArrayHeader(nil, len(labels))
	for _, label := range labels {
		b = d.Append(mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), label))
	}
	return b
}

func TestLimitOfLabels(t *testing.T) {
	for edition := 1; edition <= 3; edition++ {
		e := build(t, fmt.Sprintf(`{"edition": %d, "method": "adaptive", "parameter": {"max_labels": 3}}`, edition), false)
		c := newBare(e)
		expect := func(method string, args []byte, refused bool, examples uint64) {
			t.Helper()
			err := c.do(c.handlers[method], service.Update, args, 1)
			learned := e.(interface{ Examples() uint64 }).Examples()
			if (err != nil) != refused || refused && !strings.Contains(err.Error(), "may have 3 labels") || learned != examples {
				t.Errorf("edition %d, %s %q: %v, with %d examples; want %d", edition, method, args, err, learned, examples)
			}
		}
		expect("train", examplesWith("a", "b", "a", "b"), false, 4)
		expect("train", examplesWith("a", "c", "d"), true, 4)
		expect("train", examplesWith("c", "c"), false, 6)
		expect("set_label", mpack.AppendRaw(nil, "d"), true, 6)
		expect("set_label", mpack.AppendRaw(nil, "c"), false, 6)
		expect("label", mpack.AppendRaw(mpack.AppendRaw(nil, "id"), "d"), true, 6)

		// The journal of a release without the limit can have more labels. The model then still learns those that it has.
		replay := engine.Call{Context: context.Background()}
		replay.Replay(engine.Change{N: 1, Args: examplesWith("d", "e")})
		replay.Begin(&c.model, service.Update)
		if err := c.handlers["train"](&replay); err != nil {
			t.Errorf("edition %d, replay: %v", edition, err)
		}
		replay.Unlock()
		expect("train", examplesWith("e", "a"), false, 10)
		expect("train", examplesWith("f"), true, 10)
	}
}

func TestDefaultLimitOfLabels(t *testing.T) {
	ids := make([]string, defaultMaxLabels+1)
	for i := range ids {
		ids[i] = fmt.Sprint("order", i)
	}
	c := newBare(build(t, `{"edition": 3, "method": "adaptive"}`, false))
	if err := c.do(c.handlers["train"], service.Update, examplesWith(ids...), 1); !strings.Contains(fmt.Sprint(err), "may have 50000 labels") {
		t.Errorf("got %v", err)
	}
}

func TestLimitOfLabelsMustBePositive(t *testing.T) {
	for edition := 2; edition <= 3; edition++ {
		cfg, _ := config.Parse(fmt.Appendf(nil, `{"edition": %d, "method": "adaptive", "parameter": {"max_labels": 0}}`, edition))
		if _, err := New(cfg, engine.Env{}); !strings.Contains(fmt.Sprint(err), "0 < max_labels") {
			t.Errorf("edition %d: got %v", edition, err)
		}
	}
}
