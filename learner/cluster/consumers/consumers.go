// Package consumers executes the calls of consumers, which train a model from topics and report with each call how far they have
// read. Package positioned stores these positions with the model.
package consumers

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Server is what a Service needs of its server.
type Server struct {
	ID          string // the server's address, as in the results of broadcasts
	Incarnation string // a random text that identifies this start of the server
	Model       *replica.Replica
	Stored      *positioned.Engine // has the positions of Model
	Journal     *durable.Store     // nil without a state directory
	Cluster     *Cluster           // nil for a standalone server
}

// Cluster is what a Service needs of its server's cluster.
type Cluster struct {
	Member  *member.Member
	Linear  bool          // whether the servers use the linear mixer; push mixers carry no positions
	Wanted  string        // the name of the wanted model that the cluster serves, if any
	Certs   *cert.Folder  // nil in an open cluster
	Timeout time.Duration // the limit for a call to the coordination service

	// Advanced is called when a call has changed positions but has learned nothing, so that a MIX still carries them.
	Advanced func()

	// Identified is called with the result of coord.ID if the cluster has no manifest. It may be nil.
	Identified func(id string)
}

// Service executes the calls of consumers on one server. Its methods may be called concurrently.
type Service struct {
	server Server
	claims positioned.Claims
	copies positioned.Copies // guarded by the model's lock

	directoryID string                 // identifies the state directory of a standalone server; set before it serves
	clusterID   atomic.Pointer[string] // the result of coord.ID in a cluster without a manifest, once it has been read
}

// New returns the service for a server whose engine and journal are already open.
func New(server Server) *Service { return &Service{server: server} }

// maxSources limits the number of positions and notes in a model.
const maxSources = 1 << 18

var errMoved = lifecycle.Refusal(outcome.Moved.Error())

// GetPositions handles positions.Get.
func (s *Service) GetPositions(c *engine.Call) error {
	id, err := s.identity(c.Context)
	if err != nil {
		return lifecycle.Refusal(service.NotReady + ": " + err.Error())
	}

	c.Acquire()
	state := positions.State{
		Model: fmt.Sprintf("%08x", id>>32), Epoch: s.epoch(), Shared: s.server.Cluster != nil, Positions: s.learnedPositions(),
	}
	c.Out = state.Append(c.Out, s.server.ID)
	return nil
}

// learnedPositions returns how far the cluster has learned, as far as this server knows. That includes the journal copies that it
// holds for other servers, which reach the model even if their server is lost. The caller must hold the model's lock.
func (s *Service) learnedPositions() positions.Map {
	if s.server.Journal == nil {
		return s.server.Stored.Positions
	}
	held := s.server.Journal.HeldPositions(s.server.Model.Version().Epoch)
	if held == nil {
		return s.server.Stored.Positions
	}
	held.Merge(s.server.Stored.Positions)
	return held
}

// SetPositions handles positions.Set. It does nothing itself: the handler of Advancing executes the call's request.
func SetPositions(c *engine.Call) error {
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// Forget deletes the positions of a model that is about to be replaced.
func (s *Service) Forget() {
	s.server.Model.Lock()
	defer s.server.Model.Unlock()
	clear(s.server.Stored.Positions)
}

// Advancing returns a handler that executes the calls with a positions.Request, and passes all others to usual. learn is
// the engine's handler, which records nothing in the journal.
func (s *Service) Advancing(m *service.Method, learn, usual engine.Handler) engine.Handler {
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

		lacking := s.lackingExamples(r)
		if lacking != nil && !slices.Contains(lacking, true) {
			c.Out = mpack.AppendNil(c.Out) // only copies for a challenger get here, and no client receives their results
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
		if journal := s.server.Journal; journal != nil {
			recording = positioned.Recording{To: journal, Call: journal.NextCall()}
			defer journal.KeepTogether()()
		}
		return s.advance(c, *r, &recording, func() error { return replay.Record(&recording, m.Name, recording.Call, c, learn) })
	}
}

// advance calls learn unless the request is outdated, and then advances the positions past the examples that were learned.
func (s *Service) advance(c *engine.Call, r positions.Request, recording *positioned.Recording, learn func() error) error {
	if r.Epoch != 0 {
		if !s.claims.Take(r.Ranges) {
			return errMoved
		}
		defer s.claims.Release(r.Ranges)
	}
	epoch, err := s.checkRequest(r)
	if err != nil {
		return err
	}

	defer recording.End()
	reached := r.Reached()
	if err = learn(); err != nil {
		reached = r.ReachedBy(c.Learned)
	}

	s.server.Model.Lock()
	if r.Epoch == 0 {
		reached = s.copies.Note(r, reached, s.server.Stored.Positions, epoch)
	}
	changed := false
	if epoch != 0 && epoch == s.epoch() { // the model stores positions, and was not replaced during the call
		changed = recording.Advance(s.server.Stored, reached)
	}
	s.server.Model.Unlock()

	if changed && c.Learned == 0 && s.server.Cluster != nil {
		s.server.Cluster.Advanced()
	}
	return err
}

// checkRequest returns the present epoch, or an error if the model is not what a request expects.
func (s *Service) checkRequest(r positions.Request) (epoch uint64, err error) {
	s.server.Model.RLock()
	defer s.server.Model.RUnlock()

	epoch = s.epoch()
	stored := s.learnedPositions()
	switch {
	case r.Epoch != 0 && (r.Epoch != epoch || r.Stale(stored)):
		return 0, errMoved
	case len(stored)+len(r.Ranges) > maxSources:
		return 0, outcome.TooManySources.With(maxSources)
	}
	return epoch, nil
}
