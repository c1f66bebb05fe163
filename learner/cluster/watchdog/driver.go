package watchdog

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

const (
	// stepPeriod is the time between two steps while any server of the model has a fault.
	stepPeriod = 400 * time.Millisecond
	// stepLimit is the timeout of a step. It leaves time to abandon a member of etcd that has the same fault.
	stepLimit = 5 * time.Second
)

// driver is the state of the goroutine that publishes the server's report, and withdraws the server.
type driver struct {
	*Watchdog
	client coord.Coordinator // has a session even while the server has none
	timing health.Timing

	unreadable time.Time // since when steps have failed, or zero
	claimed    bool      // the node at claimPath may exist in this server's session
	diskFault  bool      // the disk was hung when the server withdrew
	retracted  bool      // the server is known to have no report
}

func newDriver(w *Watchdog) *driver { return &driver{Watchdog: w, client: w.Coordinator.Client()} }

func (d *driver) run(ctx context.Context) {
	reported := d.client.Watch(ctx, health.Path)
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-reported:
		case <-d.changed:
		case <-again:
		}

		again = nil
		alert, err := d.step(ctx)
		d.noteOutcome(ctx, err)
		if alert || err != nil {
			again = time.After(stepPeriod)
		}
	}
}

// step exchanges reports with the other servers, and acts on them. alert is set while any of them has a fault.
func (d *driver) step(ctx context.Context) (alert bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()

	if own := d.report(); d.hasNothingToExchange(ctx, own) {
		d.reports.Store(new(health.Reports))
		return own.Faulty(), nil // a slow write may turn out to hang
	}
	d.retracted = false

	if d.report().Faulty() {
		wait.Wake(d.wantProbes) // first, because the coordination service may be slow, too
	}
	if err := d.releaseClaim(ctx); err != nil {
		return false, err
	}
	list := d.view.Nodes
	if d.Withdrawn() != "" { // a view without a session keeps the servers that have ended
		list = d.fetchNodes
	}
	facts, err := d.readFacts(ctx, list)
	if err != nil {
		return false, err
	}

	own := d.report()
	others := slices.DeleteFunc(slices.Clone(facts.Reports), d.isOwn)
	d.reports.Store(&others)
	if !own.Faulty() && !slices.ContainsFunc(others, health.Report.Faulty) {
		d.timing.ShouldWithdraw(false, time.Now())
		err = d.retract(ctx, facts.Reports)
		d.retracted = err == nil
		return false, err
	}

	wait.Wake(d.wantProbes)
	wait.Wake(d.wantSurvey)
	d.survey.Load().describe(&own, facts.Manifest, others)
	if d.diskFault || slices.ContainsFunc(others, needsComparison) {
		wait.Wake(d.wantWrite)
	}
	if !d.round.Load().recent() { // without recent probes, the report would vouch for untested links
		return true, nil
	}
	if err := d.publish(ctx, own, facts.Reports); err != nil {
		return true, err
	}
	return true, d.decide(ctx, own, facts)
}

// hasNothingToExchange reports whether the server is the only one of its model, and has at most a slow disk. It cannot
// withdraw then. Each change of a report makes all servers read the reports, so hundreds of small models on one slow
// disk would overload the coordination service.
func (d *driver) hasNothingToExchange(ctx context.Context, own health.Report) bool {
	broken := own.Disk == health.Hung || own.Withdrawn != "" || len(own.Unreachable) > 0
	if broken || !d.retracted {
		return false
	}

	store := d.Member.Store
	registered, err := d.view.Nodes(ctx, coord.NodesPath(store.Type, store.Name))
	return err == nil && len(registered) <= 1 && len(d.Member.Cached().Roster) <= 1
}

// needsComparison reports whether r shows a slow disk on a registered server, so that the others must probe their disks, too.
func needsComparison(r health.Report) bool { return r.Disk != "" && r.Withdrawn == "" }

func (d *driver) isOwn(r health.Report) bool { return r.Server == d.Member.Identity }

// isHungNeighbor reports whether another server of this machine, of any model, has a hung disk.
func (d *driver) isHungNeighbor(r health.Report) bool {
	return r.Disk == health.Hung && r.Machine == d.Member.Machine && !d.isOwn(r)
}

// lister returns the processes that are registered under path in the coordination service.
type lister func(ctx context.Context, path string) ([]coord.Identity, error)

func (d *driver) fetchNodes(ctx context.Context, path string) ([]coord.Identity, error) {
	return coord.FetchNodes(ctx, d.client, path)
}

func (d *driver) readFacts(ctx context.Context, list lister) (f health.Facts, err error) {
	if !d.client.Session().Valid {
		return f, coord.ErrNoSession
	}
	all, err := health.Read(ctx, d.client)
	if err != nil {
		return f, err
	}

	if slices.ContainsFunc(all, d.isHungNeighbor) {
		wait.Wake(d.wantWrite) // an idle server would notice the fault only by failing a call
	}

	store := d.Member.Store
	f = health.Facts{Manifest: d.Member.Cached(), Reports: all.Of(store.Type, store.Name)}
	if f.Registered, err = list(ctx, coord.NodesPath(store.Type, store.Name)); err != nil {
		return f, err
	}
	f.Active, err = list(ctx, coord.ActivesPath(store.Type, store.Name))
	return f, err
}

func (d *driver) reportPath() string { return health.Path + "/" + d.Member.Identity.String() }

