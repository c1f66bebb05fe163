package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/parts"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
)

// chosen returns the clusters with these names, or all that the backup has.
func chosen(all []backup.Cluster, names []string) ([]backup.Cluster, error) {
	if len(names) == 0 && len(all) == 0 {
		return nil, errors.New("the backup has no models")
	}
	if len(names) == 0 && all[0].Name == "" {
		return nil, fmt.Errorf("this is the model of a single server: also say into which cluster to load it, as %s/NAME", all[0].Type)
	}
	if len(names) == 0 {
		return all, nil
	}
	return parseClusters(names)
}

type loadOptions struct {
	location
	wait int // --wait: how many seconds to wait for the models

	files []string // the first argument, and the model files after it
	names []string // the other arguments, which name clusters
}

func (o *loadOptions) flags() []cli.Flag { return append(o.location.flags(), awaitModelsFlag(&o.wait)) }

func (o *loadOptions) parse(args []string) error {
	count := 1
	for count < len(args) && isModelFile(args[count]) {
		count++
	}
	o.files, o.names = args[:count], args[count:]
	return nil
}

// load loads the models of all clusters in a backup, or of those that were named.
func (r *run) load(o *loadOptions) error {
	return parts.Open(r.ctx, o.files, r.cli.App.ErrWriter, func(a *backup.Archive) error {
		clusters, err := chosen(a.Clusters(), o.names)
		if err != nil {
			return err
		}
		if len(o.names) == 0 {
			r.warnOfMissing(a)
		}

		var models []string
		for _, c := range clusters {
			models = append(models, c.Name)
		}
		connect.SetSubject(r.cli, backup.Arguments(clusters), models...)
		return r.loadFrom(a, o.files, clusters, len(o.names) > 0, o.wait)
	})
}

// loadFrom loads clusters from an archive that was built from files. named is set if the user has chosen the
// clusters. wait is the value of --wait.
func (r *run) loadFrom(a *backup.Archive, files []string, clusters []backup.Cluster, named bool, wait int) error {
	again := "jubatus cluster load"
	for _, file := range files {
		again += " " + shell.Quote(file)
	}
	return r.withServers(func(c coord.Coordinator, s *backup.Servers) error {
		l := &loading{run: r, archive: a, servers: s, client: replace.Client{Waiter: r.waiter(c)}, again: again, wait: wait}
		if err := l.prepare(clusters, named); err != nil {
			return err
		}
		return l.execute()
	})
}

func isModelFile(arg string) bool {
	_, err := backup.ParseCluster(arg)
	_, missing := os.Stat(arg)
	return strings.HasSuffix(arg, ".jubatus") && (err != nil || missing == nil)
}

// loading is one execution of load.
type loading struct {
	*run
	archive *backup.Archive
	servers *backup.Servers
	client  replace.Client
	again   string // the command line without the names of clusters, for advice
	wait    int    // the seconds for which to wait for agents

	clusters []backup.Cluster
	stopped  []backup.Cluster // the clusters that have no servers
	targets  []replace.Target // the clusters that agents load; the command loads the others itself
}

// prepare returns an error if a cluster that has servers cannot be loaded. Otherwise it advances the id generators.
func (l *loading) prepare(clusters []backup.Cluster, named bool) error {
	record, err := wanted.Read(l.ctx, l.client.Coordinator)
	if err != nil {
		return err
	}
	machines, err := wanted.Machines(l.ctx, l.client.Coordinator)
	if err != nil {
		return err
	}
	agents := len(machines) > 0
	var fit []backup.Cluster
	for _, c := range clusters {
		managed := record.Has(c.Type, record.Cluster(c.Type, c.Name))
		if _, isPair := record.Pair(c.Name); !named && !managed && isPair && strings.HasSuffix(c.Name, activity.ChallengerSuffix) {
			fmt.Fprintf(l.out, "%s: left out, because the trial has ended\n", c)
			continue
		}
		l.clusters = append(l.clusters, c)
		switch failed := l.check(c, record, managed && agents); {
		case failed == nil:
			fit = append(fit, c)
		case errors.Is(failed, backup.ErrNoServers):
			l.stopped = append(l.stopped, c)
		default:
			err = errors.Join(err, fmt.Errorf("%s: %w", c, failed))
		}
	}
	if err != nil && len(fit) > 0 {
		err = fmt.Errorf("%w\nTo load the other models: %s %s", err, l.again, backup.Arguments(fit))
	}
	for _, c := range fit {
		if err == nil {
			err = l.servers.AdvanceIDs(l.ctx, l.archive, c, l.advanceIDs())
		}
	}
	if err != nil {
		return fmt.Errorf("nothing was loaded: %w", err)
	}
	return nil
}

