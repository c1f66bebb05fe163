package coord

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ConfigLockLimit is how long to wait for the lock on a config.
const ConfigLockLimit = 3 * time.Second

// StoredConfig is the stored config of one cluster.
type StoredConfig struct {
	Type, Name string
	Text       []byte
}

// WriteConfig stores a cluster's config, byte for byte. It fails while a server of the cluster runs. Prepare must have
// been called. The texts of its errors must not change, because users' scripts search for them.
func WriteConfig(ctx context.Context, c Coordinator, typ, name string, text []byte) error {
	return withConfigLock(ctx, c, typ, name, func() error {
		path := ConfigPath(typ, name)
		err := storeConfig(ctx, c, path, text)
		if err != nil {
			return fmt.Errorf("failed to set config to zookeeper: %s: %w", path, err)
		}
		return nil
	})
}

// storeConfig creates the node or replaces its data.
func storeConfig(ctx context.Context, c Coordinator, path string, text []byte) error {
	_, err := c.Create(ctx, path, text, Persistent)
	if errors.Is(err, ErrExists) {
		_, err = c.Set(ctx, path, text)
	}
	return err
}

// AddConfig stores text as a cluster's config if there is none, and returns the stored config, which is text or an
// earlier one. Servers that are started with a config file call it. If several do so at once, all get the same config.
func AddConfig(ctx context.Context, c Coordinator, typ, name string, text []byte) ([]byte, error) {
	path := ConfigPath(typ, name)
	_, err := c.Create(ctx, path, text, Persistent)
	if errors.Is(err, ErrExists) {
		return ReadConfig(ctx, c, typ, name)
	}
	if err != nil {
		return nil, fmt.Errorf("failed to set config to zookeeper: %s: %w", path, err)
	}
	return text, nil
}

// ReadConfig returns a cluster's config. If there is none, the error wraps
// ErrNoNode.
func ReadConfig(ctx context.Context, c Coordinator, typ, name string) ([]byte, error) {
	node, err := c.Get(ctx, ConfigPath(typ, name))
	if err != nil {
		return nil, configReadError(err, typ, name)
	}
	return node.Data, nil
}

// DeleteConfig deletes a cluster's config, and the node that says which updates a server's model must contain (LowWaterMarkPath).
// A new cluster with the same name can then begin with an empty model. It fails while a server of the cluster runs.
func DeleteConfig(ctx context.Context, c Coordinator, typ, name string) error {
	return withConfigLock(ctx, c, typ, name, func() error {
		path := ConfigPath(typ, name)
		if _, err := c.Get(ctx, path); err != nil {
			return configReadError(err, typ, name)
		}
		if err := c.Delete(ctx, path); err != nil {
			return fmt.Errorf("failed to remove config from zookeeper: %s: %w", path, err)
		}
		if err := c.Delete(ctx, LowWaterMarkPath(typ, name)); err != nil {
			return fmt.Errorf("delete %s: %w", LowWaterMarkPath(typ, name), err)
		}
		return nil
	})
}

// ListConfigs returns all stored configs, sorted by type and name.
func ListConfigs(ctx context.Context, c Coordinator) ([]StoredConfig, error) {
	var all []StoredConfig
	types, err := c.Children(ctx, Configs)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", Configs, err)
	}
	for _, typ := range types {
		configs, err := c.List(ctx, ConfigTypePath(typ), nil)
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", ConfigTypePath(typ), err)
		}
		for _, config := range configs {
			all = append(all, StoredConfig{Type: typ, Name: config.Name, Text: config.Data})
		}
	}
	return all, nil
}

// errorWithFixedText is an error with a fixed text, on which users' scripts depend. It wraps its cause without adding
// that cause's text.
type errorWithFixedText struct {
	text  string
	cause error
}

func (e *errorWithFixedText) Error() string { return e.text }
func (e *errorWithFixedText) Unwrap() error { return e.cause }

func configReadError(err error, typ, name string) error {
	path := ConfigPath(typ, name)
	if errors.Is(err, ErrNoNode) {
		return &errorWithFixedText{"config does not exist: " + path, err}
	}
	return fmt.Errorf("reading %s: %w", path, err)
}

// withConfigLock runs f while no server of the cluster runs or can start.
func withConfigLock(ctx context.Context, c Coordinator, typ, name string, f func() error) (err error) {
	dir := ConfigLockPath(typ, name)
	lock := NewLock(c, dir)
	lock.AwaitSession = true
	locked, err := lock.Lock(ctx, ConfigLockLimit)
	switch {
	case errors.Is(err, ErrNoNode):
		return &errorWithFixedText{"ZooKeeper node does not exist: " + dir, err}
	case err != nil:
		return err
	case !locked:
		return errors.New("any user is using config?")
	}
	defer func() {
		// Unlock even if the caller's context has ended, since other processes wait for this lock.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if unlocking := lock.Unlock(ctx); err == nil {
			err = unlocking
		}
	}()

	// List the servers only while holding the lock. Otherwise one could start between this check and the call of f.
	servers, err := c.Children(ctx, NodesPath(typ, name))
	if err != nil {
		return fmt.Errorf("listing %s: %w", NodesPath(typ, name), err)
	}
	if len(servers) > 0 {
		return fmt.Errorf("any server is running: %s, %s", typ, name)
	}
	return f()
}
