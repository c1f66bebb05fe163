package visor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/statedir"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file assigns state directories to servers that use ZooKeeper. Servers that use the embedded etcd choose their
// own directories. An assigned directory is used from a call of the RPC method start until the call of stop. So the
// next call of start begins with an empty model, as in the original C++ Jubatus.

// assignedDirSuffix ends the name of a state directory that is still assigned to a child. Directories of release 1.7.0
// have no suffix, and are never renamed or pruned.
const assignedDirSuffix = ".current"

// stateDirsFolder returns the folder that contains the state directories of all children.
func (a *Agent) stateDirsFolder() string { return filepath.Join(a.StateDir, "servers") }

// assignStateDirectory gives a state directory to a child that needs one, before its process is started.
func (a *Agent) assignStateDirectory(c *child, now time.Time) {
	if c.Directory != nil || c.Cluster.Embedded || !c.canKeepJournal() {
		return
	}

	since := now

	// If the child has run before without a state directory, use the time of that earlier start as the directory's
	// Since. The server then accepts a model file that its earlier process has saved since that time.
	if !c.Started.IsZero() {
		since = c.Started
	}
	name := c.id() + "_" + since.UTC().Format("20060102T150405.000000") + assignedDirSuffix
	c.Directory = &statedir.State{Dir: filepath.Join(a.stateDirsFolder(), c.Type+"_"+c.Name, name), Since: since}
}

// releaseStateDirectory deletes the state directory of c if its server has stopped properly, and so has shared or saved
// its data. After any other end, it keeps the directory, which may have the only copy.
func (a *Agent) releaseStateDirectory(c *child) {
	if c.Directory == nil {
		return
	}

	dir := c.Directory.Dir

	// The path may come from a state file, and could then point anywhere. Only delete or rename it if it is within the
	// agent's own folder.
	own := filepath.Dir(filepath.Dir(dir)) == a.stateDirsFolder()
	switch {
	case own && c.EndedCleanly:
		a.deleteInBackground(func() error { return os.RemoveAll(dir) })
	case own && strings.HasSuffix(dir, assignedDirSuffix):
		a.keepDirectoryAsBackup(c)
	default:
		a.Log.Warn(fmt.Sprintf("the model of %s stays in %s until you delete it", c.logName(), dir))
	}
}

// keepDirectoryAsBackup renames the state directory of c so that it is kept as a backup, and prunes older backups for
// the same address.
func (a *Agent) keepDirectoryAsBackup(c *child) {
	dir := c.Directory.Dir
	kept := strings.TrimSuffix(dir, assignedDirSuffix) + files.PreviousSuffix
	err := os.Rename(dir, kept)
	if errors.Is(err, fs.ErrNotExist) {
		// The server has never created its directory, so there is nothing to keep.
		return
	}
	if err != nil {
		a.Log.Warn(fmt.Sprintf("the model of %s stays in %s until you delete it: %v", c.logName(), dir, err))
		return
	}
	a.Log.Warn(fmt.Sprintf("the model of %s stays in %s %s", c.logName(), kept, files.PruneRule))

	copies := files.Copies(filepath.Join(filepath.Dir(dir), c.id()+"_"), files.PreviousSuffix)
	a.deleteInBackground(func() error { return files.Prune(files.EndingWith(copies, kept), files.DirSize) })
}

// deleteInBackground calls remove in the background, because deleting files could block the agent's loop for long.
func (a *Agent) deleteInBackground(remove func() error) {
	a.watchers.Go(func() {
		if err := remove(); err != nil {
			a.Log.Warn(err.Error())
		}
	})
}

// handleCheckStateDirectories serves the RPC method statedir.MethodCheck. Its result says why servers could not use
// their state directories, or is empty. Any goroutine may call it.
func (a *Agent) handleCheckStateDirectories(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
	problem := ""
	if err := a.checkStateDirectories(); err != nil {
		problem = err.Error()
	}
	return mpack.AppendRaw(out, problem), nil
}

// checkStateDirectories returns an error if servers need state directories from the agent, and could not use them.
func (a *Agent) checkStateDirectories() error {
	if parseCoordinationAddress(a.Where).Embedded {
		return nil
	}
	if err := statedir.Prepare(a.stateDirsFolder()); err != nil {
		return err
	}
	return files.CheckSpace(a.stateDirsFolder(), 0)
}
