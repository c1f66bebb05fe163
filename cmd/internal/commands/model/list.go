package model

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/internal/activity"
)

// status is the state of a model.
type status struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	Wanted  int      `json:"wanted"`  // servers; 0 for a cluster that was not created with this command
	Servers []string `json:"servers"` // the addresses of the active ones
	State   string   `json:"state"`   // ready, or what it waits for
}

func formatFlag() cli.Flag {
	return &cli.StringFlag{Name: "format", Value: "text", Usage: "text or json"}
}

func (r *run) wantsJSON() (bool, error) {
	format := r.cli.String("format")
	if format != "text" && format != "json" {
		return false, fmt.Errorf("--format is text or json, not %q", format)
	}
	return format == "json", nil
}

func (r *run) list() error {
	asJSON, err := r.wantsJSON()
	if err != nil {
		return err
	}
	observed, err := diagnosis.Observe(r.ctx, r.c, r.network, "")
	if err != nil {
		return err
	}
	all := []status{}
	for _, o := range observed {
		s := status{Name: o.Name, Type: o.Cluster.Type, Wanted: o.Model.Servers, Servers: []string{}, State: o.State()}
		if o.Model.ID == "" {
			s.State = "not created with jubatus model"
		}
		for _, id := range o.Active() {
			s.Servers = append(s.Servers, id.Addr())
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b status) int { return strings.Compare(a.Name, b.Name) })
	if asJSON {
		return json.NewEncoder(r.cli.App.Writer).Encode(all)
	}
	if len(all) == 0 {
		r.printf("There are no models yet. Create one: jubatus model create NAME --type TYPE\n")
		return nil
	}
	w := tabwriter.NewWriter(r.cli.App.Writer, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "NAME\tTYPE\tSERVERS\tSTATE\tADDRESSES")
	for _, s := range all {
		servers := fmt.Sprint(len(s.Servers))
		if s.Wanted > 0 {
			servers += fmt.Sprint("/", s.Wanted)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", activity.Visible(s.Name, 200), activity.Visible(s.Type, 200), servers,
			activity.Visible(s.State, 300), strings.Join(s.Servers, " "))
	}
	return w.Flush()
}
