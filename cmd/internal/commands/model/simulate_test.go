package model

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	seeded "math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
	"github.com/jubatus/jubatus-go/learner/backup"
)

var schedules = flag.Uint64("schedules", 0, "how many schedules of commands to run; by default three, and in CI two for each engine")

// sampled reports whether the tests run with only some of the engines.
func sampled() bool { return testing.Short() || race.Enabled || !need.Exhaustive() }

type worldKey struct{}

// parsing is held until a command line is parsed, because package cli writes global variables meanwhile.
var parsing sync.Mutex

func TestMain(m *testing.M) {
	debug.SetGCPercent(300)
	if !race.Enabled {
		runtime.GOMAXPROCS(1) // waking another thread at each simulated event takes more time than it saves
	}
	inCluster = func(r *run, act step) error {
		parsing.Unlock()
		defer parsing.Lock()
		w := r.ctx.Value(worldKey{}).(*world)
		r.c, r.network = slow{w.service.Open()}, w.network
		defer r.c.Close()
		r.survey = func(context.Context) *ensemble.Survey { return &ensemble.Survey{Ensemble: &ensemble.Ensemble{}} }
		return act(r)
	}

	// The command try --stop can write a file to the working directory.
	dir, err := os.MkdirTemp("", "jubatus-model-")
	if err != nil {
		panic(err)
	}
	if err := os.Chdir(dir); err != nil {
		panic(err)
	}
	code := envtest.Isolate(m).Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// Random pairs of commands run at once and are interrupted, reconcilers crash and machines are lost, while clients
// update and read. Afterwards, some order of the commands must explain the cluster. A seed fixes the commands
// and their times, but not the order of goroutines. A failure prints them (lines with **) among the processes' logs.
// Commands that change the members of the coordination service are simulated in coord/ensemble.
func TestCommandsInterfere(t *testing.T) {
	n := uint64(2 * len(ledgertest.Engines))
	switch {
	case *schedules > 0:
		n = *schedules
	case sampled():
		n = 3
	}
	for seed := range n {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				s := newSchedule(t, seed)
				for range 5 {
					s.round()
				}
			})
		})
	}
}

// saved is the number of updates in the backup, and so in every model.
const saved = 6

// schedule has the model "main", and at times "copy" and a challenger, which begin with the backup of that.
type schedule struct {
	*world
	random  *seeded.Rand
	engine  ledgertest.Engine
	ledgers map[string]*ledgertest.Ledger
	archive string // of main; beside it is the model file
	version string // the number of the one that has the same updates
	restore func() // replaces the coordination service's data with those of the backup
	source  wanted.Source
}

func newSchedule(t *testing.T, seed uint64) *schedule {
	e := ledgertest.Engines[(seed+6)%uint64(len(ledgertest.Engines))] // stat is first
	s := &schedule{world: newWorld(t), random: seeded.New(seeded.NewPCG(seed, 1)), engine: e}
	for range 3 {
		s.addHost()
	}
	time.Sleep(time.Second)
	s.check(s.command(s.ctx, "model", "create", "main", "--type", e.Type, "--servers", "2", "--config", s.file(e.Config), "--keep_every", "20s"))
	main := &ledgertest.Ledger{Engine: e}
	for range saved {
		s.check(main.Update(s.call("main")))
	}
	s.ledgers, s.archive = map[string]*ledgertest.Ledger{"main": main, "copy": main.Fork(saved)}, filepath.Join(s.root, "backup")
	s.check(s.save(s.ctx, "main", s.archive))
	s.check(s.command(s.ctx, "model", "export", "main", s.archive+".jubatus"))
	first, err := history.Client{Coordinator: s.admin, Network: s.network}.Keep(s.ctx, "main", versions.Request{Cause: versions.Export})
	s.check(err)
	s.version = fmt.Sprint(first.Number)
	s.restore = s.service.Snapshot(func(path string, n *coord.Node) {
		if coord.IsLowWaterMark(path) {
			n.Data = nil
		}
		if r, _ := wanted.Parse(n.Data); path == wanted.Path {
			r.Restore(map[string]string{"main": e.Config}, s.source)
			n.Data = r.Text()
		}
	})
	return s
}

