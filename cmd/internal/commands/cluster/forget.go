package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/service"
)

type forgetOptions struct {
	location
	acceptLoss bool

	cluster backup.Cluster // the argument TYPE/NAME
	servers []string       // the other arguments
}

func (o *forgetOptions) flags() []cli.Flag {
	return append(o.location.flags(), &cli.BoolFlag{
		Name: "accept_loss", Usage: "forget all servers that are away, and continue with the newest model that is left", Destination: &o.acceptLoss,
	})
}

func (o *forgetOptions) parse(args []string) (err error) {
	o.servers = args[1:]
	if o.acceptLoss != (len(o.servers) == 0) {
		return errors.New("usage: jubatus cluster forget TYPE/NAME SERVER..., or jubatus cluster forget --accept_loss TYPE/NAME")
	}
	o.cluster, err = backup.ParseCluster(args[0])
	return err
}

// forget removes lost servers from a cluster's roster, or accepts the loss of all that are away.
func (r *run) forget(o *forgetOptions) error {
	if r.serving().Ensemble == nil {
		return errors.New("no majority of the members answers; see jubatus cluster check")
	}
	return r.withCoordinator(func(c coord.Coordinator) error {
		ctx, cancel := context.WithTimeout(r.ctx, recordLimit)
		defer cancel()
		name, err := wanted.Resolve(ctx, c, o.cluster.Type, o.cluster.Name)
		if err != nil {
			return err
		}
		store := manifest.Store{Coordinator: c, Type: o.cluster.Type, Name: name}
		_, err = coord.ReadConfig(ctx, c, store.Type, store.Name)
		if errors.Is(err, coord.ErrNoNode) {
			return fmt.Errorf("there is no cluster %q; jubactl -c list shows their names", o.cluster)
		}
		if err != nil {
			return err
		}
		var report string
		if o.acceptLoss {
			report, err = acceptLoss(ctx, store, time.Now())
		} else {
			report, err = forgetServers(ctx, store, o.servers)
		}
		if err == nil {
			_, err = fmt.Fprint(r.out, activity.VisibleLines(report, 1000))
		}
		return err
	})
}

// roster maps ids to members.
type roster = map[string]manifest.Member

// forgetServers removes servers from the roster, all or none, and returns a report for the user.
func forgetServers(ctx context.Context, s manifest.Store, names []string) (report string, err error) {
	var lost roster // resolved only once, because a retry may see the roster that an earlier attempt has written
	_, err = s.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (_ manifest.Manifest, err error) {
		if lost == nil {
			if lost, err = resolve(m, registered, names); err != nil {
				return m, err
			}
		}
		for id := range lost {
			if registered.Has(id) {
				return m, errRunning(id)
			}
			m = m.Forget(id)
		}
		return m, nil
	})
	if err != nil {
		return "", err
	}
	loss := "Updates that a forgotten server has answered while no other machine could store a copy"
	if t, ok := service.Lookup(s.Type); ok && t.Divided {
		loss = "Updates and records that only a forgotten server has"
	}
	return forgotten(lost) + loss + " are lost, unless it returns with its state directory.\n" +
		"If the remaining servers lack updates that were shared, they continue to wait: see jubatus cluster check.\n", nil
}

