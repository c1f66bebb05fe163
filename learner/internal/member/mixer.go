package member

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/lifecycle"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// Server is what the mixer needs of its server to follow the manifest.
type Server struct {
	Member *Member
	Life   *lifecycle.Lifecycle

	Config  string                   // the text of the configuration
	Fits    func(config string) bool // whether models with another configuration fit
	Divided bool                     // as in service.Service
	// Ring has the paths of the server's entries in the ring, if it enters that only when it serves.
	Ring []string
	// Quiesce is set if the manifest assigns keys to the server, which then waits for Mixer.Activate.
	// It waits until nothing that was begun under an earlier manifest changes the model.
	Quiesce func(ctx context.Context)

	// Find returns the path of the model that was saved with an id.
	Find func(id string) (path string, err error)
	// Unpack checks and decodes a model. commit replaces the present one, which is locked.
	Unpack func(f *modelfile.File, source string) (commit func(), err error)
}

// Mixer is a mixer that follows the manifest.
type Mixer interface {
	// Enter brings the restored model into the present epoch. It is called before the server
	// registers, while the configuration is locked.
	Enter(ctx context.Context) error
	// Clear begins an epoch with an empty model, or calls legacy if there is no manifest.
	Clear(ctx context.Context, legacy func() error) error
	// LoadSaved begins an epoch with the model that was saved with an id, or calls legacy if there is no manifest.
	LoadSaved(ctx context.Context, id string, legacy func() error) error
	// Broadcast executes a call on all members, in a commit, and returns its result on this server.
	Broadcast(ctx context.Context, c engine.Change) ([]byte, error)
	// Activate lets a server that has the data of its keys be listed as active.
	Activate()
	// Leave removes the server from the roster after Drain, if that loses nothing, and logs the outcome.
	// obstacle is why the server's disk is needed in any case, or nil.
	Leave(ctx context.Context, obstacle error)
}

// ErrNotBroadcast begins the error of Mixer.Broadcast if no server has executed the call.
var ErrNotBroadcast = errors.New("a call for all servers needs every running member and the coordination service")
