package learner

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord"
)

// This file writes a cluster's persistent nodes again after ZooKeeper has lost its data, which ends all sessions.

// restoreOnZooKeeper makes the server call restore before it registers in a new session. It does nothing with etcd, whose
// clusters have their own means of recovery.
func (c *cluster) restoreOnZooKeeper(restore func(context.Context) error) {
	if c.CompatibilityMode {
		c.presence.BeforeRejoining(restore)
	}
}

// restoreTree creates the cluster's directories and its configuration if ZooKeeper has lost them.
//
// No command deletes the directory of the master lock. So as long as that exists, a missing configuration was deleted on
// purpose. The directory is created last, so that an interrupted attempt is repeated.
func (c *cluster) restoreTree(ctx context.Context) error {
	masterLock := coord.MasterLockPath(c.Type, c.Name)
	if _, err := c.coordinator.Get(ctx, masterLock); !errors.Is(err, coord.ErrNoNode) {
		return err
	}

	if err := c.createSharedCoordNodes(ctx); err != nil {
		return err
	}
	if _, err := coord.AddConfig(ctx, c.coordinator, c.Type, c.Name, []byte(c.storedConfig)); err != nil {
		return err
	}
	if err := coord.CreateDirs(ctx, c.coordinator, masterLock); err != nil {
		return err
	}
	c.Log.Warn("ZooKeeper has lost the cluster's nodes, which this server has restored", "path", coord.ClusterPath(c.Type, c.Name))
	return nil
}

// keepClusterID restores the result of coord.ID if ZooKeeper loses it. Otherwise the servers would disagree on which model
// they serve.
func (c *cluster) keepClusterID(id string) {
	c.restoreOnZooKeeper(func(ctx context.Context) error {
		_, err := c.coordinator.Create(ctx, coord.IDPath(c.Type, c.Name), []byte(id), coord.Persistent)
		if err != nil && !errors.Is(err, coord.ErrExists) {
			return fmt.Errorf("restore the cluster's id: %w", err)
		}
		return nil
	})
}
