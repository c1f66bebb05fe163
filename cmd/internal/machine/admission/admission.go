// Package admission decides whether load balancers should send clients to the gateway of "jubatus up"
// while its machine joins or leaves the cluster.
package admission

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/routes"
)

var (
	errJoining = errors.New("this machine is new, and still lacks tokens, models or names in its certificate")
	errLeaving = errors.New("this machine is being removed from its cluster")
)

// removalNotice is how long the gateway of a leaving machine answers although it is not ready. Its process does not
// end, so only several failed probes take it out of a load balancer.
const removalNotice = 10 * time.Second

// Gate is the readiness of a machine's gateway. It implements wanted.Gateway. Any goroutine may call its methods.
type Gate struct {
	Removed func() bool // reports whether the machine's certificate is revoked

	mu      sync.Mutex
	joining bool
	refusal error     // why the machine cannot run in its cluster
	leaving time.Time // when the machine began to leave; zero if it stays
	vacated bool      // whether the gateway has closed its connections since the machine began to leave
	probed  time.Time // when readiness was last asked for

	table   *routes.Table // nil while no gateway runs
	restart func()        // restarts the gateway; nil while none runs
}

// Run calls serve, which runs a gateway until its context ends. It reports whether the gateway is to start again at once.
func (a *Gate) Run(ctx context.Context, table *routes.Table, serve func(context.Context) error) (again bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a.locked(func() { a.table, a.restart = table, cancel })
	defer a.locked(func() { a.table, a.restart, a.vacated = nil, nil, !a.leaving.IsZero() })
	err = serve(ctx)
	return ctx.Err() != nil, err
}

func (a *Gate) locked(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

// SetJoining sets whether the machine still lacks what the gateway needs.
func (a *Gate) SetJoining(joining bool) { a.locked(func() { a.joining = joining }) }

// Refuse sets why the machine cannot run in its cluster. With nil, it can.
func (a *Gate) Refuse(reason error) { a.locked(func() { a.refusal = reason }) }

// Obstacle returns why the gateway is not ready, whatever its routes are.
func (a *Gate) Obstacle() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.probed = time.Now()
	switch {
	case a.Removed():
		return routes.ErrRemoved
	case a.refusal != nil:
		return a.refusal
	case !a.leaving.IsZero():
		return errLeaving
	case a.joining:
		return errJoining
	}
	return nil
}

// Ready implements wanted.Gateway.
func (a *Gate) Ready() error {
	var table *routes.Table
	a.locked(func() { table = a.table })
	if err := a.Obstacle(); err != nil || table == nil {
		return err
	}
	return table.Ready()
}

// Vacate implements wanted.Gateway. After the notice, a restart of the gateway makes its clients connect again.
func (a *Gate) Vacate() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.leaving.IsZero() {
		a.leaving = time.Now()
	}
	if a.vacated || a.restart == nil {
		return true
	}
	if time.Since(a.leaving) >= removalNotice || time.Since(a.probed) >= removalNotice {
		a.restart()
	}
	return false
}

// Stay implements wanted.Gateway.
func (a *Gate) Stay() { a.locked(func() { a.leaving, a.vacated = time.Time{}, false }) }
