package learner

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/absent"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/retention"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// This file is about the data of a cluster that only one node has, and that it hands to no other when it stops.

const (
	// unsharedID is the id under which a stopping node saves these data.
	unsharedID = "unshared"
	// stampFile is the file of rememberPart.
	stampFile = "unshared-time"
	// asideTime is the layout of times in the names of what is set aside.
	asideTime = "20060102T150405.000000"
	// stoppingLimit is how long a stopping node waits for the coordination service, which may be stopping, too.
	stoppingLimit = time.Second
)

// hasPart reports whether the node has a part of the model that neither MIX nor a handover carries.
func (n *Node) hasPart() bool { return n.service.Divided && !n.cluster.member.Epochs }

// hasOwnData reports whether the node, or an earlier process with its directory, may have received data other than by MIX.
func (n *Node) hasOwnData() bool {
	if n.supervised != nil {
		if n.journal.Ready() != nil { // the model is incomplete
			return false
		}
		if !n.durable.Fresh() || n.descendsFromPart() {
			return true
		}
	}
	return n.updates.Load() > 0 || n.files.loaded.Load() != nil
}

// resumePart begins a new state directory with the file that the previous server at this address has saved.
func (n *Node) resumePart() error {
	path := n.opts.ModelPath
	switch {
	case n.supervised != nil:
		n.resumePredecessor()
		return nil
	case path == "":
		return nil
	case n.cluster.member.Epochs:
		n.log.Warn("--model_file is ignored in this cluster: use jubatus cluster load")
		return nil
	case n.opts.State == "":
		n.log.Warn("--model_file is ignored in a cluster, unless the server also has --state")
		return nil
	case !isNewState(n.opts.State):
		return nil
	}
	return n.loadPart(path)
}

// loadPart gives a starting node the model in a file.
func (n *Node) loadPart(path string) error {
	f, err := modelfile.Read(path)
	if err != nil {
		return err
	}
	commit, err := n.unpack(f, path)
	if err == nil {
		n.replica.Replace(commit, changes.Model{}) // nothing else uses the model yet
	}
	return err
}

// announcePart records where a starting node keeps its part, or warns that it keeps it only in memory.
func (n *Node) announcePart(ctx context.Context) {
	switch {
	case !n.hasPart(), n.supervised != nil:
	case n.opts.State != "":
		n.recordPart(ctx, n.opts.State)
	default:
		n.log.Warn("each server of this cluster has data that the others lack, and this one keeps them only in memory: " +
			"start it with --state DIR to keep them through restarts")
	}
}

func (n *Node) recordPart(ctx context.Context, path string) {
	if !n.opts.Foreign {
		return
	}
	store := absent.Store{Coordinator: n.cluster.coordinator, Type: n.opts.Type, Name: n.opts.Name}
	if err := store.Record(ctx, absent.Part{Server: n.cluster.self, Path: path}); err != nil {
		n.log.Warn(err.Error())
	}
}

// reportUnshared says what becomes of a stopping node's data. It is called after the last MIX, while the node has its session.
func (n *Node) reportUnshared() {
	ctx, cancel := context.WithTimeout(context.Background(), stoppingLimit)
	defer cancel()
	if !n.cluster.coordinator.Session().Valid {
		cancel()
	}
	switch {
	case n.hasChosenState() && n.hasPart():
		n.log.Warn("other servers do not take over this one's data: start it again at the same address with --state " + shell.Quote(n.opts.State))
	case n.hasChosenState(), n.hasPart() && !n.hasOwnData():
	case n.hasPart():
		n.recordPart(ctx, n.partPath())
	case n.opts.Type == "stat" || !n.cluster.othersActive(ctx):
		n.log.Warn("no other server is known to have this one's data, so what was not saved is lost. With --state DIR, a server keeps them")
	}
}

// othersActive reports whether another node is known to have a current model.
func (c *cluster) othersActive(ctx context.Context) bool {
	actives, _ := coord.FetchNodes(ctx, c.coordinator, coord.ActivesPath(c.Type, c.Name)) // none are known after an error
	return slices.ContainsFunc(actives, func(id coord.Identity) bool { return id != c.self })
}

