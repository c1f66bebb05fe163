package ensemble

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	loadConnections = 4
	graphProxyPort  = 9191

	// pace is the time between two calls of a connection, so that tests can run
	// side by side on a small machine.
	pace = 4 * time.Millisecond
)

// load is a set of clients that train and classify through the proxies of
// machines. Each uses one proxy, and another one only after abandon was called
// for its machine.
//
// Training is counted in phases, each with a label of its own, so that the test
// can determine what was lost and when.
type load struct {
	t    testing.TB
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu    sync.Mutex
	homes []home

	gate     sync.RWMutex // held for reading by every call
	phases   []*phase     // the current one last
	labels   int          // of all phases, including removed ones
	trained  atomic.Bool  // every server can classify
	analyzed atomic.Int64
	wrong    atomic.Int64
	drawing  sync.Mutex
	drawn    map[string]bool // ids
}

// phase is a period in which all training uses one label.
type phase struct {
	label string

	// lossy is set while servers are killed. Calls may fail then, and what only
	// a killed server has learned is lost.
	lossy        bool
	acknowledged atomic.Int64
	failed       atomic.Int64 // but possibly executed
}

// home is a machine whose proxies clients may call.
type home struct {
	ip   string
	life context.Context // ends when the machine is abandoned
	end  context.CancelFunc
}

// startLoad starts the clients, which wait until use is called. One of them
// creates nodes of a graph, for which the cluster issues ids.
func startLoad(t testing.TB) *load {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	l := &load{t: t, stop: stop, drawn: make(map[string]bool)}
	l.begin(false)
	for i := range loadConnections {
		l.wg.Go(func() { l.run(ctx, i, harness.ProxyPort, l.learn) })
	}
	l.wg.Go(func() { l.run(ctx, 0, graphProxyPort, l.draw) })
	t.Cleanup(l.end)
	return l
}

// end stops the clients.
func (l *load) end() {
	l.stop()
	l.wg.Wait()
}

// use lets clients call the proxies of a machine.
func (l *load) use(m *harness.Machine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	life, end := context.WithCancel(context.Background())
	l.homes = append(l.homes, home{m.IP, life, end})
}

// abandon makes clients use other machines, before the processes of one are
// killed.
func (l *load) abandon(m *harness.Machine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.homes = slices.DeleteFunc(l.homes, func(h home) bool {
		if h.ip == m.IP {
			h.end()
		}
		return h.ip == m.IP
	})
}

// disconnect abandons a machine and disconnects it from the network.
func (l *load) disconnect(m *harness.Machine) {
	l.abandon(m)
	harness.RunTool(l.t, "ip", "link", "set", m.Port, "down")
}

// home returns a machine for a connection, if there is any.
func (l *load) home(i int) (home, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.homes) == 0 {
		return home{}, false
	}
	return l.homes[i%len(l.homes)], true
}

// run calls the proxies over one connection after the other.
func (l *load) run(ctx context.Context, i, port int, call func(context.Context, *rpc.Client, int) error) {
	tick := time.NewTicker(pace)
	defer tick.Stop()
	for n := 0; ctx.Err() == nil; {
		at, ok := l.home(i)
		if !ok {
			<-tick.C
			continue
		}
		addr := fmt.Sprintf("%s:%d", at.ip, port)
		life, cancel := context.WithCancel(at.life)
		unlink := context.AfterFunc(ctx, cancel)
		c, err := rpc.Dial(life, addr, harness.Timeout)
		if err == nil {
			for ; life.Err() == nil && err == nil; n++ {
				<-tick.C
				err = call(life, c, n)
			}
			c.Close()
		}
		if err != nil && life.Err() == nil {
			l.failure("the proxy %s: %v", addr, err)
		}
		unlink()
		cancel()
	}
}

// failure reports one of the first failed calls.
func (l *load) failure(format string, args ...any) {
	if l.t.Context().Err() != nil { // the test has ended, and its processes are being killed
		return
	}
	if n := l.wrong.Add(1); n <= 10 {
		l.t.Errorf(time.Now().Format("15:04:05.000 ")+format, args...)
	}
}

