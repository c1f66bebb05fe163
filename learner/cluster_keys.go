package learner

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// editProtectedKey is a key in the coordination tree, such as the configuration, that must not change while a server is
// registered. An external etcd does not refuse manual edits of the key, so the server undoes them. If an edit remained,
// the next server to start would begin with an empty model.
type editProtectedKey struct {
	c           coord.Coordinator
	log         *slog.Logger
	path, value string

	// serverEntryPath is the path of the server's own entry.
	serverEntryPath string

	// session is the latest coordination session in which the key was seen with its right value. The key is only
	// restored within that session, because a command may legitimately change it while the server has no session.
	session string
}

// pinCheckTimeout is the timeout of one attempt to read a key in the coordination tree that must not change, and to
// undo a manual edit of it.
const pinCheckTimeout = 2 * time.Second

// undoEditsOfPinnedKeys undoes manual edits of the cluster's configuration and id in the coordination tree, until the
// server stops. own is the path of the server's entry in the tree.
func (c *cluster) undoEditsOfPinnedKeys(own string) {
	for path, value := range map[string]string{
		coord.ConfigPath(c.Type, c.Name): c.storedConfig,
		coord.IDPath(c.Type, c.Name):     c.member.Service(),
	} {
		key := &editProtectedKey{c: c.coordinator, log: c.Log, path: path, value: value, serverEntryPath: own}
		c.watchers.Go(func() {
			stop := wait.Go(context.Background(), key.run)
			<-c.stopped
			stop()
			// Check once more if the server was told to stop, because the key may have been deleted together with the
			// server's entry.
			if wait.Closed(c.shutdownRequested) {
				if err := key.restoreIfEdited(context.Background()); err != nil {
					c.Log.Warn("a key could not be checked", "path", path, "error", err)
				}
			}
		})
	}
}

// run checks the key after each change, until ctx is done.
func (k *editProtectedKey) run(ctx context.Context) {
	changed, registered := k.c.Watch(ctx, k.path), k.c.Watch(ctx, k.serverEntryPath)
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-registered:
		case <-retry:
		}
		retry = nil
		if err := k.restoreIfEdited(ctx); err != nil {
			k.log.Debug("a key could not be checked yet", "path", k.path, "error", err)
			retry = time.After(pinCheckTimeout)
		}
	}
}

// restoreIfEdited restores the key if it has been edited.
func (k *editProtectedKey) restoreIfEdited(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pinCheckTimeout)
	defer cancel()
	server, err := k.c.Get(ctx, k.serverEntryPath)
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return err
	}
	node, err := k.c.Get(ctx, k.path)
	missing := errors.Is(err, coord.ErrNoNode)
	if err != nil && !missing {
		return err
	}
	if string(node.Data) == k.value {
		if server.Owner != "" {
			k.session = server.Owner
		}
		return nil
	}
	if err := k.c.CheckSession(ctx); err != nil || k.session == "" || k.c.Session().ID != k.session {
		return err
	}
	if missing {
		_, err = k.c.Create(ctx, k.path, []byte(k.value), coord.Persistent)
	} else {
		_, err = k.c.Replace(ctx, k.path, []byte(k.value), node.Version)
	}
	if err == nil {
		k.log.Warn("restored " + k.path + ", which must not be edited while servers run: stop all of them, and use jubaconfig")
	}
	return err
}
