package coord

import (
	"context"
	"errors"
	"time"
)

// These are the errors that callers need to tell apart. A Coordinator may wrap them, so test for them with errors.Is.
var (
	ErrNoNode    = errors.New("no node")
	ErrExists    = errors.New("node exists")
	ErrChanged   = errors.New("node changed")
	ErrUncertain = errors.New("node changed, perhaps by this call")
	ErrNoSession = errors.New("no session")
	ErrClosed    = errors.New("coordinator closed")
)

// Kind determines how long a node exists and how it is named.
type Kind uint8

// The kinds of nodes.
const (
	Persistent Kind = iota // exists until it is deleted
	Ephemeral              // is deleted when the session that created it ends
	Sequential             // is ephemeral, and its name gets a ten-digit sequence number appended, counted per parent
)

// Node is what a coordinator stores at a path.
type Node struct {
	Data []byte

	// Version counts how often the data was set since the node was created.
	Version int64

	// Owner is the ID of the session that created an ephemeral node. It is empty for a persistent node.
	Owner string
}

// Child is a node with its name in its parent directory.
type Child struct {
	Name string
	Node
}

// Coordinator is a client of a coordination service. Paths are absolute, with
// slashes, as in ZooKeeper. All methods may be called concurrently. While the
// service does not answer, they wait until the context ends.
type Coordinator interface {
	// Get returns the node at a path, or ErrNoNode.
	Get(ctx context.Context, path string) (Node, error)

	// Set replaces a node's data and returns its new version, or ErrNoNode.
	Set(ctx context.Context, path string, data []byte) (version int64, err error)

	// Replace is like Set if the node still has the given version. Otherwise, it returns ErrChanged. Of several calls
	// with the same version, at most one succeeds, unless the node is deleted and created again in the meantime.
	//
	// If it returns ErrChanged or ErrNoNode, Replace has certainly changed nothing. It returns ErrUncertain if the
	// service's answer was lost and the node has changed or was deleted since, so that it is unknown whether this call
	// has replaced the data. After any other error, the data may have been replaced, or may still be replaced later. To
	// find out, the caller must read the node again.
	Replace(ctx context.Context, path string, data []byte, version int64) (newVersion int64, err error)

	// Create creates a node and returns its path, which for a sequential node
	// is longer than the one given. It returns ErrExists if the node exists.
	// Ephemeral and sequential nodes belong to the current session; if there is
	// none, it returns ErrNoSession. For a sequential node, it may return
	// ErrUncertain if the service's answer was lost.
	Create(ctx context.Context, path string, data []byte, kind Kind) (string, error)

	// Delete deletes a node if it exists.
	Delete(ctx context.Context, path string) error

	// Children returns the names of a node's children, sorted bytewise. A
	// missing node has none.
	Children(ctx context.Context, path string) ([]string, error)

	// List returns the children of path with their data, sorted by name. If known is not nil and reports true for a
	// name, that child may come without its data: some services need a request for each child's data.
	List(ctx context.Context, path string, known func(name string) bool) ([]Child, error)

	// Watch returns a channel that receives when the node at the path may have
	// changed: its data, its existence or its children. It also receives once at
	// the start and after each reconnect, when changes may have been missed.
	// Changes that follow each other before the channel is read are received as
	// one. The receiver reads the node to see what has changed. The watch ends
	// with the context; the channel is never closed.
	Watch(ctx context.Context, path string) <-chan struct{}

	// Session returns the current session. When a session is lost, the
	// coordinator opens a new one by itself.
	Session() Session

	// SessionChanges returns a channel that receives when the session's ID or Valid may have changed. The channel
	// behaves like that of Watch.
	SessionChanges(ctx context.Context) <-chan struct{}

	// CheckSession asks the service whether the current session still exists. It returns nil only if the service has
	// confirmed the session after this call began, and ErrNoSession if the session is lost. A caller that finds one of
	// its ephemeral nodes missing can thus tell whether another process has deleted the node, or the node has vanished
	// with its session.
	CheckSession(ctx context.Context) error

	// Endpoint returns the host:port this client is connected to, or "".
	Endpoint() string

	// Close ends the session, which deletes its ephemeral nodes, and waits for
	// all goroutines of this client.
	Close() error
}

// Session is a client's session with the coordination service. It survives a reconnect, and its ephemeral nodes exist
// for as long as it does.
type Session struct {
	// ID is empty while the client has no session.
	ID string
	// Valid is false while the service has not confirmed the session for so
	// long that it may have expired. The process may then still answer calls, but
	// must not rely on a lock.
	Valid bool
	// Timeout is how long the service keeps the session and its nodes without
	// hearing from the client. The service decides it; the client only suggests
	// a value.
	Timeout time.Duration
	// Lost is how many sessions the client had before this one.
	Lost int
}
