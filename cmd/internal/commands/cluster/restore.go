package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/history"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

type restoreOptions struct {
	location
	force, noModels bool
	wait            int    // --wait: how many seconds to wait for the models
	file            string // the path of the backup archive
}

func (o *restoreOptions) flags() []cli.Flag {
	return append(o.location.flags(),
		&cli.BoolFlag{Name: "force", Usage: "replace a cluster that has configurations", Destination: &o.force},
		&cli.BoolFlag{Name: "no_models", Usage: "let servers keep the models on their disks", Destination: &o.noModels},
		awaitModelsFlag(&o.wait),
	)
}

func (o *restoreOptions) parse(args []string) error {
	o.file = args[0]
	return nil
}

func (r *run) restore(o *restoreOptions) error {
	return withArchive(r.ctx, o.file, func(a *backup.Archive) error {
		r.warnOfMissing(a)
		deployments, err := a.Deployments()
		if err != nil {
			return err
		}
		if own := r.ownMachine(); own != nil && len(deployments) > 0 {
			return r.migrate(a, deployments, own.Gateway(), o)
		}
		return r.restoreFrom(a, o)
	})
}

// ownMachine returns the machine of "jubatus up" whose cluster the command is for, or nil.
func (r *run) ownMachine() *coordination.Machine {
	if own := coordination.MachineWith(connect.ClusterOptionsOf(r.cli).TLS); own != nil && r.cluster.TLS != nil && own.Owns(r.cluster.TLS.Dir()) {
		return own
	}
	return nil
}

// restoreFrom replaces the data of the coordination service. The new data name the backup as the source of the
// wanted models, so agents finish the restore whatever happens to this process.
func (r *run) restoreFrom(a *backup.Archive, o *restoreOptions) error {
	database, err := a.ExtractDatabase()
	if err != nil {
		return err
	}
	defer os.Remove(database) //nolint:errcheck // the system removes it later
	before, own := r.look(), r.ownMachine()
	if err := r.checkReleases(before); err != nil {
		return err
	}

	var restored map[string]wanted.Model
	var source wanted.Source
	if own != nil {
		source = wanted.Source{File: rand.Text(), Machine: r.network().Self()}
		present := r.keepPresent(before, o)
		if restored, err = r.addSource(a, database, source, before, present, o); err != nil {
			return err
		}
	}
	err = r.rebuild(func() (slot string, err error) {
		if len(restored) > 0 {
			err = copyArchive(a, own.Sources(), source.File)
		}
		if err == nil {
			slot, err = ensemble.Restore(r.ctx, o.config(r.cluster), database, o.force)
		}
		if err != nil && len(restored) > 0 {
			_ = os.Remove(own.Sources().Path(source.File)) // if this fails, the agent removes the file later
		}
		return slot, err
	})
	if err != nil {
		return err
	}
	if r.cluster.TLS != nil {
		fmt.Fprintln(r.out, "tokens and certificates that were removed since the backup stay removed, unless all machines are new: "+
			"check jubatus token list and jubatus cert list")
	}
	if rest := slices.DeleteFunc(a.Clusters(), func(c backup.Cluster) bool { return restored[c.Name].Type == c.Type }); len(rest) > 0 {
		fmt.Fprintf(r.out, "servers keep the models on their disks. To load those of the backup when the servers are running: jubatus cluster load %s %s\n",
			shell.Quote(o.file), backup.Arguments(rest))
	}
	if len(restored) > 0 && before.Answers[own.Slot()] == nil {
		fmt.Fprintln(r.out, "the models are loaded when jubatus up runs on this machine")
		return nil
	}
	return r.awaitRestored(restored, o.wait)
}

// checkReleases returns an error if a machine is known to run a release that is too old. Other errors do not count,
// because a restore also repairs a service that has failed.
func (r *run) checkReleases(now *ensemble.Survey) error {
	if now.Ensemble == nil {
		return nil
	}
	err := r.cluster.Read(r.ctx, func(c coord.Coordinator) error { return fleet.CheckMachines(r.ctx, c, "") })
	if errors.Is(err, version.ErrTooOld) {
		return err
	}
	return nil
}

