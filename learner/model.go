package learner

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// servedModel owns a server's engine, with the lock, the configuration and the journal that belong to it.
type servedModel struct {
	opts    *Options
	service *service.Service
	factory engine.Factory
	log     *slog.Logger
	cluster *cluster // nil if the server is standalone

	// The lock guards the engine and the field version.
	sync.RWMutex

	// version says which changes the model has in common with the models of other servers. Only replica changes it.
	version changes.ModelVersion

	// lastReport is the engine's latest status and quality, which get_status returns if it cannot lock the model in time.
	lastReport atomic.Pointer[engineReport]

	// The remaining fields are set while the lifecycle is Starting, and constant afterwards.

	// config is the configuration as the user gave it. The model may use other column declarations, which are in
	// storedEngine.Declarations.
	config     *config.Value
	configText string

	engine       engine.Engine
	capabilities engine.Capabilities

	// storedEngine is the engine together with its read positions in message topics. Files, the journal and MIX use it
	// instead of engine.
	storedEngine *positioned.Engine

	replica *replica.Replica
	journal replica.Journal

	// durable is the implementation of journal. It is nil if the server has no state directory.
	durable *durable.Store
}

// buildEngine builds the engine from the configuration text. source says where the text was read from, for the log.
// remote is set if the text comes from the coordination service and no local file has the same configuration. That
// restricts the files which the configuration may name; see engine.Env.RemoteConfig.
func (s *servedModel) buildEngine(text, source string, remote bool) error {
	v, err := config.Parse([]byte(text))
	if syntax, ok := errors.AsType[*config.SyntaxError](err); ok {
		return configError(s.log, "syntax error in configuration: "+activity.Visible(source+":"+syntax.Error(), maxLoggedSettingLength), err)
	}
	if err != nil {
		return &config.FileError{Path: source, Err: err}
	}
	e, err := s.newEngine(v, remote)
	if err != nil {
		return &config.FileError{Path: source, Err: err}
	}
	if converter, _ := v.Member("converter"); edition.Ruleless(converter) {
		s.log.Warn(edition.NoRules)
	}
	for _, warning := range config.MecabWarnings([]byte(text)) {
		s.log.Warn(warning)
	}
	s.config, s.configText = v, text
	s.engine, s.storedEngine = e, positioned.Configured(e, text, v)
	s.capabilities = engine.CapabilitiesOf(e)
	s.replica = replica.New(s.storedEngine, &s.RWMutex, &s.version)
	return nil
}

func (s *servedModel) newEngine(cfg *config.Value, remote bool) (engine.Engine, error) {
	env := engine.Env{ID: s.opts.serverID(), Now: s.opts.Now, Log: s.log, RemoteConfig: remote, Predicted: s.opts.Predicted, VersionBefore: s.archivedVersionNumberAt}
	if s.cluster != nil {
		env.Cluster, env.CompatibilityMode, env.Peers = true, s.opts.CompatibilityMode, s.cluster
		env.LinearMixer = s.opts.Mixer == mix.LinearMixer
		env.Epoch = func() uint64 { return s.version.Epoch }
	}
	return s.factory(cfg, env)
}

// newDetachedEngine returns an empty engine that is not connected to the server, for conversions.
func (s *servedModel) newDetachedEngine() (engine.Engine, error) {
	env := engine.Env{ID: s.opts.serverID(), Now: s.opts.Now, Log: slog.New(slog.DiscardHandler)}
	if s.cluster != nil {
		env.Cluster, env.CompatibilityMode, env.Peers = true, s.opts.CompatibilityMode, engine.Alone{}
		env.LinearMixer = s.opts.Mixer == mix.LinearMixer
	}
	return s.factory(s.config, env)
}

// isCompatibleConfig reports whether the server can use a model that was learned with the configuration text config.
func (s *servedModel) isCompatibleConfig(config string) bool {
	return config == s.configText || durable.Keeps(s.opts.Type, config, s.config)
}

// commitJournal makes all changes so far durable, in a cluster also on a second machine.
func (s *servedModel) commitJournal() error {
	if s.durable == nil {
		return nil
	}
	return s.durable.CommitWithCopy()
}

// configFileText returns the text of the server's configuration file, or "" if it has none.
func (s *servedModel) configFileText() string {
	if s.opts.ConfigPath == "" {
		return ""
	}
	return s.configText
}

// isEngineKnownEmpty reports whether the engine is known to have no data.
func (s *servedModel) isEngineKnownEmpty() bool {
	s.RLock()
	defer s.RUnlock()
	return s.capabilities.Emptiness != nil && s.capabilities.Emptiness.Empty()
}
