package latelabel

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Waiting predictions belong to the model, not to their server. This file moves them to another server of a cluster.

// MethodInherit passes predictions to a server. Its arguments are the name of that server's cluster, and a batch of
// waiting.Store.HandOver.
const MethodInherit = "inherit_predictions"

var errNoHeir = errors.New("no active server can take over the predictions that wait for labels")

// HandleInherit handles MethodInherit.
func (s *Service) HandleInherit(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var cluster string
	var batch []byte
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	d.Tuple(&cluster, &batch)

	switch {
	case d.Err() != nil:
		return nil, rpc.ErrArgument
	case s.server.Life.State().Phase != lifecycle.Serving:
		return nil, lifecycle.ErrLeaving
	case cluster != s.server.Name:
		return nil, lifecycle.ErrMisrouted
	case s.store == nil:
		return nil, errNoHeir
	}

	err := s.store.Inherit(batch)
	if err == nil {
		paused := req.Pause(func() { err = s.commitInherited() })
		err = errors.Join(err, paused)
	}
	return mpack.AppendNil(out), err
}

// commitInherited makes inherited predictions safe, because their sender drops them after the reply. A mirror is not required:
// the sender may be the only other machine, and cannot leave before this has succeeded.
func (s *Service) commitInherited() error {
	if owner := s.owner.Load(); owner != nil && !owner.Committed() {
		owner.Flush()
	}
	return s.store.Commit()
}

// HandleHandOver handles issuer.MethodHandOver.
func (s *Service) HandleHandOver(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
	var own, heir string
	args := mpack.NewReader(req.Params)
	d := mpack.Decode(&args)
	d.Tuple(&own, &heir)

	switch {
	case d.Err() != nil:
		return nil, rpc.ErrArgument
	case own != s.server.Name:
		return nil, lifecycle.ErrMisrouted
	}
	if err := s.server.Cluster.Ready(); err != nil {
		return nil, err
	}
	req.Commit()
	return mpack.AppendNil(out), s.handOver(ctx, heir)
}

// Bequeath hands the predictions over before the server leaves its cluster. It returns an error if the server's state
// directory is still needed for another attempt.
func (s *Service) Bequeath(ctx context.Context) error {
	// In the later phases, the server takes no more predictions. One that has not served yet may have some on its disk.
	switch phase := s.server.Life.State().Phase; {
	case phase == lifecycle.Draining && s.store != nil && s.store.Size() > 0:
		return membership.ErrOnlyDisk // the last MIX has found no other server, but one may have arrived since
	case phase < lifecycle.Leaving:
		return nil
	}

	err := s.handOver(ctx, s.server.Name)
	if err != nil {
		s.server.Log.Warn(err.Error())
	}
	return err
}

// handOver moves all predictions to one active server of a cluster, or to further servers if that one refuses them.
func (s *Service) handOver(ctx context.Context, cluster string) error {
	if s.store == nil {
		return nil
	}

	// A prediction that is being learned stays in the store until the journal has it, and must not move meanwhile.
	if err := s.learning.LockContext(ctx); err != nil {
		return err
	}
	defer s.learning.Unlock()

	move := func() error { return s.move(ctx, cluster) }
	if owner := s.owner.Load(); owner != nil {
		return owner.WithoutMirror(ctx, move)
	}
	return move()
}

// move sends the predictions to active servers of cluster. The caller must hold s.learning, and have ended the mirror.
func (s *Service) move(ctx context.Context, cluster string) error {
	if s.store.Size() == 0 {
		return nil
	}

	self := s.server.Cluster.Member
	heirs, err := coord.FetchNodes(ctx, self.Store.Coordinator, coord.ActivesPath(self.Store.Type, cluster))
	if err != nil {
		return err
	}
	heirs = slices.DeleteFunc(heirs, func(id coord.Identity) bool { return id == self.Identity })
	rand.Shuffle(len(heirs), func(i, j int) { heirs[i], heirs[j] = heirs[j], heirs[i] })

	return s.store.HandOver(func(batch []byte) error {
		refusal := errNoHeir
		for ; len(heirs) > 0; heirs = heirs[1:] {
			params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), cluster)
			params = mpack.AppendRaw(params, waiting.ForClock(batch, s.clockOffset(ctx, heirs[0].Addr(), cluster)))
			_, err := s.server.Cluster.Call(ctx, heirs[0].Addr(), MethodInherit, params)
			if err == nil {
				return nil
			}

			refusal = fmt.Errorf("the predictions that wait for labels cannot move to %s: %w", heirs[0].Addr(), err)
			mayHaveBatch := !rpc.NotSent(err) && !errors.As(err, new(*rpc.RemoteError))
			if mayHaveBatch { // an id must not become valid on two servers
				break
			}
		}
		return refusal
	})
}

// clockOffset returns how far the clock of the server at addr is ahead. It is 0 if that server does not say so in time.
func (s *Service) clockOffset(ctx context.Context, addr, cluster string) time.Duration {
	const limit = 2 * time.Second // labels wait while a batch is on its way
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	offset, err := s.server.Cluster.ClockOffset(ctx, addr, cluster)
	if err != nil {
		s.server.Log.Debug("cannot read the clock of " + addr + ": " + err.Error())
	}
	return offset
}
