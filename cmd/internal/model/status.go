package model

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wanted"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/visor/control"
)

// status is the state of a model.
type status struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	Wanted  int      `json:"wanted"`  // servers; 0 for a cluster that was not created with this command
	Servers []string `json:"servers"` // the addresses of the active ones
	State   string   `json:"state"`   // ready, or what it waits for
}

const ready = "ready"

// state returns the state of a wanted model with some servers.
func state(m wanted.Model, machines []wanted.Machine, registered, active int) string {
	placed, absent := 0, []string(nil)
	for _, name := range slices.Sorted(maps.Keys(m.Machines)) {
		if slices.ContainsFunc(machines, func(c wanted.Machine) bool { return c.Name == name }) {
			placed += m.Machines[name]
		} else {
			absent = append(absent, name)
		}
	}
	switch {
	case m.Deleted:
		return "being deleted"
	case m.NextConfig != "":
		return "getting its configuration"
	case placed == m.Servers && registered == placed && active == placed:
		return ready
	case placed != m.Servers && len(absent) > 0:
		return "waiting for the machine " + strings.Join(absent, ", ")
	case active < m.Servers:
		return "starting servers"
	}
	return "retiring servers"
}

// status returns the state of a cluster. m is zero if that is no wanted model.
func (r *run) status(typ, name string, m wanted.Model, machines []wanted.Machine) (status, error) {
	s := status{Name: name, Type: typ, Wanted: m.Servers, Servers: []string{}, State: "not created with jubatus model"}
	registered, err := coord.FetchNodes(r.ctx, r.c, coord.NodesPath(typ, name))
	if err != nil {
		return s, err
	}
	actives, err := coord.FetchNodes(r.ctx, r.c, coord.ActivesPath(typ, name))
	for _, id := range actives {
		s.Servers = append(s.Servers, id.Addr())
	}
	if m.ID != "" {
		s.State = state(m, machines, len(registered), len(actives))
	}
	return s, err
}

func (r *run) list() error {
	format := r.cli.String("format")
	if format != "text" && format != "json" {
		return fmt.Errorf("--format is text or json, not %q", format)
	}
	all, err := r.statuses()
	if err != nil {
		return err
	}
	if format == "json" {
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
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", activity.Visible(s.Name, 200), activity.Visible(s.Type, 200), servers, s.State, strings.Join(s.Servers, " "))
	}
	return w.Flush()
}

// statuses returns the states of all wanted models, and of the other clusters with a configuration.
func (r *run) statuses() ([]status, error) {
	record, err := wanted.Read(r.ctx, r.c)
	if err != nil {
		return nil, err
	}
	machines, err := wanted.Machines(r.ctx, r.c)
	if err != nil {
		return nil, err
	}
	configs, err := coord.ListConfigs(r.ctx, r.c)
	all := []status{}
	add := func(typ, name string, m wanted.Model) {
		s, failed := r.status(typ, name, m, machines)
		all, err = append(all, s), cmp.Or(err, failed)
	}
	for name, m := range record.Models {
		add(m.Type, name, m)
	}
	for _, c := range configs {
		if !record.Has(c.Type, c.Name) {
			add(c.Type, c.Name, wanted.Model{})
		}
	}
	slices.SortFunc(all, func(a, b status) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Type, b.Type)) })
	return all, err
}

const (
	pollPeriod = 100 * time.Millisecond
	// reportPeriod is how often a command that waits says why, and looks for servers that do not start.
	reportPeriod = 5 * time.Second
)

// await waits until the model in the first argument is ready. It returns errDeleted when that is gone.
func (r *run) await(m wanted.Model) error {
	name, end, report := r.args[0], time.Now().Add(r.cli.Duration("wait")), time.Now().Add(reportPeriod)
	for told := ""; ; time.Sleep(pollPeriod) {
		s, err := r.look(name, m)
		switch {
		case r.ctx.Err() != nil:
			return errors.New("interrupted. The change continues; see jubatus model list")
		case errors.Is(err, errDeleted):
			return err
		case err != nil:
			s.State = err.Error()
		case s.State == ready:
			if err = r.answers(s); err == nil {
				return nil
			}
			s.State = err.Error()
		}
		if time.Now().After(end) {
			return fmt.Errorf("%s is not ready yet: %s. The change continues; see jubatus model list and jubatus cluster check", name, s.State)
		}
		if time.Now().After(report) {
			report = time.Now().Add(reportPeriod)
			if err := r.failure(m.Type, name); err != nil {
				return err
			}
			if text := fmt.Sprintf("%s: %d of %d active", s.State, len(s.Servers), s.Wanted); text != told {
				told = text
				fmt.Fprintln(r.cli.App.ErrWriter, text)
			}
		}
	}
}

// look returns the present state of a model.
func (r *run) look(name string, m wanted.Model) (status, error) {
	record, err := wanted.Read(r.ctx, r.c)
	if err != nil {
		return status{}, err
	}
	if record.Models[name].ID != m.ID {
		return status{}, errDeleted
	}
	machines, err := wanted.Machines(r.ctx, r.c)
	if err != nil {
		return status{}, err
	}
	return r.status(m.Type, name, record.Models[name], machines)
}

// answers returns an error if a gateway answers with one for a model. Those that cannot be reached do not count.
func (r *run) answers(s status) error {
	gateways, err := coord.FetchNodes(r.ctx, r.c, coord.ProxiesPath(activity.Gateway))
	for _, id := range gateways {
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		client := rpc.NewClient(id.Addr(), rpc.ClientOptions{TLS: r.location.TLS.Client})
		_, err := client.CallArgs(ctx, "get_status", s.Type+"/"+s.Name)
		client.Close()
		if cancel(); errors.As(err, new(*rpc.RemoteError)) {
			return fmt.Errorf("%s: %w", id.Addr(), err)
		}
	}
	return err
}

// failure returns an error if an agent has given up starting a server of a cluster.
func (r *run) failure(typ, name string) error {
	s, _ := (&control.Control{ // without the status, no failure is known
		Coordinator: r.c, Program: "juba" + typ, Type: typ, Name: name, Timeout: reportPeriod, Certs: r.location.TLS, Log: slog.New(slog.DiscardHandler),
	}).Status(r.ctx)
	if len(s.Failed) > 0 {
		f := s.Failed[0]
		return fmt.Errorf("the server %s does not start, and is tried again every minute: %s\n%s", f.Server, f.Error, f.Output)
	}
	return nil
}
