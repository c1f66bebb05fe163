package deploy

import (
	"strings"
	"testing"
)

// TestChart follows one cluster from its installation to a restore.
func TestChart(t *testing.T) {
	r := newRelease(t)
	var w *workload
	step(t, "install", func(t *testing.T) {
		r.install(t, current, image("current"))
		w = newWorkload(t, r.jubatus(0), r.service())
		r.jubatus(1).run(t, "top", "--once", "--name", "mail", "localhost:9197")
		r.expectNoRestart(t)
	})
	w.during(t, "delete one pod", allCalls, func(t *testing.T) {
		r.kubectl.run(t, "delete", "pod", pod(0), "--wait=false")
		r.awaitReady(t)
	})
	w.during(t, "delete all pods", outage, func(t *testing.T) {
		r.kubectl.run(t, "delete", "pods", "--all", "--wait=false")
		r.awaitReady(t)
		r.expectNoRestart(t)
	})
	w.during(t, "kill all containers", outage, func(t *testing.T) {
		for i := range 3 {
			r.kill(t, i)
		}
		r.awaitReady(t)
	})
	w.during(t, "roll out an image", allCalls, func(t *testing.T) {
		r.upgrade(t, image("next"))
		r.expectNoRestart(t)
	})
	w.during(t, "evict each pod", allCalls, func(t *testing.T) {
		for i := range 3 {
			await(t, func() error { return r.evict(i) })
			if err := r.evict((i + 1) % 3); err == nil || !strings.Contains(err.Error(), "disruption budget") {
				t.Fatalf("a second eviction: %v", err)
			}
		}
		r.awaitReady(t)
	})
	w.during(t, "grow to five pods", allCalls, func(t *testing.T) {
		r.upgrade(t, "--set=replicas=5")
		r.jubatus(0).run(t, "model", "scale", "mail", "5")
		r.jubatus(0).run(t, "model", "scale", "shop", "4")
	})
	w.during(t, "shrink to three pods", allCalls, func(t *testing.T) {
		r.jubatus(0).run(t, "model", "scale", "mail", "3")
		for _, i := range []int{3, 4} { // at least one has rows of shop
			r.upgrader().refuses(t, "jubatus machine remove "+pod(i), "--set=replicas=3")
			r.jubatus(0).run(t, "machine", "remove", "--yes", pod(i))
		}
		r.upgrade(t, "--set=replicas=3")
		r.jubatus(0).run(t, "model", "scale", "shop", "3")
	})
	w.during(t, "add a removed pod again", allCalls, func(t *testing.T) {
		r.upgrade(t, "--set=replicas=4")
		r.jubatus(0).run(t, "machine", "remove", "--yes", pod(3))
		r.upgrade(t, "--set=replicas=3")
	})
	w.during(t, "install again on the same volumes", outage, func(t *testing.T) {
		r.uninstall(t)
		r.install(t, current, image("next"))
	})
	var backup string
	var saved ledger
	w.during(t, "back up", allCalls, func(t *testing.T) {
		saved = w.snapshot()
		backup = r.jubatus(1).run(t, "cluster", "backup", "-")
	})
	step(t, "restore on new volumes", func(t *testing.T) {
		r.uninstall(t)
		r.kubectl.run(t, "delete", "pvc", "--all")
		r.install(t, current, image("next"))
		_, err := r.jubatus(0).pipe(strings.NewReader(backup), "cluster", "restore", "-")
		check(t, err)
		w.authority = grant(t, r.jubatus(0), r.service()).authority // the token is in the backup
		if list := r.jubatus(0).run(t, "machine", "list"); strings.Count(list, "\n") != 1+3 {
			t.Errorf("the machines are not the three new ones:\n%s", list)
		}
		w.rewind(saved)
		w.verify(t)
	})
	w.during(t, "replace the first pod's volume", allCalls, func(t *testing.T) {
		r.kubectl.run(t, "delete", "pvc/data-"+pod(0), "--wait=false")
		r.kubectl.run(t, "delete", "pod", pod(0), "--wait=false")
		r.awaitReady(t)
		r.jubatus(1).run(t, "machine", "remove", "--gone", "--yes", pod(0))
	})
}

func TestChartUpgrade(t *testing.T) {
	r := newRelease(t)
	r.install(t, previous, image("previous"))
	await(t, func() error { return r.jubatus(0).try("cluster", "check") })
	w := newWorkload(t, r.jubatus(0), r.service())
	w.during(t, "upgrade chart and image", allCalls, func(t *testing.T) {
		r.upgrade(t, image("current"))
		r.expectNoRestart(t)
	})
}
