package model

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/routes"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// cannotChallenge returns why a model could not learn correctly from copies of another one's updates, or nil.
func cannotChallenge(typ, text string) error {
	table, _ := service.Lookup(typ)
	v, _ := config.Parse([]byte(text)) // the caller has validated the text
	switch method, _ := v.Member("method"); {
	case typ == "bandit":
		return errors.New("a bandit cannot have a challenger: rewards are only known for the arms that the current model has chosen, " +
			"so a challenger would neither learn from its own choices nor be measured by them")
	case hasDefaultLabel(v):
		return errDefaultLabel
	case table.IDs && (method == nil || method.Str != "tails"):
		return fmt.Errorf("this %s model cannot be a challenger: it would number its data differently, so that the ids which clients have "+
			"would mean other data", typ)
	}
	return nil
}

var errDefaultLabel = errors.New(`a trial cannot compare models with "default_label": the gateway sees only the labels that clients send, ` +
	"so the verdict would favor the model that predicts these too often")

func hasDefaultLabel(v *config.Value) bool {
	_, has := v.Member("default_label")
	return has
}

// cannotBeChallenged returns why a cluster with its stored configuration cannot have a challenger, or nil.
func (r *run) cannotBeChallenged(m recorded) error {
	next, err := wanted.ConfigText(r.ctx, r.c, m.NextConfig)
	if err != nil {
		return err
	}

	stored, err := coord.ReadConfig(r.ctx, r.c, m.Type, m.cluster)
	if v, _ := config.Parse([]byte(cmp.Or(next, string(stored)))); hasDefaultLabel(v) { // the text was validated
		return errDefaultLabel
	}
	return err
}

// refuseServer returns an error if a name is the address of a server, which cannot have a challenger.
func refuseServer(name string) error {
	if !connect.IsAddress(name) {
		return nil
	}
	return errors.New("a challenger needs the gateway of \"jubatus up\", which also runs on one machine. " +
		"To move a server's model there: jubatus model export " + shell.Quote(name) + " FILE, and jubatus model create NAME --from FILE")
}

type tryOptions struct {
	commonOptions
	source sourceOptions
	stop   bool
}

func (o *tryOptions) flags() []cli.Flag {
	return []cli.Flag{
		o.waitFlag(), o.yesFlag(), o.source.fromFlag(),
		&cli.StringFlag{Name: "config", Usage: "`FILE` with the challenger's configuration", Destination: &o.source.config},
		&cli.BoolFlag{Name: "stop", Usage: "delete the challenger", Destination: &o.stop},
	}
}

func (o *tryOptions) parse(args []string) error {
	if o.stop && o.source.given() {
		return errors.New("--stop cannot be combined with --config or --from")
	}
	return cmp.Or(refuseServer(args[0]), o.source.parse(args))
}

func (r *run) try(o *tryOptions) error {
	name := r.args[0]
	m, err := r.findCurrent(r.args[0])
	switch {
	case err != nil:
		return err
	case o.stop:
		return r.stopTrial()
	case m.Type == "bandit":
		return cannotChallenge(m.Type, "{}")
	case !o.source.given():
		return errors.New("one of --config FILE, --from MODEL_FILE and --stop is needed; jubatus config " + m.Type + " prints the recommended configuration")
	}
	next, first, err := r.newModel(m.Type, o.source)
	if err == nil {
		err = cannotChallenge(m.Type, next.NextConfig)
	}
	if err == nil {
		err = r.cannotBeChallenged(m)
	}
	if err == nil {
		err = r.network.CheckConfig(r.ctx, r.c, m.Model, next.NextConfig)
	}
	if err != nil {
		return err
	}

	next.Challenger = true
	next.Servers, next.Automatic = m.Servers, m.Automatic
	next.Family = m.FamilyID()
	if len(o.source.from) == 0 {
		next.Trial = wanted.Trial{Empty: true, EarlierRows: r.warnOfRows(m.Type, m.cluster)}
	}
	challenger := recorded{Model: next, name: name, cluster: wanted.Rival(m.cluster)}
	err = r.add(challenger, first, func(record wanted.Record) error {
		switch now, other := record.Models[m.cluster], record.Models[challenger.cluster]; {
		case other.ID != "" && !other.Deleted:
			return fmt.Errorf("%s has a challenger already: end it with jubatus model try %[1]s --stop", name)
		case now.ID != m.ID || now.Deleted:
			return diagnosis.ErrDeleted
		}
		return nil
	})
	if err == nil {
		err = r.await(challenger, func(diagnosis.Observation) error { return nil })
	}
	if err != nil {
		return err
	}
	if err := r.awaitProxies(); err != nil {
		return err
	}
	r.printf("The challenger of %s learns from its updates, with %s. Next:\n   jubatus model compare %[1]s\n", name, backup.Count(next.Servers))
	return nil
}

