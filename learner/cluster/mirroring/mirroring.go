// Package mirroring keeps a second copy of a server's waiting predictions and their labels on another machine.
//
// The server, the owner, sends their changes to a waiting.Mirror on its holder. The holder takes the predictions over when
// the owner is no longer in the roster. A record in the coordination service keeps both from learning the same ones:
//
//   - It names the only mirror that may be taken over. The holder marks it first, and an owner that finds the mark drops
//     its predictions.
//   - Before the owner learns a prediction, that mirror has dropped it, or the record names no mirror.
//   - With a default label, the owner answers a label only when that mirror has it. Other labels are updates of the model, whose
//     copies package copies keeps.
package mirroring

import (
	"context"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Server is what an Owner and a Holder need of their server.
type Server struct {
	Member  *member.Member
	Life    *lifecycle.Lifecycle
	Holders Holders
	Log     *slog.Logger

	// Epoch returns the number of the model's epoch.
	Epoch func() uint64
	// Call calls Method on another server of the cluster, with one encoded argument after the cluster's name.
	Call func(ctx context.Context, addr string, argument []byte) error
}

// Holders are the servers that can hold a mirror. Package holders documents the methods.
type Holders interface {
	Exist() bool
	SendTo(ctx context.Context, preferred string, more time.Duration, transfer func(ctx context.Context, addr string) error) (string, error)
}

// server is a Server with its predictions.
type server struct {
	Server
	store *waiting.Store
}

const (
	// period is the longest time between two messages of an owner that has predictions.
	period = 500 * time.Millisecond

	// callLimit is how long a short call of a holder or of the coordination service may take.
	callLimit = 3 * time.Second
)
