package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// stateDirectory chooses the state directory, and keeps other processes out of it.
type stateDirectory struct {
	*Options
	lock *os.File
}

// lockTimeout is how long a server waits for its default directory. An earlier process with the same
// address may still be writing its last checkpoint, or another server may be taking over the directory.
const lockTimeout = 10 * time.Second

// isDiskError reports whether err comes from the file system, which may be full, read-only or not mounted yet.
func isDiskError(err error) bool { return errors.As(modelfile.Detailed(err), new(unix.Errno)) }

// acquire chooses and locks the directory. If Options.Default is set and another process holds the lock, it retries for
// up to lockTimeout.
func (d *stateDirectory) acquire(ctx context.Context) error {
	start, waits := time.Now(), false
	for {
		err := d.chooseAndLock()
		if err == nil || !d.Default || isDiskError(err) || time.Since(start) > lockTimeout {
			return err
		}
		if !waits {
			waits = true
			d.Log.Info("waiting for the state directory: " + err.Error())
		}
		if !wait.Sleep(ctx, 100*time.Millisecond) {
			return err
		}
	}
}

func (d *stateDirectory) createAndLock() (err error) {
	if err := os.MkdirAll(d.Dir, 0o700); err != nil {
		return fmt.Errorf("create the state directory: %w", err)
	}
	d.lock, err = lockDir(d.Dir, os.O_CREATE)
	if errors.Is(err, files.ErrLocked) {
		return fmt.Errorf("another server uses the state directory %s: each needs its own", d.Dir)
	}
	if err != nil {
		return fmt.Errorf("lock the state directory: %w", err)
	}
	if d.Default && readClusterID(d.Dir) != d.ID {
		err := os.WriteFile(d.lock.Name(), []byte(d.ID), files.Private)
		if err == nil {
			err = files.Sync(d.lock)
		}
		if err != nil {
			// After a failed sync, the next start would read the id from the cache, and never store it.
			return errors.Join(fmt.Errorf("lock the state directory: %w", err), d.lock.Truncate(0), d.lock.Close())
		}
	}
	return nil
}

const lockFileName = "lock"

// lockDir takes the exclusive lock of dir, which lasts until the returned file is closed. If flags has os.O_CREATE, the
// lock file is created if necessary. In a default directory, that file contains Options.ID.
func lockDir(dir string, flags int) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, lockFileName), flags|os.O_RDWR, files.Private)
	if err != nil {
		return nil, err
	}
	if err := files.Lock(f, files.TryExclusive); err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	return f, nil
}

// readClusterID returns the cluster id in the lock file of the default directory dir, or "" if there is none.
func readClusterID(dir string) string {
	id, _ := files.Read(filepath.Join(dir, lockFileName), 1<<10) //nolint:errcheck // the id is then unknown
	return string(id)
}
