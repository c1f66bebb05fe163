package up

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/visor/enroll"
)

func (t *tool) revoke() error {
	name := t.args[0]
	return t.with(func(ctx context.Context, c coord.Coordinator) error {
		if !t.cli.Bool("force") {
			if err := t.checkRevoke(ctx, c, name); err != nil {
				return err
			}
		}
		if err := enroll.Revoke(ctx, c, name); err != nil {
			return err
		}
		_, err := fmt.Fprintf(t.cli.App.Writer, "%s cannot connect to the cluster any more\n", name)
		return err
	})
}

// checkRevoke returns an error if the cluster needs the running processes of the named machine.
func (t *tool) checkRevoke(ctx context.Context, c coord.Coordinator, name string) error {
	if present, err := issued.HasMachine(ctx, c, name); !present {
		return err
	}
	losses, err := t.onlyCopies(ctx, c, name)
	if err != nil {
		return err
	}
	s := t.cluster.Look(ctx)
	if s.Ensemble == nil {
		return errors.New("no majority of the members answers; see jubatus cluster check")
	}
	voters, running := 0, []string{}
	for _, m := range s.Ensemble.Members {
		if a := s.Answers[m.Address]; !m.Learner {
			voters++
			if a != nil && a.Member != nil && a.Member.ID == m.ID {
				running = append(running, m.Address)
			}
		}
	}
	if own := t.hosted(ctx, name, running); own > 0 && 2*(len(running)-own) <= voters {
		losses = append(losses, "the majority of its coordination service")
	}
	if len(losses) == 0 {
		return nil
	}
	return fmt.Errorf(`nothing was changed: without %s, the cluster would lose %s.
To move everything to other machines first: jubatus machine remove %[3]s
If the machine will never return: jubatus machine remove --gone %[3]s
To exclude it at once and accept the loss, as when it was stolen: jubatus cert remove --force %[3]s`, name, strings.Join(losses, ", and "), shell.Quote(name))
}

// hosted counts the addresses at which a process of the named machine answers.
func (t *tool) hosted(ctx context.Context, name string, addrs []string) int {
	return len(slices.DeleteFunc(identify(ctx, t.cluster.TLS, addrs...), func(p peer) bool { return p.name != name }))
}

// onlyCopies describes the data that, among the running servers, only those of the named machine have.
func (t *tool) onlyCopies(ctx context.Context, c coord.Coordinator, name string) (losses []string, err error) {
	configs, err := coord.ListConfigs(ctx, c)
	if err != nil {
		return nil, err
	}
	for _, config := range configs {
		record, err := manifest.Store{Coordinator: c, Type: config.Type, Name: config.Name}.Read(ctx)
		if err != nil {
			return nil, err
		}
		actives, err := coord.FetchNodes(ctx, c, coord.ActivesPath(config.Type, config.Name))
		if err != nil {
			return nil, err
		}
		var addrs []string
		for _, id := range actives {
			addrs = append(addrs, id.Addr())
		}
		elsewhere := func(id string) bool {
			return record.Ring.Machines[id] != name && slices.Contains(addrs, record.Roster[id].Address)
		}
		recorded := slices.Contains(slices.Collect(maps.Values(record.Ring.Machines)), name)
		if recorded && record.Covered(elsewhere) {
			continue
		}

		s, ok := service.Lookup(config.Type)
		if ok && losesData(record.Manifest, s.Divided && s.Ring, len(addrs), t.hosted(ctx, name, addrs)) {
			losses = append(losses, "data of "+config.Name)
		}
	}
	return losses, nil
}

// losesData reports whether a subset of a model's active servers may have the only copy of any data. active and some are the
// numbers of all active servers and of those in the subset. keyed is set if each key has only as many copies as the ring says.
func losesData(m manifest.Manifest, keyed bool, active, some int) bool {
	away := max(len(m.Roster)-active, 0)
	return some > 0 && (some == active || keyed && some+away >= m.Ring.Copies)
}
