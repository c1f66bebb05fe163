package learner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/learner/internal/node/positioned"
	"github.com/jubatus/jubatus-go/learner/internal/node/replay"
	"github.com/jubatus/jubatus-go/learner/mix"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file executes the calls of consumers, which say how far they have read their topics.

// maxSources limits the number of positions and notes in a model.
const maxSources = 1 << 18

var errMoved = lifecycle.Refusal(outcome.Moved.Error())

// setPositions handles positions.Set, which only carries a request.
func setPositions(c *engine.Call) error {
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// getPositions handles positions.Get.
func (n *Node) getPositions(c *engine.Call) error {
	id, err := n.identity(c.Context)
	if err != nil {
		return lifecycle.Refusal(service.NotReady + ": " + err.Error())
	}
	c.Acquire()
	s := positions.State{Epoch: n.consumersEpoch(), Shared: n.cluster != nil, Positions: n.stored.Positions}
	s.Model = fmt.Sprintf("%08x", id>>32)
	c.Out = s.Append(c.Out, n.opts.id())
	return nil
}

// consumersEpoch returns positions.State.Epoch (shared lock). Push mixers carry no positions.
func (n *Node) consumersEpoch() uint64 {
	switch c := n.cluster; {
	case c == nil:
		return digest(n.tally.run, n.common.Clears)
	case c.member.Epochs:
		return digest(c.member.Service(), n.common.Clears)
	case c.Mixer == mix.LinearMixer:
		return digest(c.Name, n.common.Clears)
	}
	return 0
}

// identity returns the number behind positions.State.Model. A copy of a state directory gets another one, and so does a
// backup in a new cluster of "jubatus up".
func (n *Node) identity(ctx context.Context) (uint64, error) {
	switch c, certs := n.cluster, n.opts.Access.Certs; {
	case c == nil:
		return digest(cmp.Or(n.directoryID, n.tally.run)), nil
	case certs != nil && c.Versions.Name != "": // a wanted model, whose cluster changes with a promotion
		return digest(certs.Cluster(), c.Type, c.Versions.Name), nil
	}
	id, err := n.cluster.serviceID(ctx)
	return digest(id), err
}

// serviceID returns the result of coord.ID. Without a manifest, only consumers need it, so it is read on demand.
func (c *cluster) serviceID(ctx context.Context) (string, error) {
	if id := c.member.Service(); id != "" {
		return id, nil
	}
	if id := c.readID.Load(); id != nil {
		return *id, nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.CallTimeout())
	defer cancel()
	id, err := coord.ID(ctx, c.coordinator, c.Type, c.Name)
	if err == nil {
		c.readID.Store(&id)
	}
	return id, err
}

// digest returns a hash of some values that is not 0.
func digest(values ...any) uint64 {
	sum := sha256.Sum256(fmt.Appendln(nil, values...))
	return binary.BigEndian.Uint64(sum[:]) | 1
}

// identityFile is the file in the state directory of a standalone node that has a random text.
const identityFile = "identity"

// identifyDirectory sets Node.directoryID to that text and the directory's inode. It stays empty if the disk is full.
func (n *Node) identifyDirectory() {
	path := filepath.Join(n.opts.State, identityFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		text = []byte(n.tally.run)
		err = files.Replace(path, text)
	}
	var dir syscall.Stat_t
	if err == nil && syscall.Stat(n.opts.State, &dir) == nil {
		n.directoryID = fmt.Sprint(string(text), dir.Ino)
	}
}

// advancing returns a handler that executes calls with a positions.Request, and passes others to usual. h is the
// engine's handler.
func (n *Node) advancing(m *service.Method, h, usual engine.Handler) engine.Handler {
	if m.Role != service.Write || m.Routing != service.Random {
		return usual
	}
	return func(c *engine.Call) error {
		if c.N == len(m.Args) {
			return usual(c)
		}
		r, args, err := positions.Cut(c.Args.Rest())
		if err != nil {
			return err
		}
		if r == nil {
			return usual(c)
		}

		lacking := n.lackingExamples(r)
		if lacking != nil && !slices.Contains(lacking, true) {
			c.Out = mpack.AppendNil(c.Out) // No client receives the result of a copy.
			return nil
		}
		if lacking != nil {
			if args, r.Steps, err = selectExamples(args, r.Steps, lacking); err != nil {
				return err
			}
		}

		c.Args = mpack.NewReader(args)
		c.N--
		var recording positioned.Recording
		if n.durable != nil {
			recording = positioned.Recording{To: n.durable, Call: n.durable.NextCall()}
		}
		return n.advance(c, *r, &recording, func() error { return replay.Record(&recording, m.Name, recording.Call, c, h) })
	}
}

// advance calls learn unless the request is outdated, and then advances the positions as far as that has come.
func (n *Node) advance(c *engine.Call, r positions.Request, recording *positioned.Recording, learn func() error) error {
	if r.Epoch != 0 {
		if !n.claims.Take(r.Ranges) {
			return errMoved
		}
		defer n.claims.Release(r.Ranges)
	}
	epoch, err := n.checkRequest(r)
	if err != nil {
		return err
	}
	defer recording.End()
	reached := r.Reached()
	if err = learn(); err != nil {
		reached = r.ReachedBy(c.Learned)
	}
	n.model.Lock()
	if r.Epoch == 0 {
		reached = n.copied.Note(r, reached, n.stored.Positions, epoch)
	}
	changed := epoch != 0 && epoch == n.consumersEpoch() && recording.Advance(n.stored, reached)
	n.model.Unlock()
	if changed && c.Learned == 0 && n.cluster != nil {
		n.cluster.mixer.Updated(0) // so that a MIX carries the positions
	}
	return err
}

// checkRequest returns the present epoch, or an error if the model is not what a request expects.
func (n *Node) checkRequest(r positions.Request) (epoch uint64, err error) {
	n.model.RLock()
	defer n.model.RUnlock()
	epoch = n.consumersEpoch()
	stored := n.stored.Positions
	switch {
	case r.Epoch != 0 && (r.Epoch != epoch || r.Stale(stored)):
		return 0, errMoved
	case len(stored)+len(r.Ranges) > maxSources:
		return 0, outcome.TooManySources.With(maxSources)
	}
	return epoch, nil
}

// emptyForReplacement is member.Server.Preserve. The predictions that wait stay, and the positions do not.
func (n *Node) emptyForReplacement(empty func() error) error {
	n.model.Lock()
	clear(n.stored.Positions)
	n.model.Unlock()
	return n.late.Preserve(empty)
}
