package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// Save adds the models of some clusters to a backup, or of all if none are named. It reports on each
// cluster to w.
func (s *Servers) Save(ctx context.Context, to *Writer, named []Cluster, w io.Writer) error {
	configs, err := wanted.Configured(ctx, s.coordinator)
	if err != nil {
		return err
	}
	record, err := s.names(ctx)
	if err != nil {
		return err
	}
	s.unrivaled = unrivaledIn(record)
	defer clear(s.unrivaled)

	var all []Cluster
	for _, c := range configs {
		all = append(all, Cluster{c.Type, record.Name(c.Type, c.Name)})
	}
	for _, c := range named {
		if !slices.Contains(all, c) {
			return fmt.Errorf("there is no cluster %q; jubactl -c list shows their names", c)
		}
	}
	everything := len(named) == 0
	if everything {
		named = all
	}
	if s.ZooKeeper != "" { // clusters can leave ZooKeeper one at a time, so omit the others
		all = slices.DeleteFunc(slices.Clone(all), func(c Cluster) bool { return !slices.Contains(named, c) })
	}

	var failed incompleteError
	for _, c := range all {
		text := c.String() + ": configuration only, because it was not named\n"
		if slices.Contains(named, c) {
			optional := everything && strings.HasSuffix(c.Name, activity.ChallengerSuffix) && record.Has(c.Type, record.Cluster(c.Type, c.Name))
			if text, err = s.saveOne(ctx, c, to, optional, &failed); err != nil {
				return fmt.Errorf("the model of %s: %w\nNo backup was written", c, err)
			}
		}
		if failed.causes != nil && !s.Partial {
			break
		}
		if _, err := io.WriteString(w, activity.VisibleLines(text, 1000)); err != nil {
			return err
		}
	}

	switch {
	case failed.causes == nil:
		return nil
	case s.Partial && len(to.contents.Clusters) > 0:
		return &failed
	}
	return fmt.Errorf("%w\nNo backup was written. %s", failed.causes, s.rest(named, failed.missing))
}

// saveOne adds the model of a cluster, and returns the report. A model that cannot be saved is left out, and is added
// to failed unless it is optional. An error means that the backup cannot continue.
func (s *Servers) saveOne(ctx context.Context, c Cluster, to *Writer, optional bool, failed *incompleteError) (report string, err error) {
	rewind, err := to.mark()
	if err != nil {
		return "", err
	}
	saved, err := s.save(ctx, c, to)
	switch {
	case err == nil:
		return saved.report(), nil
	case ctx.Err() != nil:
		return "", err
	}

	delete(to.contents.Clusters, c.String())
	delete(to.contents.ZooKeeper, c.String())
	if optional {
		return fmt.Sprintf("%s: warning: configuration only, because the challenger cannot be saved: %v\n", c, err), rewind()
	}
	failed.add(c, err)
	to.contents.Missing = append(to.contents.Missing, c.String())
	return c.String() + ": the model cannot be saved\n", rewind()
}

// SaveOnly writes an archive with the model of one cluster, and without a database. It reports to w like Save.
func (s *Servers) SaveOnly(ctx context.Context, c Cluster, name string, w io.Writer) error {
	noDatabase := func(path string) error { return os.WriteFile(path, nil, 0o600) }
	return Save(name, noDatabase, func(to *Writer) error {
		saved, err := s.save(ctx, c, to)
		if err == nil {
			_, err = io.WriteString(w, activity.VisibleLines(saved.report(), 1000))
		}
		return err
	})
}

// Export writes the whole model of a cluster to a file, for a standalone server. It reports to w like Save.
func (s *Servers) Export(ctx context.Context, c Cluster, name string, w io.Writer) error {
	parts := fmt.Sprintf("%s.%d.tar", name, os.Getpid())
	defer os.Remove(parts) //nolint:errcheck // it may not exist
	if err := s.SaveOnly(ctx, c, parts, w); err != nil {
		return err
	}
	a, err := Open(parts)
	if err != nil {
		return err
	}
	defer a.Close()
	return a.Extract(c, name)
}

