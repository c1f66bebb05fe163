package model

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	seeded "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
)

var sequences = flag.Uint64("sequences", need.Sample[uint64](1, 6), "how many sequences of commands to run")

// Random sequences of commands are compared with a reference of what the name should contain: examples or rows, ids
// that wait for labels, saves and versions. A failure prints the commands (lines with **).
func TestCommandsInSequence(t *testing.T) {
	n := *sequences
	if testing.Short() || race.Enabled {
		n = 2
	}
	for seed := range n {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			typ := []string{"classifier", "recommender", "classifier"}[seed%3]
			withModel(t, typ, nil, func(s *schedule, _ *ledgertest.Ledger) {
				q := &sequence{schedule: s, classifies: typ == "classifier", versions: map[uint64]contents{}, saves: map[string]contents{}}
				q.random = seeded.New(seeded.NewPCG(seed, 73))
				q.model = contents{config: s.engine.Config}
				q.learn()
				time.Sleep(2 * time.Minute) // for the first scheduled version; the next is an hour later
				q.observe(q.model)
				for range 25 {
					q.step()
				}
				q.label(len(q.waiting))
				q.observe(q.model)
			})
		})
	}
}

// contents are the labels or rows of a model, each of which it has learned once, and its configuration.
type contents struct {
	names  []string
	config string
}

func (c contents) with(name string) contents {
	return contents{append(slices.Clone(c.names), name), c.config}
}

// moment is a time at which the model has descended from a version, or from none.
type moment struct {
	time     time.Time
	ancestor uint64
}

// sequence has the reference for the model "main".
type sequence struct {
	*schedule
	classifies bool
	count      int // of names so far

	model      contents
	challenger *contents
	diverged   bool // the model has been replaced, and its challenger has not
	waiting    []string
	saves      map[string]contents // by id
	loadable   []string            // the ids that the present servers have saved
	backups    []contents          // in files that have their indexes as names
	versions   map[uint64]contents
	ancestor   uint64
	moments    []moment
}

func (q *sequence) step() {
	commands := []func(){
		q.predict, q.predict, func() { q.label(2) }, q.scale, q.addMachine, q.removeMachine, q.saveModel, q.loadSave, q.backUp, q.loadBackup,
		q.rollback, q.rollback, q.rollbackByTime, q.clear, q.reconfigure, q.trial, q.trial, q.trial, q.trial, q.stop,
	}
	q.learn()
	before := q.model
	commands[q.random.IntN(len(commands))]()
	q.observe(before)
}

// observe compares the cluster with the reference. before is the model before the last command.
func (q *sequence) observe(before contents) {
	q.t.Helper()
	q.settle()
	time.Sleep(3 * time.Second) // for the version after a replacement
	want := slices.Sorted(slices.Values(q.model.names))
	if got := q.names(); !slices.Equal(got, want) || q.desired().config != q.model.config {
		q.t.Fatalf("main has %v and %s, want %v and %s", got, q.desired().config, want, q.model.config)
	}
	if n := q.waitingIDs(); n != len(q.waiting) {
		q.t.Fatalf("%d predictions wait, want %d", n, len(q.waiting))
	}
	for id := range q.saves {
		if found, _ := fs.Glob(os.DirFS(q.root), "*/models/*/*_"+id+".jubatus"); len(found) == 0 {
			q.t.Fatalf("the save %s is gone", id)
		}
	}
	listed := q.schedule.versions()
	for _, v := range listed {
		if _, known := q.versions[v.Number]; known {
			continue
		}
		q.versions[v.Number] = before
		if v.Cause == versions.Scheduled {
			q.versions[v.Number], q.ancestor = q.model, v.Number
		}
		if n := len(q.versions[v.Number].names); q.classifies && v.Examples != uint64(n) {
			q.t.Fatalf("version %d has %d examples, want %d", v.Number, v.Examples, n)
		}
	}
	if len(listed) != len(q.versions) {
		q.t.Fatalf("of %d versions, these are left: %+v", len(q.versions), listed)
	}
	q.moments = append(q.moments, moment{time.Now(), q.ancestor})
}

func (q *sequence) must(method string, args ...any) goldentest.Value {
	q.t.Helper()
	result, err := q.call("main")(method, args...)
	if err != nil {
		q.t.Fatalf("%s%v: %v", method, args, err)
	}
	return result
}

// names returns the sorted rows of main, or its labels as often as it has learned them.
func (q *sequence) names() (all []string) {
	q.check(q.save(q.ctx, "main", filepath.Join(q.root, "check"))) // which makes the servers mix
	if !q.classifies {
		for _, row := range q.must("get_all_rows").(goldentest.List) {
			all = append(all, fmt.Sprint(row))
		}
		return slices.Compact(slices.Sorted(slices.Values(all)))
	}
	for _, pair := range q.must("get_labels").(goldentest.Map) {
		all = append(all, slices.Repeat([]string{fmt.Sprint(pair.Key)}, number(pair.Value))...)
	}
	return slices.Sorted(slices.Values(all))
}

func number(v any) (n int) {
	fmt.Sscan(fmt.Sprint(v), &n) //nolint:errcheck // a missing number is 0
	return n
}

func (s *schedule) waitingIDs() (n int) {
	r, _ := s.pair()
	for cluster, m := range r.Models {
		servers, err := coord.FetchNodes(s.ctx, s.admin, coord.ActivesPath(m.Type, cluster))
		s.check(err)
		for _, id := range servers {
			status, err := s.network.Status(s.ctx, id.Addr(), cluster)
			s.check(err)
			n += number(status["predictions_waiting"])
		}
	}
	return n
}

var someDatum = []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}