// check returns an error if a cluster cannot be loaded. If agents are to load it, check adds it to the targets.
func (l *loading) check(c backup.Cluster, record wanted.Record, agents bool) error {
	if !agents {
		return l.servers.Check(l.ctx, l.archive, c)
	}
	learned, err := l.archive.Config(c)
	if err != nil {
		return err
	}
	t, err := l.client.Prepare(l.ctx, c.Name, learned, false)
	switch {
	case err != nil:
	case t.Restart == "":
		err = l.servers.Check(l.ctx, l.archive, c)
	case t.ChangesMoreThanGuesses() && !slices.Contains(l.archive.Clusters(), c) && !l.hadConfig(t, record):
		err = fmt.Errorf("the model does not fit the cluster's configuration. It was learned with %.2000s\n"+
			"To replace the configuration, too: jubatus model rollback %s --to FILE", strings.Join(strings.Fields(learned), " "), shell.Quote(t.Name))
	default:
		_, err = l.archive.Whole(c) // the servers cannot check it before they have restarted
	}
	if err == nil {
		l.targets = append(l.targets, t)
	}
	return err
}

// hadConfig reports whether a version or the challenger of a target has the configuration that it needs. Otherwise, a
// model file is probably that of another model.
func (l *loading) hadConfig(t replace.Target, record wanted.Record) bool {
	c := l.client.Coordinator
	if rival := wanted.Rival(t.Cluster); record.Has(t.Model.Type, rival) {
		if text, err := coord.ReadConfig(l.ctx, c, t.Model.Type, rival); err == nil && replace.Same(string(text), t.Restart) {
			return true
		}
	}
	found, _ := history.Client{Coordinator: c, Network: l.network()}.Find(l.ctx, t.Name) // without versions, the answer is no
	return slices.ContainsFunc(found.Entries(), func(e versions.Entry) bool { return replace.Same(e.State.Config, t.Restart) })
}

// execute loads all clusters that have servers, and reports on each.
func (l *loading) execute() error {
	if len(l.targets) > 0 {
		source, err := l.client.Upload(l.ctx, l.archive)
		if err == nil {
			err = l.client.Record(l.ctx, l.targets, *source)
		}
		if err != nil {
			return err
		}
	}
	ctx, cancel := l.waiting(l.wait)
	defer cancel()
	var failed []backup.Cluster
	for _, c := range l.clusters {
		text, err := l.loadOne(ctx, c)
		if errors.Is(err, diagnosis.ErrContinues) || denied(err) {
			return err
		}
		if err != nil {
			text = fmt.Sprintf("not loaded: %v\n", err)
			failed = append(failed, c)
		}
		if _, err := fmt.Fprintf(l.out, "%s: %s", c, text); err != nil {
			return err
		}
	}
	if len(l.targets)+len(l.stopped) < len(l.clusters) {
		fmt.Fprintln(l.out, "servers with state directories have their earlier models in previous-TIME there")
	}
	if err := l.ctx.Err(); err != nil || len(failed) == 0 {
		return err
	}
	return fmt.Errorf("models are missing. When their servers are running and the cause is removed: %s %s", l.again, backup.Arguments(failed))
}

// loadOne loads a cluster, or waits until its agent has, and returns the report.
func (l *loading) loadOne(waiting context.Context, c backup.Cluster) (string, error) {
	if slices.Contains(l.stopped, c) {
		return "", backup.ErrNoServers
	}
	i := slices.IndexFunc(l.targets, func(t replace.Target) bool { return t.Model.Type == c.Type && t.Name == c.Name })
	if i < 0 {
		n, err := l.servers.Load(l.ctx, l.archive, c)
		return "loaded into " + backup.Count(n) + "\n", err
	}
	t := l.targets[i]
	result, err := l.client.Await(waiting, t)
	text := "loaded into " + backup.Count(result.Servers)
	if t.Reconfigures() {
		text += ", with the configuration that it was learned with"
	}
	if t.Model.Challenger {
		return text + "\n", err
	}
	return text + "\n" + l.client.ChallengerNote(l.ctx, t) + replace.Advice(t.Name, result.Undo), err
}

// advanceIDs returns a function that advances all id generators. It looks for the members when it is first called.
func (r *run) advanceIDs() func(context.Context) error {
	survey, external := sync.OnceValue(r.serving), sync.OnceValue(func() bool { return r.external(r.look()) })
	return func(ctx context.Context) error {
		if external() {
			return r.withEtcd(func(ctx context.Context, c *clientv3.Client) error { return etcd.AdvanceIDs(ctx, c, time.Now()) })
		}
		return survey().AdvanceIDs(ctx)
	}
}