// forgetDestroyed removes the servers on the computers of destroyed members from all rosters. The remaining servers would
// otherwise refuse updates, because they wait for these to store the second copies.
func (r *run) forgetDestroyed(destroyed []ensemble.Slot) error {
	survey := r.look()
	if survey.Ensemble == nil {
		_, err := fmt.Fprintln(r.out, "Then run jubatus cluster check, which says how to forget the servers of the destroyed computers.")
		return err
	}
	remaining, err := ensemble.ParseSlots(strings.Join(survey.Ensemble.Wanted, ","))
	if err != nil {
		return err
	}

	return r.withCoordinator(func(c coord.Coordinator) error {
		clusters, err := wanted.Configured(r.ctx, c)
		if err != nil {
			return err
		}
		for _, cluster := range clusters {
			lost := roster{}
			store := manifest.Store{Coordinator: c, Type: cluster.Type, Name: cluster.Name}
			_, err := store.Update(r.ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
				for _, id := range destroyedMembers(m, registered, destroyed, remaining) {
					lost[id], m = m.Roster[id], m.Forget(id)
				}
				return m, nil
			})
			if err == nil {
				_, err = fmt.Fprint(r.out, activity.VisibleLines(forgotten(lost), 1000))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// destroyedMembers returns the members on computers that have only destroyed slots. A recovery ends all sessions, so the lack of
// one proves nothing. A ring with one copy needs no holders, and keeps its members, whose keys would otherwise seem empty.
func destroyedMembers(m manifest.Manifest, registered manifest.Servers, destroyed, remaining []ensemble.Slot) []string {
	if m.Ring.Copies == 1 {
		return nil
	}
	return slices.DeleteFunc(m.Away(registered), func(id string) bool {
		onItsHost := func(s ensemble.Slot) bool { return s.Host == m.Identity(id).Host }
		return !slices.ContainsFunc(destroyed, onItsHost) || slices.ContainsFunc(remaining, onItsHost)
	})
}

// resolve returns the members that a user has named by id or by address.
func resolve(m manifest.Manifest, registered manifest.Servers, names []string) (roster, error) {
	if m.Legacy {
		return nil, errors.New("this cluster has no roster: it has never had a server, or uses a push mixer")
	}
	named := make(roster)
	for _, name := range names {
		addr := name
		if id, err := coord.ParseIdentity(name); err == nil { // as jubactl prints it
			addr = id.Addr()
		}
		var away []string
		for _, id := range slices.Sorted(maps.Keys(m.Roster)) {
			if !registered.Has(id) && (id == name || m.Roster[id].Address == addr) {
				away = append(away, id)
			}
		}
		switch {
		case len(away) == 1:
			named[away[0]] = m.Roster[away[0]]
		case len(away) > 1:
			return nil, fmt.Errorf("several servers that are away had the address %s; name them by id: %s", addr, strings.Join(away, ", "))
		case slices.ContainsFunc(registered, func(s manifest.Server) bool { return s.Identity.Addr() == addr || s.ID != "" && s.ID == name }):
			return nil, errRunning(name)
		default:
			return nil, fmt.Errorf("the roster has no server %q; jubatus cluster check lists those that are away", name)
		}
	}
	return named, nil
}

func errRunning(server string) error {
	return fmt.Errorf("the server %s is registered: stop it with SIGTERM instead, or, if it has crashed, wait until its session has expired", server)
}

// acceptLoss forgets all members that are away, resets the low-water mark, and returns a report for the user.
func acceptLoss(ctx context.Context, s manifest.Store, now time.Time) (report string, err error) {
	var lost roster
	var attempt uint64 // the value of LossAccepted in the last attempt, whose write may have succeeded
	_, err = s.Update(ctx, func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if attempt != 0 && m.LossAccepted == attempt {
			return m, nil
		}
		actives, err := coord.FetchNodes(ctx, s.Coordinator, coord.ActivesPath(s.Type, s.Name))
		if err != nil {
			return m, err
		}
		if len(actives) > 0 {
			return m, fmt.Errorf("%s is active, so the cluster has its model and there is no loss to accept. "+
				"To forget servers that are away, name them instead of --accept_loss", actives[0].Addr())
		}
		next := m.AcceptLoss(registered, now)
		attempt, lost = next.LossAccepted, maps.Clone(m.Roster)
		maps.DeleteFunc(lost, func(id string, _ manifest.Member) bool { return next.Has(id) })
		return next, nil
	})
	if err != nil {
		return "", err
	}
	return forgotten(lost) + "The cluster continues with the newest model of the servers that are running or start next, which can be empty.\n" +
		"Updates that this model lacks are lost.\n", nil
}

// forgotten returns one line for each server.
func forgotten(lost roster) (lines string) {
	for _, id := range slices.Sorted(maps.Keys(lost)) {
		lines += fmt.Sprintf("forgot the server %s, last at %s\n", id, lost[id].Address)
	}
	return lines
}