func (s *schedule) file(text string) string {
	path := filepath.Join(s.root, rand.Text())
	s.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *schedule) save(ctx context.Context, name, path string) error {
	servers := s.network.Servers(s.admin)
	defer servers.Close()
	return servers.SaveOnly(ctx, backup.Cluster{Type: s.engine.Type, Name: name}, path, io.Discard)
}

func (s *schedule) call(name string) ledgertest.Call {
	return func(method string, args ...any) (goldentest.Value, error) {
		result, err := s.network.Call(s.ctx, proxyAddr, method, append([]any{name}, args...)...)
		if err != nil {
			return nil, err
		}
		return goldentest.Decode(result)
	}
}

func (s *schedule) command(ctx context.Context, args ...string) error {
	app := &cli.App{
		Commands: []*cli.Command{Command(), MachineCommand()}, Writer: s.log("**"), ErrWriter: s.log("**"), HideHelp: true,
		ExitErrHandler: func(*cli.Context, error) {},
	}
	parsing.Lock()
	defer parsing.Unlock()
	return app.RunContext(context.WithValue(ctx, worldKey{}, s.world), append([]string{"jubatus"}, args...))
}

// action is a command and its effect if it is executed.
type action struct {
	text     string
	run      func(ctx context.Context) error
	servers  int      // of main; 0 if it stays
	config   string   // of main; empty if it stays
	copy     string   // "exists", "is gone", or empty if it stays
	replaces []string // the models that lose their later updates
	removes  *simHost
	effect   func(*desired) // on the challenger; may be nil

	err  error
	seen map[string]int // the lengths of the ledgers when it returned
}

func (s *schedule) typed(a action, args ...string) *action {
	a.text, a.run = strings.Join(args, " "), func(ctx context.Context) error { return s.command(ctx, args...) }
	return &a
}

// choose returns a random command.
func (s *schedule) choose(hosts []*simHost) *action {
	h := hosts[s.random.IntN(len(hosts))]
	switch s.random.IntN(22) {
	case 0, 1:
		n := 1 + s.random.IntN(4)
		return s.typed(action{servers: n}, "model", "scale", "main", fmt.Sprint(n))
	case 2, 3:
		weight := []string{"0.5", "0.7", unstartable}[s.random.IntN(3)]
		config := strings.Replace(s.engine.Config, `"regularization_weight":1.0`, `"regularization_weight":`+weight, 1)
		if config == s.engine.Config {
			return s.choose(hosts)
		}
		return s.typed(action{config: config}, "model", "update", "main", "--config", s.file(config))
	case 4, 5:
		return s.typed(action{copy: "exists"}, "model", "create", "copy", "--servers", "2", "--from", s.archive+".jubatus")
	case 6:
		return s.typed(action{copy: "is gone", replaces: []string{"copy"}}, "model", "delete", "copy", "--yes")
	case 7:
		return &action{text: "cluster load", run: s.load, replaces: []string{"main"}}
	case 8:
		return &action{
			text: "cluster restore on " + h.name, run: func(ctx context.Context) error { return s.restoreOn(ctx, h) },
			servers: 2, config: s.engine.Config, copy: "is gone", replaces: []string{"main", "copy"}, effect: noChallenge,
		}
	case 9:
		return &action{text: "cluster backup", run: func(ctx context.Context) error { return s.save(ctx, "main", filepath.Join(s.root, rand.Text())) }}
	case 10:
		return s.typed(action{}, "model", "export", "main", filepath.Join(s.root, rand.Text()))
	case 11:
		return s.typed(action{}, "machine", "remove", "--cancel", h.ip)
	case 12, 13:
		return s.typed(action{config: s.engine.Config, replaces: []string{"main"}}, "model", "rollback", "main", "--to", s.version, "--yes")
	case 14:
		return s.typed(action{}, "model", "export", "main", "--at", s.version, filepath.Join(s.root, rand.Text()))
	case 15, 16, 17, 18, 19:
		if cannotChallenge(s.engine.Type, s.engine.Config) != nil {
			return s.choose(hosts)
		}
		return s.chooseForChallenger()
	}
	return s.typed(action{removes: h}, "machine", "remove", "--yes", h.ip)
}

