package learner

import (
	"cmp"
	"maps"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/procinfo"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// getStatus handles the method get_status.
func (n *Node) getStatus(c *engine.Call) error {
	status := procinfo.Status(n.opts.Program, n.opts.Version, n.started, n.opts.Now())
	set := func(key, value string) { status[key] = value }
	maps.Copy(status, n.currentReport().status)
	n.addStatusEntries(set)
	c.Out = wire.AppendStatus(c.Out, n.opts.nodeID(), status)
	return nil
}

// addStatusEntries calls set with the node's own entries of get_status, and those of its cluster.
func (n *Node) addStatusEntries(set func(key, value string)) {
	o := &n.opts
	number := func(key string, v int64) { set(key, strconv.FormatInt(v, 10)) }
	flag := func(key string, v bool) { number(key, int64(metrics.Flag(v))) }
	set("type", o.Type)
	set("timeout", n.idleTimeoutText())
	number("threadnum", int64(o.Threads))
	set("datadir", o.DataDir)
	set("logdir", o.LogDir)
	set("log_config", o.LogConfig)
	set("configpath", n.configPath)
	flag("is_standalone", n.cluster == nil)
	set("update_count", strconv.FormatUint(n.updates.Load(), 10))
	saved, loaded := cmp.Or(n.files.saved.Load(), &saveOrLoadRecord{}), cmp.Or(n.files.loaded.Load(), &saveOrLoadRecord{})
	number("last_saved", saved.at)
	set("last_saved_path", saved.path)
	number("last_loaded", loaded.at)
	set("last_loaded_path", loaded.path)
	if loaded.id != "" {
		set("last_loaded_id", loaded.id)
	}

	n.server.Status(set)
	number("call_timeout", int64(n.server.Stats().CallTimeout/time.Second))
	number("model_memory", n.sizeLimiter.size.Load())
	number("max_model", o.MaxModel)
	if n.sizeLimiter.modelFullError() != nil {
		flag("model_full", true)
	}
	number("max_models", int64(n.files.Limit()))

	if certs := o.Access.Certs; certs != nil {
		number("certificate_expires", certs.Certificate().NotAfter.Unix())
	}
	n.journal.Status(set)
	if n.cluster == nil {
		return
	}
	set("zk", o.Coordinator)
	set("name", o.Name)
	set("mixer", o.Mixer)
	number("interval_sec", int64(o.IntervalSec))
	number("interval_count", int64(o.IntervalCount))
	number("zookeeper_timeout", int64(o.ZooKeeperTimeout))
	number("interconnect_timeout", int64(o.InterconnectTimeout))
	flag("use_cht", n.service.Ring)
	// Add these entries only in clusters with manifests, so that in a cluster of the original Jubatus, get_status has
	// the same keys as in the original.
	if n.cluster.member.Epochs {
		state := n.life.State()
		set("lifecycle", state.Phase.String())
		set("lifecycle_reason", state.Reason)
		mixing := n.mixStats()
		seconds := func(key string, d time.Duration) { set(key, strconv.FormatFloat(d.Seconds(), 'f', 3, 64)) }
		seconds("unshared_age", mixing.Delay)
		seconds("mix_delay", mixing.Sustained)
		if last := len(mixing.Recent) - 1; last >= 0 {
			seconds("mix_duration", mixing.Recent[last].Took)
		}
		// The manifest can suspend updates (a hold). Confirm that only once no call is changing the model. Read the
		// hold before the count of calls, so that no call can change the model after the confirmation.
		if hold := n.cluster.member.Placement().Hold; hold != "" && n.callTracker.modelChangesInFlight.Load() == 0 {
			set("hold", hold)
		}
	}
	n.cluster.status(set)
}
