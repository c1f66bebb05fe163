package learner

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// onZooKeeper returns the options of a server whose default directory depends on the edition.
func onZooKeeper(dir string) func(*Options) {
	return func(o *Options) {
		o.CompatibilityMode = true
		o.ZooKeeperState = func() (string, error) { return dir, nil }
	}
}

const secondEdition = `{"edition":2,"method":"perceptron","converter":{"num_rules":[{"key":"*","type":"num"}]}}`

func TestDefaultStateOnZooKeeperKeepsUpdatesThroughACrash(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service, dir := newService(t, secondEdition), filepath.Join(t.TempDir(), "state")
		first := startMember(t, service, onZooKeeper(dir))
		first.train(t, "a", "x", 1)
		want, crashed := first.labels(t), CopyState(t, dir)
		first.stop(t)

		if got := startMember(t, service, onZooKeeper(crashed)).labels(t); got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
	})
}

func TestFirstEditionHasNoDefaultStateOnZooKeeper(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "state")
		startMember(t, newService(t, perceptron), onZooKeeper(dir))
		if _, err := os.Stat(dir); err == nil {
			t.Error("the server has created its default directory")
		}
	})
}

// With a new id, the next start would set the directory aside.
func TestDefaultStateOutlastsZooKeepersData(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service, dir := newService(t, secondEdition), filepath.Join(t.TempDir(), "state")
		first := startMember(t, service, onZooKeeper(dir))
		first.train(t, "a", "x", 1)
		want := first.labels(t)

		if err := first.coordinator.Delete(t.Context(), coord.IDPath("classifier", "test")); err != nil {
			t.Fatal(err)
		}
		first.coordinator.Expire()
		time.Sleep(time.Minute)
		first.stop(t)

		if got := startMember(t, service, onZooKeeper(dir)).labels(t); got != want {
			t.Errorf("labels %s, want %s", got, want)
		}
	})
}