func noChallenge(o *desired) { o.challenger = "" }

// chooseForChallenger returns a command that is likely to apply.
func (s *schedule) chooseForChallenger() *action {
	switch n := s.random.IntN(6); {
	case n == 0:
		return s.typed(action{effect: noChallenge}, "model", "try", "main", "--stop")
	case n == 1 || n < 5 && s.desired().challenger == "":
		start := func(o *desired) { o.challenger = cmp.Or(o.challenger, s.engine.Config) }
		return s.typed(action{effect: start}, "model", "try", "main", "--from", s.archive+".jubatus")
	}
	exchange := func(o *desired) {
		if o.challenger != "" {
			o.config, o.challenger = o.challenger, o.config
		}
	}
	return s.typed(action{effect: exchange}, "model", "promote", "main", "--yes")
}

func (s *schedule) waiter() diagnosis.Waiter {
	return diagnosis.Waiter{Coordinator: slow{s.admin}, Network: s.network, Progress: io.Discard, Warnings: io.Discard}
}

// load does what "jubatus cluster load" does for a wanted model.
func (s *schedule) load(ctx context.Context) error {
	a, err := backup.Open(s.archive)
	if err != nil {
		return err
	}
	defer a.Close()
	client := replace.Client{Waiter: s.waiter()}
	config, err := a.Config(a.Clusters()[0])
	if err != nil {
		return err
	}
	targets := make([]replace.Target, 1)
	if targets[0], err = client.Prepare(ctx, "main", config, false); err != nil {
		return err
	}
	source, err := client.Upload(ctx, a)
	if err == nil {
		err = client.Record(ctx, targets, *source)
	}
	if err == nil {
		_, err = client.Await(ctx, targets[0])
	}
	return err
}

// restoreOn does what "jubatus cluster restore --force" does on a machine.
func (s *schedule) restoreOn(ctx context.Context, h *simHost) error {
	f, err := os.Open(s.archive)
	if err != nil {
		return err
	}
	defer f.Close()
	s.mu.Lock()
	s.source = wanted.Source{File: rand.Text(), Machine: h.name}
	if err = h.files().Add(s.source.File, f); err == nil && !s.removed(h.name) {
		s.restore()
	} else {
		err = errors.Join(err, errors.New("the machine has been removed"))
	}
	s.mu.Unlock()
	for _, h := range s.hosts {
		err = errors.Join(err, h.enroll())
		if s.removed(h.name) {
			err = errors.Join(err, s.Revoke(s.ctx, s.admin, h.name))
		}
	}
	r, failed := wanted.Read(s.ctx, s.admin)
	if err = errors.Join(err, failed); err != nil {
		return err
	}
	return s.waiter().Model(ctx, "main", r.Models["main"].ID, nil)
}

// desired is the state that commands determine.
type desired struct {
	servers      int
	config, copy string
	challenger   string // its configuration; empty if there is none
}

func (s *schedule) desired() desired {
	r, pair := s.pair()
	o := desired{servers: r.Models[pair.Current].Servers, copy: map[bool]string{true: "exists", false: "is gone"}[r.Has(s.engine.Type, "copy")]}
	for cluster, to := range map[string]*string{pair.Current: &o.config, pair.Challenger: &o.challenger} {
		if cluster != "" {
			config, err := coord.ReadConfig(s.ctx, s.admin, s.engine.Type, cluster)
			s.check(err)
			*to = string(config)
		}
	}
	return o
}

func (w *world) pair() (wanted.Record, wanted.Pair) {
	r, err := wanted.Read(w.ctx, w.admin)
	w.check(err)
	pair, _ := r.Pair("main")
	return r, pair
}

func (s *schedule) lengths() map[string]int {
	return map[string]int{"main": s.ledgers["main"].Len(), "copy": s.ledgers["copy"].Len()}
}