// learn trains, or classifies. It returns an error if the connection is lost.
func (l *load) learn(ctx context.Context, c *rpc.Client, n int) error {
	l.gate.RLock()
	defer l.gate.RUnlock()
	if ctx.Err() != nil { // the machine was abandoned before this phase, and may be killed now
		return nil
	}
	now := l.phases[len(l.phases)-1]
	datum := []any{[]any{}, []any{[]any{"x", float64(n%7 + 1)}}, []any{}}
	if n%2 == 0 {
		_, err := c.CallArgs(ctx, "train", "tutorial", []any{[]any{now.label, datum}})
		switch {
		case err == nil:
			now.acknowledged.Add(1)
			return nil
		case !now.lossy && ctx.Err() == nil:
			l.failure("train: %v", err)
		}
		now.failed.Add(1)
		return lost(err)
	}
	answer, err := c.CallArgs(ctx, "classify", "tutorial", []any{datum})
	if err != nil {
		if ctx.Err() == nil {
			l.failure("classify: %v", err)
		}
		return lost(err)
	}
	l.analyzed.Add(1)
	if v, err := goldentest.Decode(answer); l.trained.Load() && (err != nil || len(v.(goldentest.List)[0].(goldentest.List)) == 0) {
		l.failure("classify returns %v from a server that has learned nothing; %v", v, err)
	}
	return nil
}

// draw creates a node of a graph. That may fail: without a majority of the
// ensemble there are no ids.
func (l *load) draw(ctx context.Context, c *rpc.Client, _ int) error {
	answer, err := c.CallArgs(ctx, "create_node", "ids")
	if err != nil {
		return lost(err)
	}
	id, err := goldentest.Decode(answer)
	if err != nil {
		return err
	}
	l.drawing.Lock()
	defer l.drawing.Unlock()
	if l.drawn[fmt.Sprint(id)] {
		l.failure("id %v is issued twice", id)
	}
	l.drawn[fmt.Sprint(id)] = true
	return nil
}

// lost returns the error if the connection is lost.
func lost(err error) error {
	if errors.Is(err, rpc.ErrConnect) || errors.Is(err, rpc.ErrClosed) {
		return err
	}
	return nil
}

// ids returns the number of ids that were issued.
func (l *load) ids() int {
	l.drawing.Lock()
	defer l.drawing.Unlock()
	return len(l.drawn)
}

// begin begins a phase, when all calls of the previous one have returned.
func (l *load) begin(lossy bool) {
	l.gate.Lock()
	defer l.gate.Unlock()
	l.labels++
	l.phases = append(l.phases, &phase{label: fmt.Sprint("phase", l.labels), lossy: lossy})
}

// forget removes all phases after all servers were killed.
func (l *load) forget() {
	l.trained.Store(false)
	l.begin(false)
	l.gate.Lock()
	defer l.gate.Unlock()
	l.phases = l.phases[len(l.phases)-1:]
}

// more waits for some more calls of the current phase.
func (l *load) more(t testing.TB) {
	t.Helper()
	l.gate.RLock()
	now := l.phases[len(l.phases)-1]
	l.gate.RUnlock()
	before := now.acknowledged.Load()
	poll.Until(t, "clients train", func() bool { return now.acknowledged.Load() > before+50 })
}

// shared waits until all servers have learned exactly what was acknowledged
// before the current phase. servers returns their addresses.
func (l *load) shared(t testing.TB, servers func() []string) {
	t.Helper()
	l.gate.RLock()
	phases := l.phases[:len(l.phases)-1]
	l.gate.RUnlock()
	harness.Until(t, func() string { return strings.Join(differences(t.Context(), phases, servers()), "\n") })
	l.trained.Store(true)
}

// differences has servers mix, and compares what they have learned with what was
// acknowledged.
func differences(ctx context.Context, phases []*phase, servers []string) (wrong []string) {
	if len(servers) == 0 {
		return []string{"there are no servers"}
	}
	if _, err := harness.CallOnce(ctx, servers[0], "do_mix"); err != nil {
		return []string{fmt.Sprintf("%s: do_mix: %v", servers[0], err)}
	}
	var first map[string]int64
	for _, addr := range servers {
		learned, err := labels(ctx, addr)
		if err != nil {
			wrong = append(wrong, fmt.Sprintf("%s: %v", addr, err))
			continue
		}
		if first == nil {
			first = learned
		}
		for _, p := range phases {
			acknowledged, failed, got := p.acknowledged.Load(), p.failed.Load(), learned[p.label]
			least := acknowledged
			if p.lossy {
				least = 0
			}
			if got < least || got > acknowledged+failed || got != first[p.label] {
				wrong = append(wrong, fmt.Sprintf("%s has %d of %s (lossy: %t), the first server %d; %d acknowledged, %d failed",
					addr, got, p.label, p.lossy, first[p.label], acknowledged, failed))
			}
		}
	}
	return wrong
}

// labels returns how often a server has learned each label.
func labels(ctx context.Context, addr string) (map[string]int64, error) {
	answer, err := harness.CallOnce(ctx, addr, "get_labels", "tutorial")
	if err != nil {
		return nil, err
	}
	v, err := goldentest.Decode(answer)
	if err != nil {
		return nil, err
	}
	counts := make(map[string]int64)
	for _, entry := range v.(goldentest.Map) {
		counts[entry.Key.(string)] = entry.Value.(int64)
	}
	return counts, nil
}