// publish stores the server's report own, unless stored already has the same text.
func (d *driver) publish(ctx context.Context, own health.Report, stored health.Reports) error {
	if i := slices.IndexFunc(stored, d.isOwn); i >= 0 {
		if bytes.Equal(stored[i].Text(), own.Text()) {
			return nil
		}
		_, err := d.client.Set(ctx, d.reportPath(), own.Text())
		return err
	}

	if err := coord.CreateDirs(ctx, d.client, health.Path); err != nil {
		return err
	}
	_, err := d.client.Create(ctx, d.reportPath(), own.Text(), coord.Ephemeral)
	return err
}

// retract deletes the report under the server's address, which may also be from an earlier process.
func (d *driver) retract(ctx context.Context, stored health.Reports) error {
	if !stored.Has(d.Member.Identity) {
		return nil
	}
	return d.client.Delete(ctx, d.reportPath())
}

// decide lets the server withdraw or rejoin if that is due.
func (d *driver) decide(ctx context.Context, own health.Report, facts health.Facts) error {
	if own.Disk != "" || own.Withdrawn != "" { // in both cases, the cached manifest is no longer updated
		record, err := d.Member.Store.Read(ctx)
		if err != nil {
			return err
		}
		facts.Manifest = record.Manifest
	}

	if own.Withdrawn == "" {
		if d.timing.ShouldWithdraw(facts.Cause(own) != "", time.Now()) && d.Coordinator.CanSuspend() {
			return d.withdraw(ctx, own)
		}
		return nil
	}

	needed := facts.Needs(own) && !d.restarting(ctx)
	switch {
	case !d.timing.ShouldRejoin(facts.Persists(own), needed, time.Now()):
	case needed:
		d.rejoin("no other server answers")
	default:
		d.timing.Rejoined(time.Now()) // only a relapse after this makes the next probation longer
		d.rejoin("its fault has ended")
	}
	return nil
}

// restarting reports whether agents have stopped the model's servers on purpose. Rejoining would then only delay their start.
func (d *driver) restarting(ctx context.Context) bool {
	store := d.Member.Store
	record, err := wanted.Read(ctx, d.client)
	if err != nil || !record.Has(store.Type, store.Name) {
		return false
	}

	// The pause ends as soon as the new configuration is stored, and the other servers start only then.
	return record.Models[store.Name].Paused() || d.hasOutdatedConfig(ctx)
}

// hasOutdatedConfig reports whether the model's stored configuration differs from the one that this server knows.
func (d *driver) hasOutdatedConfig(ctx context.Context) bool {
	store := d.Member.Store
	text, err := coord.ReadConfig(ctx, d.client, store.Type, store.Name)
	if err != nil {
		return false
	}

	stored, err := config.Parse(text)
	if err != nil {
		return false
	}
	own, err := config.Parse([]byte(d.Member.Cached().Epoch.Config))
	return err == nil && !config.Equal(stored, own)
}

// claimPath returns the path of the node that a server holds while it decides to withdraw. The end of its session
// deletes that node together with its registration, so the next holder sees that the server is absent.
func (d *driver) claimPath() string {
	return coord.ClusterPath(d.Member.Store.Type, d.Member.Store.Name) + "/withdrawing"
}

// withdraw withdraws the server if the latest facts still call for that.
func (d *driver) withdraw(ctx context.Context, own health.Report) error {
	d.claimed = true
	if _, err := d.client.Create(ctx, d.claimPath(), nil, coord.Ephemeral); errors.Is(err, coord.ErrExists) {
		return nil
	} else if err != nil {
		return err
	}

	facts, err := d.readFacts(ctx, d.fetchNodes)
	if err != nil {
		return err
	}
	record, err := d.Member.Store.Read(ctx) // a hung disk keeps the cached manifest from being updated
	if err != nil {
		return err
	}
	facts.Manifest = record.Manifest
	cause := facts.Cause(own)
	if cause == "" {
		return nil
	}

	d.cause.Store(&cause)
	d.diskFault = own.Disk != ""
	d.timing.Withdrew(time.Now())
	d.Coordinator.Suspend()
	d.Log.Warn("this server withdraws from its model until a fault has ended: " + cause)
	return nil
}

// releaseClaim deletes the claim of an attempt to withdraw that was abandoned.
func (d *driver) releaseClaim(ctx context.Context) error {
	if !d.claimed {
		return nil
	}

	node, err := d.client.Get(ctx, d.claimPath())
	if err == nil && node.Owner == d.client.Session().ID {
		err = d.client.Delete(ctx, d.claimPath())
	}
	if err != nil && !errors.Is(err, coord.ErrNoNode) {
		return err
	}
	d.claimed = false
	return nil
}

func (d *driver) rejoin(reason string) {
	d.Coordinator.Resume()
	d.Rejoining()
	d.cause.Store(nil)

	d.diskFault = false
	d.Log.Info("this server returns to its model, because " + reason)
}

// outageLimit is how long a server stays withdrawn without knowing whether any other server still answers.
const outageLimit = 10 * time.Second

// noteOutcome ends a withdrawal if steps keep failing.
func (d *driver) noteOutcome(ctx context.Context, err error) {
	switch {
	case err == nil || ctx.Err() != nil:
		d.unreadable = time.Time{}
	case d.unreadable.IsZero():
		d.unreadable = time.Now()
		d.Log.Debug("the reports of the other servers are not known: " + err.Error())
	case time.Since(d.unreadable) >= outageLimit:
		d.reports.Store(new(health.Reports))
		if d.Withdrawn() != "" {
			d.rejoin("the coordination service does not answer")
		}
	}
}
