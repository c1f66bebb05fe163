package skew

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// While there is a warning, the latest queries are compared again every reviewPeriod, because the model may change.
	reviewPeriod = 10 * time.Second
	// idleLimit is the time without queries after which all warnings end.
	idleLimit = time.Hour
)

// Watcher compares the latest queries of a server with its examples, and logs when a difference begins or ends.
type Watcher struct {
	model    Model
	log      *slog.Logger
	advanced chan struct{}
	findings atomic.Pointer[[]Finding]

	recording sync.Mutex
	window    window

	comparing sync.Mutex // guards the remaining fields
	history   history
	position  uint64    // the number of queries at the last comparison
	lastQuery time.Time // when a comparison last found new queries
	lines     *rate.Limiter
}

// NewWatcher returns a watcher that has seen no queries.
func NewWatcher(m Model, log *slog.Logger) *Watcher {
	w := &Watcher{model: m, log: log, advanced: make(chan struct{}, 1), lines: rate.NewLimiter(rate.Every(time.Minute), 20)}
	w.findings.Store(new([]Finding))
	return w
}

// Record notes n successive encoded data as queries.
func (w *Watcher) Record(data []byte, n int) {
	if n == 0 {
		return
	}

	w.recording.Lock()
	advanced := w.window.add(data, n)
	w.recording.Unlock()

	if advanced {
		select {
		case w.advanced <- struct{}{}:
		default:
		}
	}
}

// Findings returns the current warnings without waiting for the model. The caller must not change them.
func (w *Watcher) Findings() []Finding { return *w.findings.Load() }

// Run calls Update as queries arrive, until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	review := time.NewTicker(reviewPeriod)
	defer review.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-w.advanced:
		case <-review.C:
			if len(w.Findings()) == 0 {
				continue
			}
		}

		began := time.Now()
		w.Update()
		wait.Sleep(ctx, rest(time.Since(began)))
	}
}

// rest returns the pause after a comparison, which limits comparisons to 0.5 % of a processor. Those of very wide rows
// get up to 2 %, so that their warnings still come within seconds.
func rest(took time.Duration) time.Duration { return max(min(200*took, 2*time.Second), 50*took) }

// Update compares the latest queries with the examples now.
func (w *Watcher) Update() {
	w.comparing.Lock()
	defer w.comparing.Unlock()

	latest, fresh := w.takeLatest()
	if len(w.history.warnings) == 0 && (!fresh || latest == nil) {
		return
	}
	q, err := w.model.summarize(dataOf(latest))
	if err != nil { // the model records no columns
		return
	}

	begun, ended := w.history.advance(q, w.position)
	w.findings.Store(new(w.history.findings()))

	if len(begun) > 0 && w.lines.Allow() {
		w.log.Warn("queries differ from the examples, so their answers may be wrong. " + list(begun, Finding.String))
	}
	if len(ended) > 0 && w.lines.Allow() {
		w.log.Info("queries no longer differ from the examples in " + list(ended, func(f Finding) string { return printable(f.Key) }))
	}
}

// takeLatest returns the latest queries, and whether any have arrived since the last call. It drops those that are too old.
func (w *Watcher) takeLatest() (latest []segment, fresh bool) {
	w.recording.Lock()
	defer w.recording.Unlock()

	fresh = w.window.total != w.position
	if fresh {
		w.position = w.window.total
		w.lastQuery = time.Now()
	} else if time.Since(w.lastQuery) >= idleLimit {
		w.window = window{total: w.window.total}
	}
	return w.window.latest(), fresh
}

// list describes the first few findings for the log.
func list(findings []Finding, describe func(Finding) string) string {
	const most = 8
	var texts []string
	for _, f := range findings[:min(len(findings), most)] {
		texts = append(texts, describe(f))
	}
	if len(findings) > most {
		texts = append(texts, fmt.Sprintf("and %d more columns", len(findings)-most))
	}
	return strings.Join(texts, "; ")
}
