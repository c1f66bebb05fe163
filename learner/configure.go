package learner

import (
	"context"
	"errors"
	"log/slog"
	"os"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
)

// configLoader finds a starting server's configuration in a file, a model file or its cluster, and builds the engine from it.
type configLoader struct {
	opts    *Options
	log     *slog.Logger
	cluster *cluster // nil if the server is standalone
	model   *servedModel
	files   *modelFiles

	// configPath says where the configuration came from, for get_status.
	configPath string
}

// loadConfigAndBuildEngine finds the configuration and builds the engine.
func (l *configLoader) loadConfigAndBuildEngine(ctx context.Context, test bool) error {
	o := l.opts
	l.configPath = o.ConfigPath
	switch {
	case l.cluster != nil:
		return l.configureFromCluster(ctx, test)
	case o.ModelPath != "":
		if o.ConfigPath != "" {
			l.log.Info("both model file and configuration are specified; using configuration from model file")
		}
		return l.files.startFromModelFile(o.ModelPath, "")
	default:
		return l.configureFromFile(l.configInStateDir)
	}
}

// configureFromFile builds the engine from the local file. stored returns the configuration of the model that exists, or
// "". It is only called if the edition depends on that.
func (l *configLoader) configureFromFile(stored func() (string, error)) error {
	text, err := l.readConfig()
	if err != nil {
		return err
	}
	if newmodel.Open(l.opts.Type, text) {
		before, err := stored()
		if err != nil {
			return err
		}
		text = newmodel.Config(l.opts.Type, text, before)
	}
	return l.model.buildEngine(text, l.opts.ConfigPath, false)
}

// configInStateDir returns the configuration of the model in the state directory, or "". Restoring that model reports
// what is wrong with the directory.
func (l *configLoader) configInStateDir() (string, error) {
	text, _ := checkpoint.Config(l.opts.State, l.opts.Type)
	return text, nil
}

// configInCluster returns the cluster's configuration. If that has none yet, the server may bring a model along.
func (l *configLoader) configInCluster(ctx context.Context) (string, error) {
	text, err := coord.ReadConfig(ctx, l.cluster.coordinator, l.opts.Type, l.opts.Name)
	if errors.Is(err, coord.ErrNoNode) {
		return l.configInStateDir()
	}
	return string(text), err
}

// readConfig returns the text of the model's configuration file, whose path is Options.ConfigPath.
func (l *configLoader) readConfig() (string, error) {
	path := l.opts.ConfigPath
	l.log.Info("load config from local file: " + path)
	text, err := os.ReadFile(path)
	if err != nil {
		err = &config.FileError{Path: path, Err: config.RuntimeError("can not read config file"), Cause: err}
		return "", configError(l.log, "exception when loading config file: "+config.Diagnostic(err), err)
	}
	l.log.InfoContext(activity.Lines, "config loaded: "+string(text))
	return string(text), nil
}

// configureFromCluster builds the engine from the cluster's configuration. If the server has a configuration file, the
// two configurations must be equal. If the cluster has no configuration yet, the file's content is stored as the
// cluster's, unless test is set.
func (l *configLoader) configureFromCluster(ctx context.Context, test bool) error {
	o := l.opts
	var own string
	var ownValue *config.Value
	if o.ConfigPath != "" {
		// Build the engine from the file first, so that an invalid configuration is never stored in the coordination
		// service.
		stored := func() (string, error) { return l.configInCluster(ctx) }
		if err := l.configureFromFile(stored); err != nil {
			return err
		}
		own, ownValue = l.model.configText, l.model.config
	}
	offer := own
	if test {
		offer = ""
	}
	l.log.Info("load config from zookeeper: " + o.Coordinator)
	text, path, err := l.cluster.readLockAndFetchConfig(ctx, offer)
	l.configPath = path
	if errors.Is(err, errNoConfig) {
		if own != "" {
			// The cluster has no configuration. That can only happen in a test of the configuration, which does not
			// store the local file. The engine has already been built from that file.
			return nil
		}
		text := config.RuntimeError(errNoConfig.Error() + ": " + path).Diagnostic()
		return configError(l.log, "exception when loading config file: "+text, err)
	}
	if err != nil {
		return err
	}
	l.log.Info("get config from zookeeper: " + path)
	l.log.InfoContext(activity.Lines, "config loaded: "+text)
	// With a local file, the cluster's configuration must agree with that file, so it does not count as remote.
	if err := l.model.buildEngine(text, "<zookeeper>", ownValue == nil); err != nil {
		return err
	}
	if ownValue != nil && !itemsconfig.Agree(ownValue, l.model.config) {
		err := config.RuntimeError("config file differs from the cluster's config")
		err.Messages = []string{o.ConfigPath + ": " + own, path + ": " + text}
		return configError(l.log, "exception when loading config file: "+err.Diagnostic(), err)
	}
	if ownValue != nil && !config.Equal(ownValue, l.model.config) {
		l.log.Warn("the parameters in " + o.ConfigPath + " differ from those of the cluster, which decide whether users are dropped")
	}
	return nil
}
