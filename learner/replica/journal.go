package replica

import (
	"context"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// Journal records the changes of a replica. *durable.Store implements it, and documents the methods.
type Journal interface {
	Open(ctx context.Context) error
	Ready() error
	Close() error

	Pause(ctx context.Context) (resume func())
	Own() changes.VersionVector
	Kept() changes.VersionVector
	Sent()
	Committed(result []byte, with bool, before changes.ModelVersion, calls []engine.Change)
	Commit() error
	Flush(ctx context.Context) error

	Take(ctx context.Context, replace func()) (replayed int, err error)
	Replace(ctx context.Context, size int, commit func()) error
	Clear(ctx context.Context, epoch uint64) error
	SetAside(ctx context.Context, forever bool) (dir string, err error)

	Copies() int
	Status(set func(key, value string))
	Metrics(set metrics.Set)
}

// Memory returns the journal of a server without a state directory, which keeps nothing.
func Memory(r *Replica) Journal { return memory{r} }

type memory struct{ r *Replica }

func (memory) Open(context.Context) error                     { return nil }
func (memory) Ready() error                                   { return nil }
func (memory) Close() error                                   { return nil }
func (memory) Pause(context.Context) func()                   { return func() {} }
func (memory) Own() changes.VersionVector                     { return nil }
func (m memory) Kept() changes.VersionVector                  { return m.r.Version().Changes }
func (memory) Sent()                                          {}
func (memory) Commit() error                                  { return nil }
func (memory) Flush(context.Context) error                    { return nil }
func (memory) SetAside(context.Context, bool) (string, error) { return "", nil }
func (memory) Copies() int                                    { return 0 }
func (memory) Status(func(key, value string))                 {}
func (memory) Metrics(metrics.Set)                            {}

func (memory) Committed([]byte, bool, changes.ModelVersion, []engine.Change) {}

func (m memory) Take(_ context.Context, replace func()) (int, error) {
	m.r.Adopt(replace)
	return 0, nil
}

func (m memory) Replace(_ context.Context, _ int, commit func()) error {
	m.r.Lock()
	defer m.r.Unlock()
	commit()
	return nil
}

func (m memory) Clear(ctx context.Context, epoch uint64) error {
	return m.r.Clear(ctx, epoch, m.r.ResetVersions)
}