// next adds a new name to the reference, and returns it.
func (q *sequence) next() string {
	q.count++
	name := fmt.Sprint("n", q.count)
	q.model = q.model.with(name)
	if q.challenger != nil {
		q.challenger = new(q.challenger.with(name))
	}
	return name
}

func (q *sequence) learn() {
	if q.classifies {
		q.must("train", []any{[]any{q.next(), someDatum}})
	} else {
		q.must("update_row", q.next(), someDatum)
	}
}

func (q *sequence) predict() {
	for i := 0; i < 5 && q.classifies; i++ {
		q.waiting = append(q.waiting, fmt.Sprint(q.must("predict", someDatum).(goldentest.List)[0]))
	}
}

// label labels some of the predictions. Each id is valid once.
func (q *sequence) label(n int) {
	for range min(n, len(q.waiting)) {
		i := q.random.IntN(len(q.waiting))
		q.must("label", q.waiting[i], q.next())
		if _, err := q.call("main")("label", q.waiting[i], "twice"); err == nil {
			q.t.Fatalf("%s is valid twice", q.waiting[i])
		}
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
}

func (q *sequence) scale() {
	q.says("answers", "scale", "main", fmt.Sprint(1+q.random.IntN(3)))
	q.loadable = nil
}

func (q *sequence) addMachine() {
	fmt.Fprintln(q.log("**"), "a machine joins")
	q.addHost()
	q.loadable = nil
}

func (q *sequence) removeMachine() {
	q.addMachine()
	q.settle()
	q.check(q.command(q.ctx, "machine", "remove", "--yes", q.holder().ip))
}

func (q *sequence) saveModel() {
	q.names() // so that every file has all updates
	id := fmt.Sprint("save", q.count)
	fmt.Fprintln(q.log("**"), "save", id)
	q.must("save", id)
	q.saves[id] = q.model
	q.loadable = append(q.loadable, id)
}

// replaced notes that a command has replaced the model, and not its challenger.
func (q *sequence) replaced(by contents, ancestor uint64) {
	if by.config != q.model.config {
		q.loadable = nil
	}
	q.model, q.ancestor = by, ancestor
	q.diverged = true
}

func (q *sequence) loadSave() {
	if len(q.loadable) > 0 {
		id := q.loadable[q.random.IntN(len(q.loadable))]
		fmt.Fprintln(q.log("**"), "load", id)
		q.must("load", id)
		q.replaced(q.saves[id], 0)
	}
}

func (q *sequence) backUp() {
	q.check(q.save(q.ctx, "main", filepath.Join(q.root, fmt.Sprint(len(q.backups), ".tar"))))
	q.backups = append(q.backups, q.model)
}

func (q *sequence) loadBackup() {
	if len(q.backups) == 0 {
		q.backUp()
		return
	}
	i := q.random.IntN(len(q.backups))
	q.says("To undo that", "rollback", "main", "--yes", "--to", filepath.Join(q.root, fmt.Sprint(i, ".tar")))
	q.replaced(q.backups[i], 0)
}

func (q *sequence) rollback() {
	all := slices.Sorted(maps.Keys(q.versions))
	to := all[q.random.IntN(len(all))]
	q.says("To undo that", "rollback", "main", "--yes", "--to", fmt.Sprint(to))
	q.replaced(q.versions[to], to)
}

func (q *sequence) rollbackByTime() {
	m := q.moments[q.random.IntN(len(q.moments))]
	args := []string{"rollback", "main", "--yes", "--to", m.time.Format(time.RFC3339Nano)}
	if m.ancestor == 0 {
		q.refuses("no version has the model", args...)
		return
	}
	q.says(fmt.Sprint("is back at version ", m.ancestor, " "), args...)
	q.replaced(q.versions[m.ancestor], m.ancestor)
}

func (q *sequence) clear() {
	fmt.Fprintln(q.log("**"), "clear")
	q.must("clear")
	q.replaced(contents{config: q.model.config}, 0)
	q.waiting, q.diverged = nil, false
	if q.challenger != nil {
		q.challenger.names = nil
	}
}

// otherConfig returns a configuration that the present model does not fit.
func (q *sequence) otherConfig() string {
	if q.model.config != q.engine.Config {
		return q.engine.Config
	}
	return strings.Replace(q.engine.Config, `"converter":{`, `"converter":{"hash_max_size":999983,`, 1)
}

func (q *sequence) reconfigure() {
	config := q.otherConfig()
	q.says("begins empty", "update", "main", "--yes", "--config", q.file(config))
	q.replaced(contents{config: config}, 0)
}

// trial starts a challenger, or promotes it.
func (q *sequence) trial() {
	switch {
	case q.challenger != nil:
		q.promote()
		return
	case q.random.IntN(2) == 0:
		q.challenge()
		q.challenger = new(q.model)
	default:
		q.challenger = &contents{config: q.otherConfig()}
		q.says("learns from", "try", "main", "--config", q.file(q.challenger.config))
	}
	q.diverged = false
}

func (q *sequence) promote() {
	args := []string{"promote", "main", "--yes"}
	lacks := slices.ContainsFunc(q.model.names, func(name string) bool { return !slices.Contains(q.challenger.names, name) })
	if q.diverged {
		q.refuses("--force", args...)
		if q.random.IntN(2) == 0 {
			return
		}
		args = append(args, "--force")
	}
	if out := q.says("answers for main now", args...); lacks != strings.Contains(out, "The challenger lacks") {
		q.t.Fatalf("the challenger has %v of %v, and promote says: %s", q.challenger.names, q.model.names, out)
	}
	earlier := q.model
	q.replaced(*q.challenger, 0)
	q.challenger = &earlier
	q.diverged, q.loadable = false, nil
}

func (q *sequence) stop() {
	if q.challenger != nil {
		q.says("deleted", "try", "main", "--stop")
		q.challenger = nil
	}
}