// warnOfRows returns the number of rows in a cluster, and warns that an empty challenger lacks them.
func (r *run) warnOfRows(typ, cluster string) int {
	if !hasMethod(typ, "get_all_rows") {
		return 0
	}
	rows, _ := r.serversOf(typ, cluster).names("get_all_rows", readList) // errors only cost the warning; promote compares the rows again
	if len(rows) > 0 {
		r.warn(fmt.Sprintf("the challenger begins without the %d rows of %s: send them again before you promote it", len(rows), r.args[0]))
	}
	return len(rows)
}

// trial is a current model and its challenger. It compares them, and promotes the challenger.
type trial struct {
	*run
	wanted.Pair
	current, challenger wanted.Model
}

// findTrial returns the two models of the name in the first argument.
func (r *run) findTrial() (t trial, err error) {
	if _, err := r.findCurrent(r.args[0]); err != nil {
		return t, err
	}
	record, err := wanted.Read(r.ctx, r.c)
	t.run = r
	t.Pair, _ = record.Pair(r.args[0])
	t.current, t.challenger = record.Models[t.Current], record.Models[t.Challenger]
	if err == nil && (t.Challenger == "" || t.challenger.Deleted) {
		err = noChallenger(r.args[0])
	}
	return t, err
}

func noChallenger(name string) error {
	return fmt.Errorf("%s has no challenger; jubatus model try %[1]s --config FILE starts one", name)
}

// proxies returns what the gateways and proxies of a type say about a name, by their addresses. It leaves out those
// that do not answer.
func (r *run) proxies(ctx context.Context, typ, name string) (map[string]routes.Status, error) {
	gateways, err := coord.FetchNodes(ctx, r.c, coord.ProxiesPath(activity.Gateway))
	others, failed := coord.FetchNodes(ctx, r.c, coord.ProxiesPath(typ))
	ctx, cancel := context.WithTimeout(ctx, statusLimit)
	defer cancel()
	all := map[string]routes.Status{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, id := range append(gateways, others...) {
		calls.Go(func() {
			if status, err := r.network.ProxyStatus(ctx, id.Addr()); err == nil {
				s := routes.Status{Pair: wanted.Pair{Current: name}} // the default for a proxy that knows of no trial
				_ = json.Unmarshal([]byte(status[routes.StatusKey(name)]), &s)
				mu.Lock()
				defer mu.Unlock()
				all[id.Addr()] = s
			}
		})
	}
	calls.Wait()
	return all, cmp.Or(err, failed)
}

// awaitProxies waits until all proxies route the calls for the name in the first argument as the record says.
func (r *run) awaitProxies() error {
	ctx, cancel := r.waiting()
	defer cancel()
	name := wanted.Base(r.args[0])
	return r.waiter().Until(ctx, "not all gateways know the change yet", func(bool) (string, error) {
		record, err := wanted.Read(ctx, r.c)
		if err != nil {
			return err.Error(), nil
		}
		pair, ok := record.Pair(name)
		if !ok {
			return "", diagnosis.ErrDeleted
		}
		if m := record.Models[pair.Challenger]; m.Challenger && !m.Deleted && !m.Receives {
			return "the challenger is starting", nil
		}
		all, err := r.proxies(ctx, pair.Type, name)
		if err != nil {
			return err.Error(), nil
		}
		for addr, s := range all {
			if s.Current != pair.Current || s.Trial != pair.Trial {
				return "waiting for " + addr, nil
			}
		}
		return "", nil
	})
}
