// Package latelabel has a server's part in the predictions and choices that wait for labels. It learns them with a default
// label when they expire, and passes them on when their server, state directory or cluster ends. Package waiting stores them.
package latelabel

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/cluster/mirroring"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Server is what a Service needs of its server.
type Server struct {
	Name    string // the name of the server's cluster
	Life    *lifecycle.Lifecycle
	RPC     *rpc.Server // executes MethodLearnExpired
	Cluster *Cluster    // nil for a standalone server
	Log     *slog.Logger

	// Commit makes all updates of the model so far durable. Hasty is set if that does not sync them.
	Commit func() error
	Hasty  bool

	// Ready reports whether the server, which is serving, accepts labels and rewards at present.
	Ready func() bool

	// Handler returns the RPC handler that passes the calls of a method to h, without the journal.
	Handler func(m *service.Method, h engine.Handler) rpc.Handler
}

// Cluster is what a Service needs of its server's cluster.
type Cluster struct {
	Member  *member.Member
	Wanted  bool          // whether the cluster serves a wanted model, which can have a second cluster
	Timeout time.Duration // the limit for a call to the coordination service

	// Mirroring configures the second copies of the predictions. If it is nil, there are none.
	Mirroring *mirroring.Server

	// Ready returns an error if the server should receive no calls.
	Ready func() error
	// Call calls a method of another server.
	Call func(ctx context.Context, addr, method string, params []byte) ([]byte, error)
	// ClockOffset returns how far the clock of the server at addr, which is in the named cluster, is ahead.
	ClockOffset func(ctx context.Context, addr, cluster string) (time.Duration, error)
}

// Service looks after the waiting predictions of one server.
type Service struct {
	server Server

	// These fields are set while the lifecycle is Starting, and constant afterwards.
	store   *waiting.Store // nil if the engine makes no predictions that wait
	resumer engine.Resumer // nil unless the engine must know which predictions were restored
	learn   rpc.Handler    // learns a label at once; nil if the service has no method label

	// These fields are set by Open. The first two stay nil unless the predictions are mirrored.
	owner     atomic.Pointer[mirroring.Owner]
	holder    atomic.Pointer[mirroring.Holder]
	stopTasks []func()

	learning wait.Mutex     // held while predictions are learned or moved
	warned   bool           // whether one-sided labels have been logged; only the goroutine of Start uses it
	refusals rate.Sometimes // limits the warnings about predictions that the model refuses
	failures rate.Sometimes // limits the warnings about failed syncs
}

// New returns a service for a server that has no engine yet. Attach must follow before the server executes calls.
func New(server Server) *Service {
	return &Service{server: server, refusals: rate.Sometimes{Interval: time.Minute}, failures: rate.Sometimes{Interval: time.Minute}}
}

// Attach gives the service the predictions of the server's engine.
func (s *Service) Attach(can engine.Capabilities) {
	s.store = can.Waiting
	s.resumer = can.Resumer
}

// waitingDir is the folder of a state directory that has the waiting predictions.
const waitingDir = "waiting"

// Open continues with the predictions in a state directory. isDefault is set if the user has not chosen that directory.
func (s *Service) Open(ctx context.Context, state string, isDefault bool) error {
	if s.store == nil {
		return nil
	}

	cluster := s.server.Cluster
	if cluster != nil {
		s.store.SetMember(cluster.Member.Server().ID)
	}
	if s.server.Hasty {
		s.store.SetHasty()
	}
	if err := s.store.Open(filepath.Join(state, waitingDir), s.server.Log); err != nil {
		return err
	}
	if s.resumer != nil {
		s.resumer.Resume()
	}

	// Open the mirrors before claiming predictions, because that may drop all predictions in the store.
	if err := s.openMirrors(ctx); err != nil {
		return err
	}
	if cluster != nil && isDefault {
		s.claim(ctx, state)
	}
	s.startTask(s.syncRegularly)
	return nil
}

func (s *Service) startTask(run func(context.Context)) {
	s.stopTasks = append(s.stopTasks, wait.Go(context.Background(), run))
}

// Close writes the predictions to the state directory, if there is one.
func (s *Service) Close() error {
	if s.store == nil {
		return nil
	}
	for _, stop := range s.stopTasks {
		stop()
	}
	return s.store.Close()
}

// Preserve calls empty, which clears the model, and keeps the predictions.
func (s *Service) Preserve(empty func() error) error {
	if s.store == nil {
		return empty()
	}
	return s.store.Preserve(empty)
}