// round runs two commands under load, lets the cluster settle, and checks it.
func (s *schedule) round() {
	hosts := slices.DeleteFunc(slices.Clone(s.hosts), func(h *simHost) bool { return s.removed(h.name) })
	lost := s.loseHost(hosts)
	running := slices.DeleteFunc(slices.Clone(hosts), func(h *simHost) bool { return h == lost })
	before, lengths, actions := s.desired(), s.lengths(), []*action{s.choose(running), s.choose(running)}
	_, pair := s.pair()
	giveUp := func() {}
	if lost != nil {
		actions[0], giveUp = s.chooseForLost(lost), s.giveUpLater(lost)
	}
	stop := s.clients()
	defer stop()
	var commands sync.WaitGroup
	for _, a := range actions {
		start, patience := s.pause(), []time.Duration{s.pause(), 10 * time.Minute}[s.random.IntN(2)]
		commands.Go(func() {
			time.Sleep(start)
			ctx, cancel := context.WithCancel(s.ctx)
			defer cancel()
			defer time.AfterFunc(patience, cancel).Stop()
			fmt.Fprintln(s.log("**"), a.text, "for", patience)
			a.err = a.run(ctx)
			a.seen = s.lengths()
			fmt.Fprintln(s.log("**"), a.text, "returns", a.err)
			if ctx.Err() != nil && patience > time.Minute || a.err != nil && strings.Contains(a.err.Error(), " yet: ") && ctx.Err() == nil {
				s.t.Errorf("%s does not end: %v", a.text, a.err)
			}
		})
	}
	for range s.random.IntN(3) {
		h := hosts[s.random.IntN(len(hosts))]
		time.Sleep(s.pause())
		fmt.Fprintln(s.log("**"), "the reconciler crashes on", h.name)
		select {
		case h.crash <- struct{}{}:
		default: // it has been removed
		}
	}
	commands.Wait()
	giveUp()
	s.settle()
	stop()
	for _, h := range hosts {
		if s.removed(h.name) {
			s.addHost()
		}
	}
	s.settle()
	s.explain(before, actions)
	// A challenger lacks the updates from before it, so a model that has answered as one is reset.
	// TestPromotion counts the updates of challengers.
	_, now := s.pair()
	promoted := slices.ContainsFunc(actions, func(a *action) bool { return strings.Contains(a.text, "promote") && a.err == nil })
	if promoted || now.Current != pair.Current {
		s.check(s.load(s.ctx))
		s.ledgers["main"].Drop(saved, s.ledgers["main"].Len())
		actions, lengths["main"] = append(actions, &action{replaces: []string{"main"}, seen: s.lengths()}), saved
	}
	for name := range s.ledgers {
		s.count(name, lengths[name], actions)
	}
	s.checkVersions()
}

// checkVersions demands that every machine of main has the first version, and that no other machine has any.
func (s *schedule) checkVersions() {
	s.t.Helper()
	poll.Within(s.t, time.Minute, "the versions are on the model's machines", func() bool {
		r, pair := s.pair()
		m := r.Models[pair.Current]
		return !slices.ContainsFunc(s.hosts, func(h *simHost) bool {
			has := slices.ContainsFunc(h.versions.Store.List(m.Versions.ID), func(e versions.Entry) bool { return fmt.Sprint(e.Number) == s.version })
			return !s.removed(h.name) && has != (m.Machines[h.name] > 0)
		})
	})
}

// pause returns a time between milliseconds and seconds.
func (s *schedule) pause() time.Duration {
	return time.Duration(s.random.Int64N(int64(4*time.Second))) >> s.random.IntN(6)
}

// clients update and read the models until stop is called. No answer may lack the updates of the backup.
func (s *schedule) clients() (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var all sync.WaitGroup
	for name, l := range s.ledgers {
		all.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(seeded.N(800 * time.Millisecond)) {
				err := l.Update(s.call(name))
				fmt.Fprintln(s.log("client"), name, "has", l.Len(), "acknowledged updates; the last error is", err)
				if wrong, _ := l.Wrong(s.call(name), 0, saved); len(wrong) > 0 {
					fmt.Fprintln(s.log("**"), name, "answers without", wrong)
					s.t.Errorf("%s answers without %v", name, wrong)
					return
				}
			}
		})
	}
	return func() { cancel(); all.Wait() }
}

