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

// gap is what a challenger lacks.
type gap struct {
	rows    []string // the ids of the missing rows
	allRows int      // the number of rows in the current model
	labels  []string

	examples, allExamples uint64 // learned by the challenger and by the current model; 0 unless both count examples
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
func (t trial) gap() (g gap, err error) {
	if hasMethod(t.Type, "get_all_rows") {
		g.rows, g.allRows, err = t.lacking("get_all_rows", readList)
	}
	if hasMethod(t.Type, "get_labels") {
		g.labels, _, err = t.lacking("get_labels", readKeys)
	}
	if !t.comparable() || err != nil {
		return g, err
	}
	own, ownErr := t.serversOf(t.Type, t.Challenger).examples()
	all, allErr := t.serversOf(t.Type, t.Current).examples()
	if own != nil && all != nil {
		g.examples, g.allExamples = *own, *all
	}
	return g, errors.Join(ownErr, allErr)
}

func hasMethod(typ, method string) bool {
	table, _ := service.Lookup(typ) // the type of a wanted model is valid
	_, has := table.Method(method)
	return has
}

// settleLimit is how long copies of updates may take to reach the challenger.
const settleLimit = 2 * time.Second

// lacking returns the names that a method lists for the current model but not for the challenger, and how many
// names the current model has. Names that are added or removed meanwhile do not count.
func (t trial) lacking(method string, read func(*mpack.Decoder) []string) (lacking []string, all int, err error) {
	missing, err := t.serversOf(t.Type, t.Current).names(method, read)
	if err != nil {
		return nil, 0, err
	}
	all = len(missing)
	for end := time.Now().Add(settleLimit); len(missing) > 0; {
		_, pending, _ := t.tallies() // after an error, pending is 0, which ends the loop
		found, err := t.serversOf(t.Type, t.Challenger).names(method, read)
		if err != nil {
			return nil, all, err
		}
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return found[name] })
		if pending == 0 || time.Now().After(end) || !wait.Sleep(t.ctx, settleLimit/10) {
			break
		}
	}
	if len(missing) > 0 {
		still, err := t.serversOf(t.Type, t.Current).names(method, read)
		maps.DeleteFunc(missing, func(name string, _ bool) bool { return err == nil && !still[name] })
	}
	return slices.Sorted(maps.Keys(missing)), all, nil
}

// listLimit is how long a server may take to list its rows.
const listLimit = time.Minute

// servers queries the active servers of one model directly, without a gateway.
type servers struct {
	*run
	typ, cluster string
}

func (r *run) serversOf(typ, cluster string) servers { return servers{r, typ, cluster} }

// names returns the union of the names that a method returns on each server.
func (s servers) names(method string, read func(*mpack.Decoder) []string) (map[string]bool, error) {
	addrs, err := s.actives()
	all := map[string]bool{}
	for _, addr := range addrs {
		c := s.network.Client(addr, listLimit)
		result, err := c.CallArgs(s.ctx, method, "") // no name is sent, because after a promotion it can mean the other model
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
func (s servers) actives() (addrs []string, err error) {
	nodes, err := coord.FetchNodes(s.ctx, s.c, coord.ActivesPath(s.typ, s.cluster))
	if err == nil && len(nodes) == 0 {
		err = errors.New("a model has no active server")
	}
	for _, id := range nodes {
		addrs = append(addrs, id.Addr())
	}
	return addrs, err
}

// examples returns how many examples the model has learned, at least up to its last MIX, or nil if it does not count them.
func (s servers) examples() (*uint64, error) {
	addrs, err := s.actives()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.ctx, statusLimit)
	defer cancel()
	c := s.network.Client(addrs[0], statusLimit)
	defer c.Close()
	if len(addrs) > 1 {
		_, _ = c.CallArgs(ctx, "do_mix") // without it, the latest examples of other servers are missing
	}
	report, err := versions.Call[versions.Report](s.ctx, c, versions.MethodReport, versions.Request{})
	return report.Examples, err
}
