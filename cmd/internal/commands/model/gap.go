package model

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file finds what the current model has and its challenger lacks.

// gap is what a challenger lacks.
type gap struct {
	rows    []string // their ids
	allRows int      // of the current model
	labels  []string

	examples, allExamples uint64 // of the challenger and of the current model; 0 unless both count them
}

// text returns a line for each kind of data.
func (g gap) text(t trial) (text string) {
	if g.examples < g.allExamples {
		text = fmt.Sprintf("The challenger has learned from %d examples, and the current model from %d.\n", g.examples, g.allExamples)
	}
	if len(g.labels) > 0 {
		text += fmt.Sprintf("The challenger lacks the labels %s.\n", display.Some(g.labels))
	}
	if len(g.rows) > 0 {
		text += fmt.Sprintf("The challenger lacks %d of %d rows: %s.\n", len(g.rows), g.allRows, display.Some(g.rows))
	}
	if n := t.challenger.Trial.EarlierRows; n > 0 && t.Type == "recommender" {
		text += fmt.Sprintf("Of the %d rows from before the trial, the challenger has only the values that were sent since.\n", n)
	}
	if text == "" && t.challenger.Trial.Empty && !t.challenger.Trial.Answered && g.allRows+int(g.allExamples) == 0 {
		text = "The challenger began empty, and lacks the updates from before the trial.\n"
	}
	return text
}

// gap compares the data of a trial's models. Its result is as complete as possible, even with an error.
func (r *run) gap(t trial) (g gap, err error) {
	if hasMethod(t.Type, "get_all_rows") {
		g.rows, g.allRows, err = r.lacking(t, "get_all_rows", readList)
	}
	if hasMethod(t.Type, "get_labels") {
		g.labels, _, err = r.lacking(t, "get_labels", readKeys)
	}
	if !t.comparable() || err != nil {
		return g, err
	}
	own, ownErr := r.examples(t.Type, t.Challenger)
	all, allErr := r.examples(t.Type, t.Current)
	if own != nil && all != nil {
		g.examples, g.allExamples = *own, *all
	}
	return g, errors.Join(ownErr, allErr)
}

func hasMethod(typ, method string) bool {
	table, _ := service.Lookup(typ) // of a wanted model
	_, has := table.Method(method)
	return has
}

// settleLimit is how long copies of updates may take to reach the challenger.
const settleLimit = 2 * time.Second

// lacking returns the names that a method lists for the current model but not for the challenger, and the number of all.
// Those that are added or removed meanwhile do not count.
func (r *run) lacking(t trial, method string, read func(*mpack.Decoder) []string) (lacking []string, all int, err error) {
	missing, err := r.names(t.Type, t.Current, method, read)
	if err != nil {
		return nil, 0, err
	}
	all = len(missing)
	for end := time.Now().Add(settleLimit); len(missing) > 0; {
		_, pending, _ := r.tallies(t.Pair) // without an answer, the next look is the last
		found, err := r.names(t.Type, t.Challenger, method, read)
		if err != nil {
			return nil, all, err
		}
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return found[name] })
		if pending == 0 || time.Now().After(end) || !wait.Sleep(r.ctx, settleLimit/10) {
			break
		}
	}
	if len(missing) > 0 {
		still, err := r.names(t.Type, t.Current, method, read)
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return err == nil && !still[name] })
	}
	return slices.Sorted(maps.Keys(missing)), all, nil
}

// listLimit is how long a server may take to list its rows.
const listLimit = time.Minute

// names returns the union of what a method lists on the active servers of a cluster.
func (r *run) names(typ, cluster, method string, read func(*mpack.Decoder) []string) (map[string]bool, error) {
	servers, err := r.actives(typ, cluster)
	all := map[string]bool{}
	for _, addr := range servers {
		c := r.network.Client(addr, listLimit)
		result, err := c.CallArgs(r.ctx, method, "") // after a promotion, the name of a cluster can mean the other one
		c.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", addr, err)
		}
		list := mpack.NewReader(result)
		for _, name := range read(mpack.Decode(&list)) {
			all[name] = true
		}
	}
	return all, err
}

func readList(d *mpack.Decoder) []string { return mpack.List(d, (*mpack.Decoder).String) }

func readKeys(d *mpack.Decoder) (keys []string) {
	for n := d.Map(); n > 0 && d.Err() == nil; n-- {
		keys = append(keys, d.String())
		d.Skip()
	}
	return keys
}

// actives returns the addresses of a cluster's active servers, of which there must be one.
func (r *run) actives(typ, cluster string) (addrs []string, err error) {
	servers, err := coord.FetchNodes(r.ctx, r.c, coord.ActivesPath(typ, cluster))
	if err == nil && len(servers) == 0 {
		err = errors.New("a model has no active server")
	}
	for _, id := range servers {
		addrs = append(addrs, id.Addr())
	}
	return addrs, err
}

// examples returns how many a cluster has learned up to its last MIX at least, or nil if its model does not count them.
func (r *run) examples(typ, cluster string) (*uint64, error) {
	servers, err := r.actives(typ, cluster)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.ctx, statusLimit)
	defer cancel()
	c := r.network.Client(servers[0], statusLimit)
	defer c.Close()
	if len(servers) > 1 {
		_, _ = c.CallArgs(ctx, "do_mix") // without it, the latest examples of other servers are missing
	}
	report, err := versions.Call[versions.Report](r.ctx, c, versions.MethodReport, versions.Request{})
	return report.Examples, err
}