// savePart saves the part of a node without a lasting state directory, after its last call, and reports whether it has.
func (n *Node) savePart(ctx context.Context) (saved bool) {
	if n.cluster == nil || n.hasChosenState() || !n.hasPart() || !n.hasOwnData() {
		return false
	}

	var err error
	if !n.descendsFromPart() {
		err = n.setPartAside()
	}
	if err == nil {
		_, err = n.saveAs(ctx, unsharedID)
	}

	switch {
	case err != nil && n.supervised != nil:
		n.log.Error(fmt.Sprintf("data that only this server has are lost unless its agent restarts it, because it cannot save them: %v", modelfile.Detailed(err)))
	case err != nil:
		n.log.Error(fmt.Sprintf("data that only this server has are lost, because it has no --state and cannot save them: %v", modelfile.Detailed(err)))
	case n.supervised != nil:
		n.rememberPart()
	default:
		n.log.Warn("other servers do not take over this one's data. To continue with them, start it at the same address with --state DIR --model_file " +
			shell.Quote(n.partPath()))
	}
	return err == nil
}

// partPath returns the path of the file that savePart writes.
func (n *Node) partPath() string {
	path, _ := n.files.path(unsharedID) // the id is valid
	return path
}

// partSavedSince returns the path and the size of the saved part, or nothing if there is none from after a time.
func (n *Node) partSavedSince(since time.Time) (path string, size int64) {
	info, err := os.Lstat(n.partPath())
	if err != nil || !info.ModTime().After(since) || isOfOtherUser(n.opts.DataDir, info) {
		return "", 0
	}
	return n.partPath(), info.Size()
}

// isOfOtherUser reports whether another user has put a file into a public folder like /tmp. Elsewhere, the owner
// means little, because network file systems can change it.
func isOfOtherUser(dir string, file os.FileInfo) bool {
	folder, err := os.Stat(dir)
	public := err != nil || folder.Mode()&os.ModeSticky != 0
	stat, ok := file.Sys().(*syscall.Stat_t)
	return public && ok && int(stat.Uid) != os.Geteuid()
}

// partStamp returns the time of the saved part, which distinguishes it from earlier ones, or nothing if there is none.
func (n *Node) partStamp() string {
	info, err := os.Stat(n.partPath())
	if err != nil {
		return ""
	}
	return info.ModTime().UTC().Format(asideTime)
}

// rememberPart records in the state directory that its model descends from the saved part.
func (n *Node) rememberPart() {
	if err := files.Replace(filepath.Join(n.opts.State, stampFile), []byte(n.partStamp())); err != nil {
		n.log.Warn(err.Error()) // the next process sets the file aside instead of replacing it
	}
}

// descendsFromPart reports whether the node's model descends from the saved part, so that it may replace that file.
func (n *Node) descendsFromPart() bool {
	if loaded := n.files.loaded.Load(); loaded != nil && loaded.path == n.partPath() {
		return true
	}
	if n.supervised == nil {
		return false
	}
	stamp, err := os.ReadFile(filepath.Join(n.opts.State, stampFile))
	return err == nil && string(stamp) == n.partStamp()
}

// setPartAside renames the saved part, if there is one, because it may be the only copy of its data. With its new name,
// it does not count towards --max_models.
func (n *Node) setPartAside() error {
	stamp := n.partStamp()
	if stamp == "" {
		return nil
	}

	to := n.partPath() + "." + stamp + retention.Suffix
	if err := os.Rename(n.partPath(), to); err != nil {
		return fmt.Errorf("keep the data of an earlier server: %w", err)
	}
	n.log.Warn("the data of an earlier server at this address are kept in " + to + " " + retention.Rule)

	// In a public folder, the files of another user could displace all of this one's.
	copies := slices.DeleteFunc(retention.Copies(n.partPath()+".", retention.Suffix), func(path string) bool {
		info, err := os.Lstat(path)
		return err != nil || !info.Mode().IsRegular() || isOfOtherUser(n.opts.DataDir, info)
	})
	if err := retention.Prune(copies, modelSize); err != nil {
		n.log.Warn("cannot delete the older copies of these data: " + err.Error())
	}
	return nil
}

// modelSize returns the size of a model file without its configuration, which can be larger than a full model.
// A damaged file has the size 0, so that it displaces no other.
func modelSize(path string) int64 {
	system, err := modelfile.Describe(path)
	info, statErr := os.Stat(path)
	if err != nil || statErr != nil {
		return 0
	}
	return info.Size() - int64(len(modelfile.Head(system, nil)))
}

// warnOfPart warns a standalone node whose file is known to have only one server's part of a model.
func (n *Node) warnOfPart(path string) {
	if n.can.Coverer == nil {
		return
	}
	if stored, total := n.can.Coverer.Coverage(); stored < total {
		n.log.Warn(fmt.Sprintf("%s is only a part of a cluster's model, with the data of %d of its %d entries. "+
			"jubatus cluster backup and extract write all of it", path, stored, total))
	}
}