// rest returns advice on how to back up the clusters in all, except for those in without.
func (s *Servers) rest(all, without []Cluster) string {
	others := Arguments(slices.DeleteFunc(slices.Clone(all), func(c Cluster) bool { return slices.Contains(without, c) }))
	switch {
	case s.ZooKeeper != "" && others == "":
		return "The cluster continues on ZooKeeper"
	case s.ZooKeeper != "":
		return "To back up the rest: jubatus cluster backup --zookeeper " + shell.Quote(s.ZooKeeper) + " FILE " + others
	case others == "":
		return "To back up configurations and ids to another file: jubatus cluster backup --no_models FILE"
	}
	return "To back up the rest to another file: jubatus cluster backup FILE " + others + "\nWith --no_models, it saves only configurations and ids"
}

// Arguments returns the names of clusters for a command line.
func Arguments(clusters []Cluster) string {
	names := make([]string, len(clusters))
	for i, c := range clusters {
		names[i] = shell.Quote(c.String())
	}
	return strings.Join(names, " ")
}

// report returns the lines that tell the user what the backup of the cluster contains.
func (s state) report() string {
	if len(s.registered) == 0 {
		return s.String() + ": configuration only, because it has never had a server\n"
	}
	text := fmt.Sprintf("%s: configuration and model of %s\n", s.Cluster, Count(len(s.registered)))
	away, consequence := s.describe().Away, "the backup lacks its updates only if no other machine could store a copy"
	if s.keyed() {
		consequence = "the backup has the other servers' copies of its data"
	}
	for _, id := range slices.Sorted(maps.Keys(away)) {
		text += fmt.Sprintf("%s: the server %s, last at %s, is away; %s\n", s.Cluster, id, away[id], consequence)
	}
	for _, addr := range s.cutOff {
		text += fmt.Sprintf("%s: warning: the server at %s is cut off from %s; the backup may lack its latest updates\n",
			s.Cluster, addr, s.registered[0].Identity.Addr())
	}
	for _, p := range s.absent {
		text += fmt.Sprintf("%s: the backup lacks the data of %s, which are in %s\n", s.Cluster, p.Server.Addr(), p.Path)
	}
	if s.manifest.Legacy && s.divided() && !s.zooKeeper {
		text += s.String() + ": the cluster has no roster yet; the backup lacks the data of servers that are not running\n"
	}
	return text
}

// save adds the models of a cluster to an archive, and returns the state in which it has done that.
func (s *Servers) save(ctx context.Context, c Cluster, to *Writer) (now state, err error) {
	rewind, err := to.mark()
	if err != nil {
		return now, err
	}
	var seen manifest.Servers
	err = retry(ctx, func() (err error) {
		if err := rewind(); err != nil {
			return finalError{err}
		}
		if now, err = s.read(ctx, c); err != nil {
			return err
		}
		if seen == nil {
			seen = now.registered
		}
		from, err := now.sources(seen)
		if err != nil || len(from) == 0 {
			return err
		}
		if now.absent, err = s.absentParts(ctx, now); err != nil {
			return err
		}

		if err := s.mix(ctx, now); err != nil {
			return err
		}
		now.cutOff = s.cutOff(ctx, now.registered)
		return s.copyModels(ctx, now, from, to)
	})
	if err == nil && now.zooKeeper {
		to.contents.ZooKeeper[c.String()], err = s.deployment(ctx, now)
	}
	return now, err
}

// copyModels makes one attempt to add the models of the servers in from to the backup, after a MIX.
func (s *Servers) copyModels(ctx context.Context, before state, from manifest.Servers, to *Writer) error {
	get := s.Copy
	if get == nil {
		get = s.client.Model
	}
	for _, server := range from {
		model, err := get(ctx, server.Identity.Addr())
		if errors.Is(err, mix.ErrMixer) {
			return finalf("%w, and not with the original's servers. Save it with jubactl -c save. "+
				"jubatus model create NAME --from takes the files of all its servers", err)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", server.Identity.Addr(), err)
		}

		config := before.config
		if s.Config != nil {
			if config, err = s.Config(ctx, server.Identity.Addr()); err != nil {
				return fmt.Errorf("%s: %w", server.Identity.Addr(), err)
			}
		}
		if err := to.model(before.Cluster, server, config, model); err != nil {
			return finalError{err}
		}
	}
	after, err := s.read(ctx, before.Cluster)
	if err != nil {
		return err
	}
	before.lastID = after.lastID
	to.contents.Clusters[before.String()] = before.describe()
	return after.unchanged(before, from)
}
