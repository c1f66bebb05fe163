package learner

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Until the model is restored, calls fail except for those about the server itself.
func TestRestoring(t *testing.T) {
	synctest.Test(t, restoring)
}

func restoring(t *testing.T) {
	n, err := New(Options{Type: "stat", State: filepath.Join(t.TempDir(), "state")}, factories["stat"])
	if err == nil {
		err = errors.Join(n.buildEngine(configText, "test", false), n.setUpJournalMethodsAndMixer())
	}
	if err != nil {
		t.Fatal(err)
	}
	n.life.Set(lifecycle.State{Phase: lifecycle.Restoring})
	call := func(method string) error {
		_, err := n.server.Call(context.Background(), method, mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), ""))
		return err
	}
	ratio := func() (value float64) {
		n.durable.Metrics(func(m *metrics.Metric, v float64, _ ...string) { value = max(value, v) })
		return value
	}
	if err := call("clear"); err == nil || !strings.HasPrefix(err.Error(), service.Restoring) {
		t.Errorf("clear: %v", err)
	}
	if err := call("get_status"); err != nil {
		t.Error(err)
	}
	if n.checkReady() == nil || ratio() != 0 {
		t.Errorf("ready before the model was restored, ratio %v", ratio())
	}
	if err := n.journal.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer n.journal.Close()
	n.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	if err := call("clear"); err != nil || n.checkReady() != nil || ratio() < 1 {
		t.Errorf("clear: %v, ready: %v, ratio %v", err, n.checkReady(), ratio())
	}
}
