package model

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// status is the state of a model.
type status struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	Wanted  int      `json:"wanted"`  // the wanted number of servers; 0 for a cluster that was not created with this command
	Servers []string `json:"servers"` // the addresses of the active servers
	State   string   `json:"state"`   // ready, or what it waits for
}

// listOptions are the options of "model list" and "machine list".
type listOptions struct {
	commonOptions
	format command.Format
}

func (o *listOptions) flags() []cli.Flag { return []cli.Flag{o.format.Flag()} }

func (r *run) list(o *listOptions) error {
	observed, err := diagnosis.Observe(r.ctx, r.c, r.network, "")
	if err != nil {
		return err
	}
	all := []status{}
	for _, m := range observed {
		s := status{Name: m.Name, Type: m.Cluster.Type, Wanted: m.Model.Servers, Servers: []string{}, State: m.State()}
		if m.Model.ID == "" {
			s.State = "not created with jubatus model"
		}
		for _, id := range m.Active() {
			s.Servers = append(s.Servers, id.Addr())
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b status) int { return strings.Compare(a.Name, b.Name) })
	if o.format.JSON() {
		return json.NewEncoder(r.cli.App.Writer).Encode(all)
	}
	if len(all) == 0 {
		r.printf("There are no models yet. Create one: jubatus model create NAME --type TYPE\n")
		return nil
	}
	rows := [][]string{{"NAME", "TYPE", "SERVERS", "STATE", "ADDRESSES"}}
	for _, s := range all {
		servers := fmt.Sprint(len(s.Servers))
		if s.Wanted > 0 {
			servers += fmt.Sprint("/", s.Wanted)
		}
		rows = append(rows, []string{s.Name, s.Type, servers, activity.Visible(s.State, 300), strings.Join(s.Servers, " ")})
	}
	return display.Table(r.cli.App.Writer, rows)
}