// settle waits until "jubatus cluster check" would find nothing, and the planner has had rounds without a change.
// A model is also ready just before its servers begin to move to a new machine.
func (s *schedule) settle() {
	quiet := "" // the record a second ago, if all was ready then
	for end := time.Now().Add(3 * time.Minute); ; time.Sleep(time.Second) {
		r, err := wanted.Read(s.ctx, s.admin)
		s.check(err)
		all, err := diagnosis.Observe(s.ctx, s.admin, s.network, "")
		s.check(err)
		i := slices.IndexFunc(all, func(o diagnosis.Observation) bool { return o.State() != diagnosis.Ready || o.Model.Fallback != nil })
		_, err = s.call("main")("get_status") // which commands demand of gateways
		if i >= 0 || len(r.Leaving) > 0 || err != nil {
			quiet = ""
		} else if quiet == string(r.Text()) {
			return
		} else {
			quiet = string(r.Text())
		}
		if time.Now().After(end) {
			s.t.Fatalf("the cluster does not settle: %s\n%s", all[max(i, 0)].State(), r.Text())
		}
	}
}

// explain demands an order of the commands that leads to the present state. One that has failed may be left out.
func (s *schedule) explain(before desired, actions []*action) {
	now, a, b := s.desired(), actions[0], actions[1]
	for _, x := range actions {
		if x.removes != nil && x.err == nil && !s.removed(x.removes.name) || strings.Contains(x.config, unstartable) && x.err == nil {
			s.t.Errorf("%s has succeeded without effect", x.text)
		}
	}
	for _, order := range [][]*action{{a, b}, {b, a}, {a}, {b}, {}} {
		o := before
		for _, x := range order {
			config := map[bool]string{true: x.config}[!strings.Contains(x.config, unstartable)]
			o = desired{cmp.Or(x.servers, o.servers), cmp.Or(config, o.config), cmp.Or(x.copy, o.copy), o.challenger}
			if x.effect != nil {
				x.effect(&o)
			}
		}
		if o == now && !slices.ContainsFunc(actions, func(x *action) bool { return x.err == nil && !slices.Contains(order, x) }) {
			return
		}
	}
	s.t.Fatalf("no order of %q and %q leads from %v to %v", a.text, b.text, before, now)
}

// count demands that a model has every acknowledged update once, except those before the moment at which a command
// has replaced it. earlier is the length of its ledger before the commands.
func (s *schedule) count(name string, earlier int, actions []*action) {
	l := s.ledgers[name]
	if name == "copy" && s.desired().copy != "exists" {
		l.Drop(saved, l.Len())
		return
	}
	s.check(s.save(s.ctx, name, filepath.Join(s.root, "check"))) // which makes the servers mix
	wrong, err := l.Wrong(s.call(name), 0, l.Len())
	s.check(err)
	end := saved + len(wrong)
	first, err := l.Wrong(s.call(name), saved, min(end, l.Len()))
	s.check(err)
	latest, required := -1, false // the last update that a command may have replaced; whether one must have
	for _, a := range actions {
		if slices.Contains(a.replaces, name) {
			// A restore does not wait until the servers of a model have stopped that is not in the backup.
			waited := a.err == nil && (name == "main" || len(a.replaces) == 1)
			latest, required = max(latest, cmp.Or(map[bool]int{true: a.seen[name]}[waited], l.Len())), required || a.err == nil
		}
	}
	// An update that is being acknowledged when the command returns can be the last one that it has replaced.
	if len(first) != len(wrong) || len(wrong) > 0 && (end < earlier || end > latest+1) || required && end < earlier {
		s.t.Fatalf("of the %d updates of %s, %d before the commands, these do not count once: %v", l.Len(), name, earlier, wrong)
	}
	l.Drop(saved, end)
}
