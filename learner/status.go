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
func (s *Server) getStatus(c *engine.Call) error {
	status := procinfo.Status(s.opts.Program, s.opts.Version, s.started, s.opts.Now())
	set := func(key, value string) { status[key] = value }
	maps.Copy(status, s.model.currentReport().status)
	s.addStatusEntries(set)
	c.Out = wire.AppendStatus(c.Out, s.opts.serverID(), status)
	return nil
}

// addStatusEntries calls set with the server's own entries of get_status, and those of its cluster.
func (s *Server) addStatusEntries(set func(key, value string)) {
	o := &s.opts
	number := func(key string, v int64) { set(key, strconv.FormatInt(v, 10)) }
	flag := func(key string, v bool) { number(key, int64(metrics.Flag(v))) }
	set("type", o.Type)
	set("timeout", s.opts.idleTimeoutText())
	number("threadnum", int64(o.Threads))
	set("datadir", o.DataDir)
	set("logdir", o.LogDir)
	set("log_config", o.LogConfig)
	set("configpath", s.configs.configPath)
	flag("is_standalone", s.cluster == nil)
	set("update_count", strconv.FormatUint(s.executor.updates.Load(), 10))
	saved, loaded := cmp.Or(s.files.saved.Load(), &saveOrLoadRecord{}), cmp.Or(s.files.loaded.Load(), &saveOrLoadRecord{})
	number("last_saved", saved.at)
	set("last_saved_path", saved.path)
	number("last_loaded", loaded.at)
	set("last_loaded_path", loaded.path)
	if loaded.id != "" {
		set("last_loaded_id", loaded.id)
	}

	s.rpcServer.Status(set)
	number("call_timeout", int64(s.rpcServer.Stats().CallTimeout/time.Second))
	number("model_memory", s.sizeLimiter.size.Load())
	number("max_model", o.MaxModel)
	if s.sizeLimiter.modelFullError() != nil {
		flag("model_full", true)
	}
	number("max_models", int64(s.files.Limit()))

	if certs := o.Access.Certs; certs != nil {
		number("certificate_expires", certs.Certificate().NotAfter.Unix())
	}
	s.model.journal.Status(set)
	if s.cluster == nil {
		return
	}
	set("zk", o.Coordinator)
	set("name", o.Name)
	set("mixer", o.Mixer)
	number("interval_sec", int64(o.IntervalSec))
	number("interval_count", int64(o.IntervalCount))
	number("zookeeper_timeout", int64(o.ZooKeeperTimeout))
	number("interconnect_timeout", int64(o.InterconnectTimeout))
	flag("use_cht", s.service.Ring)
	// Add these entries only in clusters with manifests, so that in a cluster of the original Jubatus, get_status has
	// the same keys as in the original.
	if s.cluster.member.Epochs {
		state := s.life.State()
		set("lifecycle", state.Phase.String())
		set("lifecycle_reason", state.Reason)
		mixing := s.mixStats()
		seconds := func(key string, d time.Duration) { set(key, strconv.FormatFloat(d.Seconds(), 'f', 3, 64)) }
		seconds("unshared_age", mixing.Delay)
		seconds("mix_delay", mixing.Sustained)
		if last := len(mixing.Recent) - 1; last >= 0 {
			seconds("mix_duration", mixing.Recent[last].Took)
		}
		// The manifest can suspend updates (a hold). Confirm that only once no call is changing the model. Read the
		// hold before the count of calls, so that no call can change the model after the confirmation.
		if hold := s.cluster.member.Placement().Hold; hold != "" && s.admission.callTracker.modelChangesInFlight.Load() == 0 {
			set("hold", hold)
		}
	}
	s.cluster.status(set)
}