// keepPresent keeps a version of each wanted model that a restore with --force is about to replace, and returns their
// record. That is empty if the coordination service does not answer.
func (r *run) keepPresent(now *ensemble.Survey, o *restoreOptions) (present wanted.Record) {
	if now.Ensemble == nil || !o.force {
		return present
	}
	read := func(c coord.Coordinator) (err error) {
		ctx, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		present, err = wanted.Read(ctx, c)
		return err
	}
	_ = r.withCoordinator(func(c coord.Coordinator) error { // errors are ignored, because a restore also repairs a failed service
		if err := read(c); err != nil || o.noModels {
			return err
		}
		for _, cluster := range slices.Sorted(maps.Keys(present.Models)) {
			if m := present.Models[cluster]; m.Versions.Keeps() && !m.Deleted {
				r.keepVersion(c, wanted.Base(cluster))
			}
		}
		return read(c)
	})
	return present
}

func (r *run) keepVersion(c coord.Coordinator, name string) {
	agents := history.Client{Coordinator: fleet.Bounded{Coordinator: c}, Network: r.network()}
	switch v, err := agents.Keep(r.ctx, name, versions.Request{Cause: versions.Restore}); {
	case err != nil:
		fmt.Fprintf(r.cli.App.ErrWriter, "warning: no version of %s can be kept: %s\n", name, activity.Visible(err.Error(), 1000))
	case v.Number != 0:
		fmt.Fprintf(r.out, "The present model of %s is version %d.\n", name, v.Number)
	}
}

// copyArchive gives a backup to this machine's agent, which need not be running.
func copyArchive(a *backup.Archive, to wanted.Files, file string) error {
	return to.Add(file, io.NewSectionReader(a.Content(), 0, math.MaxInt64))
}

// addSource changes the wanted models in a backup's database so that they begin with the backup's models,
// and returns those that do. It drops the certificates of another cluster, whose machines would be listed as absent.
func (r *run) addSource(a *backup.Archive, database string, source wanted.Source, now *ensemble.Survey, present wanted.Record,
	o *restoreOptions,
) (restored map[string]wanted.Model, err error) {
	var foreign bool
	err = backup.EditKeys(r.ctx, database, func(get func(string) []byte) (map[string][]byte, error) {
		record, err := wanted.Parse(get(wanted.Path))
		foreign = record.Authority != "" && record.Authority != r.cluster.TLS.Cluster()
		if err != nil || len(record.Models) == 0 {
			return nil, err
		}
		record.KeepHistories(present)
		configs := map[string]string{}
		// If this cluster has only lost its coordination service, its servers have newer models than the backup.
		repair := record.Authority == r.cluster.TLS.Cluster() && now.Ensemble == nil && !o.force
		for _, c := range a.Clusters() {
			if key := record.Cluster(c.Type, c.Name); record.Has(c.Type, key) && !repair && !o.noModels {
				configs[key] = string(get(coord.ConfigPath(c.Type, key)))
			}
		}
		restored = map[string]wanted.Model{}
		for key, m := range record.Restore(configs, source) {
			restored[record.Name(m.Type, key)] = m
		}

		text, referenced, err := record.Encode(0) // no other process writes to this database
		keys := map[string][]byte{wanted.Path: text}
		maps.Copy(keys, referenced)
		return keys, err
	})
	if err == nil && foreign {
		err = backup.DeleteChildren(database, cert.CertificatesPath)
	}
	return restored, err
}

// awaitRestored waits up to the given seconds until the models answer.
func (r *run) awaitRestored(models map[string]wanted.Model, seconds int) error {
	if len(models) == 0 {
		return nil
	}
	ctx, cancel := r.waiting(seconds)
	defer cancel()
	return r.withCoordinator(func(c coord.Coordinator) (err error) {
		for _, name := range slices.Sorted(maps.Keys(models)) {
			switch failed := r.waiter(c).Model(ctx, name, models[name].ID, nil); {
			case failed == nil:
				fmt.Fprintf(r.out, "%s answers with the model of the backup\n", name)
			case ctx.Err() != nil:
				return errors.Join(err, failed)
			default:
				err = errors.Join(err, fmt.Errorf("%s: %w", name, failed))
			}
		}
		return err
	})
}
