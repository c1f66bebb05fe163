package learner

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/absent"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// This file is about the data of a cluster that only one node has, and that it hands to no other when it stops.

const (
	// unsharedID is the id under which a stopping node saves these data.
	unsharedID = "unshared"
	// stoppingLimit is how long a stopping node waits for the coordination service, which may be stopping, too.
	stoppingLimit = time.Second
)

// hasPart reports whether the node has a part of the model that neither MIX nor a handover carries.
func (n *Node) hasPart() bool { return n.service.Divided && !n.cluster.member.Epochs }

// hasOwnData reports whether the node has received any data other than by MIX.
func (n *Node) hasOwnData() bool { return n.updates.Load() > 0 || n.files.loaded.Load() != nil }

// resumePart begins a new state directory with the file that the previous server at this address has saved.
func (n *Node) resumePart() error {
	path := n.opts.ModelPath
	switch {
	case path == "":
		return nil
	case n.cluster.member.Epochs:
		n.log.Warn("--model_file is ignored in this cluster: use jubatus cluster load")
		return nil
	case n.opts.State == "":
		n.log.Warn("--model_file is ignored in a cluster, unless the server also has --state")
		return nil
	}
	if list, _ := checkpoint.List(n.opts.State); len(list) > 0 { // opening the directory reports any error
		return nil
	}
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
	case !n.hasPart():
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
	case n.opts.State != "" && n.hasPart():
		n.log.Warn("other servers do not take over this one's data: start it again at the same address with --state " + shell.Quote(n.opts.State))
	case n.opts.State != "", n.hasPart() && !n.hasOwnData():
	case n.hasPart():
		path, _ := n.files.path(unsharedID) // the id is valid
		n.recordPart(ctx, path)
	case n.opts.Type == "stat" || !n.cluster.othersActive(ctx):
		n.log.Warn("no other server is known to have this one's data, so what was not saved is lost. With --state DIR, a server keeps them")
	}
}

// othersActive reports whether another node is known to have a current model.
func (c *cluster) othersActive(ctx context.Context) bool {
	actives, _ := coord.FetchNodes(ctx, c.coordinator, coord.ActivesPath(c.Type, c.Name)) // none are known after an error
	return slices.ContainsFunc(actives, func(id coord.Identity) bool { return id != c.self })
}

// savePart saves the part of a node without a state directory, after its last call.
func (n *Node) savePart(ctx context.Context) {
	if n.cluster == nil || n.opts.State != "" || !n.hasPart() || !n.hasOwnData() {
		return
	}
	path, err := n.saveAs(ctx, unsharedID)
	if err != nil {
		n.log.Error(fmt.Sprintf("data that only this server has are lost, because it has no --state and cannot save them: %v", modelfile.Detailed(err)))
		return
	}
	n.log.Warn("other servers do not take over this one's data. To continue with them, start it at the same address with --state DIR --model_file " +
		shell.Quote(path))
}

// warnOfPart warns a standalone node whose file is known to have only one server's part of a model.
func (n *Node) warnOfPart(path string) {
	e, ok := n.engine.(interface{ Coverage() (stored, total int) })
	if !ok {
		return
	}
	if stored, total := e.Coverage(); stored < total {
		n.log.Warn(fmt.Sprintf("%s is only a part of a cluster's model, with the data of %d of its %d entries. "+
			"jubatus cluster backup and extract write all of it", path, stored, total))
	}
}
