package model

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/cmd/internal/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/routes"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/service"
)

// This file starts, promotes and stops challengers.

// cannotChallenge returns why a model could not learn correctly from copies of another one's updates, or nil.
func cannotChallenge(typ, text string) error {
	table, _ := service.Lookup(typ)
	v, _ := config.Parse([]byte(text)) // it has been checked
	switch method, _ := v.Member("method"); {
	case typ == "bandit":
		return errors.New("a bandit cannot have a challenger: rewards are only known for the arms that the current model has chosen, " +
			"so a challenger would neither learn from its own choices nor be measured by them")
	case table.IDs && (method == nil || method.Str != "tails"):
		return fmt.Errorf("this %s model cannot be a challenger: it would number its data differently, so that the ids which clients have "+
			"would mean other data", typ)
	}
	return nil
}

// refuseServer returns an error if the first argument is the address of a server, which cannot have a challenger.
func (r *run) refuseServer() error {
	if !connect.IsAddress(r.args[0]) {
		return nil
	}
	return errors.New("a challenger needs the gateway of \"jubatus up\", which also runs on one machine. " +
		"To move a server's model there: jubatus model export " + r.args[0] + " FILE, and jubatus model create NAME --from FILE")
}

func (r *run) validateTry() error {
	if r.cli.Bool("stop") && r.cli.String("config")+r.cli.String("from") != "" {
		return errors.New("--stop cannot be combined with --config or --from")
	}
	return cmp.Or(r.refuseServer(), r.validateSource())
}

func (r *run) try() error {
	name := r.args[0]
	m, err := r.findCurrent()
	file, from := r.cli.String("config"), r.cli.String("from")
	switch {
	case err != nil:
		return err
	case r.cli.Bool("stop"):
		r.args[0] += wanted.ChallengerSuffix
		return r.deleteModels(false)
	case m.Type == "bandit":
		return cannotChallenge(m.Type, "{}")
	case file+from == "":
		return errors.New("one of --config FILE, --from MODEL_FILE and --stop is needed; jubatus config " + m.Type + " prints the recommended configuration")
	}
	next, content, err := r.newModel(m.Type)
	if err == nil {
		err = cannotChallenge(m.Type, next.NextConfig)
	}
	if err == nil {
		err = r.checkConfig(m, next.NextConfig)
	}
	if err != nil {
		return err
	}
	current := r.cluster
	next.Challenger, next.Servers, r.cluster = true, m.Servers, wanted.Rival(current)
	err = r.add(&next, content, func(record wanted.Record, machines []wanted.Machine) error {
		switch now, other := record.Models[current], record.Models[r.cluster]; {
		case other.ID != "" && !other.Deleted:
			return fmt.Errorf("%s has a challenger already: end it with jubatus model try %[1]s --stop", name)
		case now.ID != m.ID || now.Deleted:
			return diagnosis.ErrDeleted
		}
		return wanted.CheckReleases(machines)
	})
	if err == nil {
		err = r.await(next, func(diagnosis.Observation) error { return nil })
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

// trial is a name with a challenger.
type trial struct {
	wanted.Pair
	current, challenger wanted.Model
}

// findTrial returns the two models of the name in the first argument.
func (r *run) findTrial() (t trial, err error) {
	if _, err := r.findCurrent(); err != nil {
		return t, err
	}
	record, err := wanted.Read(r.ctx, r.c)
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

func (r *run) promote() error {
	name := r.args[0]
	t, err := r.findTrial()
	if err == nil {
		err = r.checkChallenger(t)
	}
	if err != nil {
		return err
	}
	var verdict string
	if c, err := r.comparison(t); err == nil {
		verdict = c.summary()
	} else if copies, _ := r.copies(t.Pair); copies.Missed > 0 {
		verdict = missedText(copies.Missed)
	}
	if err := r.confirm(verdict + "Let the challenger answer the calls for " + name + "?"); err != nil {
		return err
	}
	if err := r.keepBefore(versions.Promote); err != nil { // the earlier model stays, so nothing is lost
		fmt.Fprintln(r.cli.App.ErrWriter, "warning: "+activity.Visible(err.Error(), 1000))
	}
	if err := r.checkChallenger(t); err != nil { // the user may have taken long to answer
		return err
	}
	sent := false
	err = wanted.Change(r.ctx, r.c, func(record *wanted.Record) error {
		current, challenger := record.Models[t.Current], record.Models[t.Challenger]
		switch {
		case current.ID != t.current.ID || challenger.ID != t.challenger.ID || current.Deleted || challenger.Deleted:
			return errOvertaken
		case !challenger.Challenger && sent:
			return nil
		case !challenger.Challenger || !challenger.Receives || settled(name, challenger) != nil || current.Source != nil:
			return errOvertaken
		}
		sent = true
		record.Promote(t.Challenger)
		return nil
	})
	if err == nil {
		err = r.awaitProxies()
	}
	if err == nil {
		r.printf("The challenger answers for %s now, and the earlier model continues as the challenger.\n"+
			"To go back: jubatus model promote %[1]s\nTo end the earlier model: jubatus model try %[1]s --stop\n", name)
	}
	return err
}

// checkChallenger returns an error unless a challenger can answer calls.
func (r *run) checkChallenger(t trial) error {
	all, err := diagnosis.Observe(r.ctx, r.c, r.network, t.Name)
	for _, o := range all {
		if state := o.State(); o.Model.ID == t.challenger.ID && (state != diagnosis.Ready || !o.Model.Receives) {
			if state == diagnosis.Ready {
				state = "it is starting"
			}
			return fmt.Errorf("nothing was changed, because the challenger of %s is not ready: %s", t.Name, activity.Visible(state, 1000))
		}
	}
	return err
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
				s := routes.Status{Pair: wanted.Pair{Current: name}} // if it has no pair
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

// copies returns the sums of what proxies have counted for a challenger.
func (r *run) copies(pair wanted.Pair) (sum routes.Copies, err error) {
	all, err := r.proxies(r.ctx, pair.Type, pair.Name)
	for _, s := range all {
		if s.Pair == pair {
			sum = routes.Copies{Copied: sum.Copied + s.Copied, Missed: sum.Missed + s.Missed, Pending: sum.Pending + s.Pending}
		}
	}
	return sum, err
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
				return "waiting for " + addr + "; a proxy of an earlier release must be restarted", nil
			}
		}
		return "", nil
	})
}
