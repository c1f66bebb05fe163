package member

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// Protocol is how a server takes part in changes of its whole cluster. While the cluster has no manifest, methods with the
// parameter alone just call that function.
type Protocol interface {
	// Enter brings the restored model into the present epoch. It is called before the server
	// registers, while the configuration is locked.
	Enter(ctx context.Context) error
	// Run follows the manifest until the mixer stops.
	Run()
	// Methods returns the handlers for calls of other members.
	Methods() map[string]Handler

	// Clear begins an epoch with an empty model.
	Clear(ctx context.Context, alone func() error) error
	// LoadSaved begins an epoch with the model that was last saved with an id. relayed is set if a proxy has sent
	// the call to all servers.
	LoadSaved(ctx context.Context, id string, relayed bool, alone func() error) error
	// LoadBackup loads a model file, which is empty if stage_backup has staged it. The caller holds the master lock, and calls one server after the
	// other with the same marker. The first one begins the epoch.
	LoadBackup(marker uint64, file []byte, alone func() error) error

	// CommitDue reports whether the manifest asks for a commit that this server should try now.
	CommitDue() bool
	// Commit attempts that commit, and logs a failure. The caller must hold the master lock.
	Commit(ctx context.Context)
	// Broadcast executes a call on all members, in a commit, and returns its result on this server.
	Broadcast(ctx context.Context, c engine.Change) ([]byte, error)
	// Executed reports the outcomes of the broadcast calls that the named MIX result has carried.
	Executed(name uint64, outcomes []replica.Outcome)
	// Leave removes the server from the roster after its last MIX, if that loses nothing, and logs the
	// outcome. obstacle is why the server's disk is needed in any case, or nil.
	Leave(ctx context.Context, obstacle error)
}

// Handler answers a call of another member. It calls working once it no longer waits for others.
type Handler func(argument []byte, working func()) ([]byte, error)

// ErrNotBroadcast begins the error of Protocol.Broadcast if no server has executed the call.
var ErrNotBroadcast = errors.New("a call for all servers needs every running member and the coordination service")

// Unmanaged is the protocol of a server that never has a manifest: a standalone one, or one with
// ZooKeeper or a push mixer.
type Unmanaged struct{}

func (Unmanaged) Enter(context.Context) error                       { return nil }
func (Unmanaged) Run()                                              {}
func (Unmanaged) Methods() map[string]Handler                       { return nil }
func (Unmanaged) Clear(_ context.Context, alone func() error) error { return alone() }
func (Unmanaged) LoadSaved(_ context.Context, _ string, _ bool, alone func() error) error {
	return alone()
}
func (Unmanaged) LoadBackup(_ uint64, _ []byte, alone func() error) error { return alone() }
func (Unmanaged) CommitDue() bool                                         { return false }
func (Unmanaged) Commit(context.Context)                                  {}
func (Unmanaged) Executed(uint64, []replica.Outcome)                      {}
func (Unmanaged) Leave(context.Context, error)                            {}

func (Unmanaged) Broadcast(context.Context, engine.Change) ([]byte, error) {
	return nil, ErrNotBroadcast
}

// managed is the protocol of a server that follows the manifest.
type managed struct {
	*follower
	replacer
	*committer
	savedFiles
}
