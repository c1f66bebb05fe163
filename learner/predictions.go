package learner

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/internal/node/member"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Predictions and choices that wait for labels belong to the model. This file passes them on when their server, state
// directory or cluster ends.

// waitingDir is the folder for them in a state directory.
const waitingDir = "waiting"

// methodInherit has the name of a cluster and a batch of waiting.Store.HandOver as its arguments.
const methodInherit = "inherit_predictions"

// handlePredictions registers the methods by which the servers of a cluster pass them on.
func (n *Node) handlePredictions() {
	n.server.HandleUnbounded(methodInherit, n.inherit)
	n.server.HandleUnbounded(issuer.MethodHandOver, func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		var own, heir string
		args := mpack.NewReader(req.Params)
		d := mpack.Decode(&args)
		d.Tuple(&own, &heir)
		switch {
		case d.Err() != nil:
			return nil, rpc.ErrArgument
		case own != n.opts.Name:
			return nil, lifecycle.ErrMisrouted
		}
		if err := n.ready(); err != nil {
			return nil, err
		}
		return mpack.AppendNil(out), n.handOverPredictions(ctx, heir)
	})
}

// inherit handles methodInherit.
func (n *Node) inherit(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var cluster string
	var batch []byte
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	d.Tuple(&cluster, &batch)
	n.drain.updates.Add(1) // first, so that a node which is leaving passes the batch on, or refuses it
	defer n.drain.updates.Add(-1)
	switch {
	case d.Err() != nil:
		return nil, rpc.ErrArgument
	case n.life.State().Phase != lifecycle.Serving:
		return nil, lifecycle.ErrLeaving
	case cluster != n.opts.Name:
		return nil, lifecycle.ErrMisrouted
	case n.can.Waiting == nil:
		return nil, errNoHeir
	}
	return mpack.AppendNil(out), n.can.Waiting.Inherit(batch)
}

var errNoHeir = errors.New("no active server can take over the predictions that wait for labels")

// handOverPredictions moves all to one active server of a cluster, or to further ones if that refuses them.
func (n *Node) handOverPredictions(ctx context.Context, cluster string) error {
	if n.can.Waiting == nil || n.can.Waiting.Size() == 0 {
		return nil
	}
	c := n.cluster
	heirs, err := coord.FetchNodes(ctx, c.coordinator, coord.ActivesPath(c.Type, cluster))
	if err != nil {
		return err
	}
	heirs = slices.DeleteFunc(heirs, func(id coord.Identity) bool { return id == c.self })
	rand.Shuffle(len(heirs), func(i, j int) { heirs[i], heirs[j] = heirs[j], heirs[i] })
	return n.can.Waiting.HandOver(func(batch []byte) error {
		params := mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), cluster), batch)
		refusal := errNoHeir
		for ; len(heirs) > 0; heirs = heirs[1:] {
			_, err := c.pool.Call(ctx, heirs[0].Addr(), 0, methodInherit, params)
			if err == nil {
				return nil
			}
			refusal = fmt.Errorf("the predictions that wait for labels cannot move to %s: %w", heirs[0].Addr(), err)
			// After any other failure, the heir may have the batch, and an id must not become valid twice.
			if !rpc.NotSent(err) && !errors.As(err, new(*rpc.RemoteError)) {
				break
			}
		}
		return refusal
	})
}

// bequeathPredictions hands them over before the node ends for good. It returns an error if the node's state directory
// is still needed for that.
func (n *Node) bequeathPredictions(ctx context.Context) error {
	if n.life.State().Phase != lifecycle.Leaving { // it has found no other server
		return nil
	}
	err := n.handOverPredictions(ctx, n.opts.Name)
	if err != nil {
		n.log.Warn(err.Error())
	}
	if errors.Is(err, rpc.ErrMethodNotFound) { // another attempt would fail, too, until that server is upgraded
		return nil
	}
	return err
}

// claimPredictions takes over those in the default state directories that no server will use again: they are from before a
// restore or another configuration.
func (n *Node) claimPredictions(ctx context.Context) {
	if n.cluster == nil || !n.opts.DefaultState {
		return
	}
	folder := filepath.Dir(n.opts.State)
	abandoned := waitingDirs(folder, func(dir string) bool {
		return dir != n.opts.State && (strings.HasSuffix(dir, ".old") || n.cluster.member.Rank(dir) == member.Foreign)
	})
	if rival := n.endedRival(ctx, folder); rival != "" {
		abandoned = append(abandoned, waitingDirs(rival, func(string) bool { return true })...)
	}
	if err := n.can.Waiting.Claim(abandoned); err != nil {
		n.log.Warn("some predictions of an earlier state directory take no labels: " + err.Error())
	}
}

// waitingDirs returns the paths for predictions in some of the state directories in a folder.
func waitingDirs(folder string, abandoned func(dir string) bool) (paths []string) {
	entries, _ := os.ReadDir(folder) // a folder that cannot be read has none to claim
	for _, e := range entries {
		if dir := filepath.Join(folder, e.Name()); e.IsDir() && abandoned(dir) {
			paths = append(paths, filepath.Join(dir, waitingDir))
		}
	}
	return paths
}

// endedRival returns the folder of the other cluster of a wanted model's name if that cluster no longer exists, as after the
// restore of a backup from before a promotion. Otherwise it returns "". own is the node's folder, whose name ends with its cluster.
func (n *Node) endedRival(ctx context.Context, own string) string {
	c, rival := n.cluster, wanted.Rival(n.opts.Name)
	prefix, named := strings.CutSuffix(own, url.QueryEscape(c.Name))
	folder := prefix + url.QueryEscape(rival)
	if _, missing := os.Stat(folder); missing != nil || !named || c.Versions.Name == "" || !c.coordinator.Session().Valid {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, c.CallTimeout())
	defer cancel()
	if _, err := coord.ReadConfig(ctx, c.coordinator, c.Type, rival); !errors.Is(err, coord.ErrNoNode) {
		return ""
	}
	return folder
}
