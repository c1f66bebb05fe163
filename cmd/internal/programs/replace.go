package programs

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/config/itemsconfig"
)

// connect connects a server to its cluster. A configuration test only reads from the cluster.
func (r *server) connect(ctx context.Context) (coord.Coordinator, error) {
	c, err := r.open(ctx, !r.configTest)
	if err != nil || !r.replaceConfig || r.configTest {
		return c, err
	}
	if err := r.replace(ctx, c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// replace stores the server's configuration in place of a different one, as soon as no server uses the old one.
// While it waits, the process hosts its part of the coordination service.
func (r *server) replace(ctx context.Context, c coord.Coordinator) error {
	given, err := os.ReadFile(r.configPath)
	if err != nil {
		return nil //nolint:nilerr // the node reports what is wrong with its file
	}
	for logged := false; ; logged = true {
		stored, err := coord.ReadConfig(ctx, c, r.typ, r.name)
		if errors.Is(err, coord.ErrNoNode) {
			return nil
		} else if err != nil {
			return err
		}
		text := []byte(newmodel.Config(r.typ, string(given), string(stored)))
		own, err := configs.Check(r.typ, text)
		if err != nil {
			return nil //nolint:nilerr // the node reports that, too
		}
		present, invalid := config.Parse(stored)
		if invalid == nil && config.Equal(present, own) {
			return nil
		}
		if err = coord.WriteConfig(ctx, c, r.typ, r.name, text); err == nil {
			r.logger.Warn("replaced the cluster's configuration with " + r.configPath)
			return nil
		}
		if invalid == nil && itemsconfig.Agree(present, own) {
			return nil // waiting would block a rolling upgrade
		}
		if !logged {
			reason := "the cluster has another configuration, which is replaced when all its servers have stopped: " + err.Error()
			r.logger.Warn(reason)
			r.report(waiting, reason)
		}
		if !wait.Sleep(ctx, time.Second) {
			return ctx.Err()
		}
	}
}
