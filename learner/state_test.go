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
	s, err := New(Options{Type: "stat", State: filepath.Join(t.TempDir(), "state")}, factories["stat"])
	if err == nil {
		err = errors.Join(s.model.buildEngine(configText, "test", false), s.setUpJournalMethodsAndMixer())
	}
	if err != nil {
		t.Fatal(err)
	}
	s.life.Set(lifecycle.State{Phase: lifecycle.Restoring})
	call := func(method string) error {
		_, err := s.rpcServer.Call(context.Background(), method, mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1), ""))
		return err
	}
	ratio := func() (value float64) {
		s.model.durable.Metrics(func(m *metrics.Metric, v float64, _ ...string) { value = max(value, v) })
		return value
	}
	if err := call("clear"); err == nil || !strings.HasPrefix(err.Error(), service.Restoring) {
		t.Errorf("clear: %v", err)
	}
	if err := call("get_status"); err != nil {
		t.Error(err)
	}
	if s.admission.checkReady() == nil || ratio() != 0 {
		t.Errorf("ready before the model was restored, ratio %v", ratio())
	}
	if err := s.model.journal.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer s.model.journal.Close()
	s.life.Set(lifecycle.State{Phase: lifecycle.Serving})
	if err := call("clear"); err != nil || s.admission.checkReady() != nil || ratio() < 1 {
		t.Errorf("clear: %v, ready: %v, ratio %v", err, s.admission.checkReady(), ratio())
	}
}
