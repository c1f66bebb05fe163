package learner

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/learner/engines/stat"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// simulateLoss runs a test with a cluster as on ZooKeeper. lose empties the service, and gives the servers time to notice.
func simulateLoss(t *testing.T, typ, config string, test func(c *unmanagedCluster, lose func())) {
	nettest.Simulate(t, func(t *testing.T) {
		c := &unmanagedCluster{t: t, service: coordtest.NewFake(), typ: typ, dataDir: t.TempDir()}
		empty := c.service.Snapshot(func(string, *coord.Node) {})
		c.tree = c.service.Open()
		defer c.tree.Close()
		if err := coord.Prepare(t.Context(), c.tree, typ, "test"); err != nil {
			t.Fatal(err)
		}
		c.configure(config)
		test(c, func() {
			empty()
			time.Sleep(time.Minute)
		})
	})
}

func TestServersRestoreAnEmptiedTree(t *testing.T) {
	simulateLoss(t, "classifier", perceptron, func(c *unmanagedCluster, lose func()) {
		t := c.t
		a, b := c.start(1, ""), c.start(2, "")
		a.must(t, positions.Get.Name, "")
		id, _ := coord.ID(t.Context(), c.tree, c.typ, "test")
		lose()

		a.train(t, "spam", "x", 1)
		a.mix(t)
		joined := c.start(3, "")
		if want := a.labels(t); b.labels(t) != want || joined.labels(t) != want {
			t.Errorf("the servers have %s, %s and %s", want, b.labels(t), joined.labels(t))
		}
		if now, err := coord.ID(t.Context(), c.tree, c.typ, "test"); now != id {
			t.Errorf("the cluster's id has changed from %s to %s, error %v", id, now, err)
		}
		if err := coord.WriteConfig(t.Context(), c.tree, c.typ, "test", []byte("{}")); err == nil {
			t.Error("the configuration of running servers can be changed")
		}
	})
}

func TestServerRestoresTheRecordOfItsPart(t *testing.T) {
	simulateLoss(t, "stat", `{"window_size": 100}`, func(c *unmanagedCluster, lose func()) {
		r := prepareMember(c.t, c.service, func(o *Options) { o.Type, o.CompatibilityMode, o.State = c.typ, true, c.t.TempDir() })
		r.model.factory = stat.New
		r.run(c.t)
		r.waitActive(c.t, c.service)
		lose()
		if parts, err := c.tree.Children(c.t.Context(), coord.ClusterPath(c.typ, "test")+"/parts"); !slices.Contains(parts, r.opts.serverID()) {
			c.t.Errorf("the parts are %v, error %v", parts, err)
		}
	})
}

func TestDeletedConfigStaysDeleted(t *testing.T) {
	simulateLoss(t, "classifier", perceptron, func(c *unmanagedCluster, _ func()) {
		t := c.t
		a := c.start(1, "")
		a.coordinator.Cut()
		a.coordinator.Expire()
		if err := coord.DeleteConfig(t.Context(), c.tree, c.typ, "test"); err != nil {
			t.Fatal(err)
		}

		a.coordinator.Heal()
		time.Sleep(time.Minute)
		if _, err := coord.ReadConfig(t.Context(), c.tree, c.typ, "test"); !errors.Is(err, coord.ErrNoNode) {
			t.Errorf("reading the configuration: %v", err)
		}
	})
}

// The server that joins after the backup's restore has no data that show which ids were used.
func TestGraphIDsAfterZooKeeperGoesBack(t *testing.T) {
	const config = `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`
	simulateLoss(t, "graph", config, func(c *unmanagedCluster, _ func()) {
		a := c.start(1, "")
		restore := c.service.Snapshot(func(string, *coord.Node) {})
		first := a.must(c.t, "create_node", "")
		restore()
		time.Sleep(time.Minute)

		a.stop(c.t)
		if second := c.start(2, "").must(c.t, "create_node", ""); second == first {
			c.t.Errorf("two nodes have the id %v", first)
		}
	})
}
