package model

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// A command can reach the coordination service of a machine that is starting before that machine has registered.
func TestCreateWaitsForTheFirstMachine(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		e := ledgertest.Engines[0]
		s, created := &schedule{world: newWorld(t)}, make(chan error)
		config := s.file(e.Config)
		go func() { created <- s.command(s.ctx, "model", "create", "main", "--type", e.Type, "--config", config) }()
		time.Sleep(time.Second)
		s.addHost()
		s.check(<-created)
	})
}

func TestInvalidConfigurationNamesItsCause(t *testing.T) {
	_, err := check("classifier", []byte(`{"edition": 3, "method": "adaptive", "label_timeout": "7d"}`), "week.json")
	if want := "week.json: invalid configuration: Float is expected, but String is given. (.label_timeout)"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
