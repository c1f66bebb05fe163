package model

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/command"
	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/option"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/stream"
)

// This file has the commands for versions. They work alike for a wanted model and for a standalone server.

// versioned is a model with versions.
type versioned interface {
	// entries returns the versions in ascending order, and the policy.
	entries() ([]versions.Entry, versions.Policy)
	// howToKeep says how to turn versions on.
	howToKeep() string
	// download writes the backup or model file of a version to a path.
	download(v versions.Version, path string) error
	// rollBack asks for confirmation, and replaces the model. It returns the version that has the replaced one.
	rollBack(to versions.Entry) (replaced versions.Version, err error)
}

// open returns the model that the first argument names.
func (r *run) open() (versioned, error) {
	if r.server != nil {
		return r.openStandalone()
	}
	return r.openWanted()
}

func keepFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "keep_every", Usage: "`TIME` between versions of a model that changes, such as 10m; new models: 1h"},
		&cli.StringFlag{Name: "keep_for", Usage: "`TIME` for which versions are kept, such as 30d, or 0 for none; new models: 7d"},
	}
}

// policy returns another one as the options of keepFlags change it.
func (r *run) policy(before versions.Policy) (versions.Policy, error) {
	return before.With(r.cli.String("keep_every"), r.cli.String("keep_for"))
}

// changesPolicy reports whether an option of keepFlags is given.
func (r *run) changesPolicy() bool { return r.cli.IsSet("keep_every") || r.cli.IsSet("keep_for") }

func (r *run) history() error {
	m, err := r.open()
	if err != nil {
		return err
	}
	all, policy := m.entries()
	switch {
	case command.WantsJSON(r.cli):
		return json.NewEncoder(r.cli.App.Writer).Encode(versions.Public(all))
	case !policy.Keeps():
		r.printf("%s keeps no versions. %s\n", r.args[0], m.howToKeep())
		return nil
	case len(all) == 0:
		r.printf("%s has no version yet. While it changes, it keeps %s.\n", r.args[0], policy)
		return nil
	}
	rows := [][]string{{"VERSION", "TIME", "EXAMPLES", "SIZE", "QUALITY", "KEPT BEFORE"}}
	for _, e := range all {
		cause := cmp.Or(activity.Visible(e.Cause, 20), "-")
		rows = append(rows, []string{fmt.Sprint(e.Number), timeOf(e.Version), fmt.Sprint(e.Examples), display.Size(e.Size), quality(e.Quality), cause})
	}
	return display.Table(r.cli.App.Writer, rows)
}

// timeOf returns the local time of a version. It is rounded up, so that it selects the version as a TIME.
func timeOf(v versions.Version) string {
	return v.Time.Add(time.Second - 1).Local().Format(time.DateTime)
}

// quality returns the main one of some figures.
func quality(figures map[string]float64) string {
	for _, name := range []string{"accuracy", "mae", "mean_reward"} {
		if x, ok := figures[name]; ok {
			return fmt.Sprintf("%s %.3g", name, x)
		}
	}
	return "-"
}

// choose returns the version that the value of an option selects: its number, "last", a time, or how long ago.
func choose(all []versions.Entry, flag, text string, now time.Time) (versions.Entry, error) {
	if number, err := strconv.ParseUint(text, 10, 64); err == nil {
		e, ok := versions.Find(all, number)
		if !ok {
			return e, versions.Missing(number)
		}
		return e, nil
	}
	if text == "last" && len(all) > 0 {
		return all[len(all)-1], nil
	}
	t, ok := option.ParseTime(text, now)
	if ago, err := versions.ParseDuration(text); err == nil {
		t, ok = now.Add(-ago), true
	}
	e, found := versions.At(all, t)
	switch {
	case len(all) == 0:
		return e, errors.New("there is no version yet")
	case !ok:
		return e, fmt.Errorf(`--%s is the number of a version, last, a time such as "%s" or %s, or how long ago, such as 2h`,
			flag, now.Format(time.DateTime), now.Format("15:04"))
	case t.After(now.Add(time.Minute)):
		return e, fmt.Errorf("%s is in the future; a time without a date means today", t.Format(time.DateTime))
	case !found:
		return e, fmt.Errorf("there is no version from %s or earlier: the first is %d, of %s", t.Local().Format(time.DateTime), all[0].Number, timeOf(all[0].Version))
	}
	return e, nil
}

// chosen returns the model, and its version that an option selects.
func (r *run) chosen(flag string) (versioned, versions.Entry, error) {
	m, err := r.open()
	if err != nil {
		return nil, versions.Entry{}, err
	}
	all, policy := m.entries()
	if !policy.Keeps() {
		return nil, versions.Entry{}, fmt.Errorf("%s keeps no versions. %s", r.args[0], m.howToKeep())
	}
	e, err := choose(all, flag, r.cli.String(flag), time.Now())
	return m, e, err
}

func describe(v versions.Version) string {
	return fmt.Sprintf("version %d of %s, with %d examples", v.Number, timeOf(v), v.Examples)
}

// confirmRollback asks whether to go back to a version. consequence is a further line, or empty.
func (r *run) confirmRollback(to versions.Version, consequence string) error {
	return r.confirm(fmt.Sprintf("%s goes back to %s. The present model is kept as a version.\n%sGo back?", r.args[0], describe(to), consequence))
}

func (r *run) validateRollback() error {
	if r.cli.String("to") == "" {
		return errors.New("--to VERSION or --to TIME is needed; jubatus model history lists the versions")
	}
	return nil
}

func (r *run) rollback() error {
	m, to, err := r.chosen("to")
	if err != nil {
		return err
	}
	replaced, err := m.rollBack(to)
	if err != nil {
		return err
	}
	r.printf("%s is back at %s\n", r.args[0], describe(to.Version))
	if replaced.Number != 0 {
		r.printf("To undo that: jubatus model rollback %s --to %d\n", r.args[0], replaced.Number)
	}
	return nil
}

// export writes the present model, or a version, to a file.
func (r *run) export() error {
	name, write, err := r.exporter()
	if err != nil {
		return err
	}
	file := append(r.args, name+".jubatus")[1]
	if _, err := os.Stat(file); err == nil && len(r.args) == 1 {
		return fmt.Errorf("%s exists: to replace it, name it as FILE", file)
	}
	var report strings.Builder
	if err := stream.Write(r.ctx, file, func(path string) error { return write(path, &report) }); err != nil {
		return err
	}
	out := r.cli.App.Writer
	if stream.Is(file) {
		out = r.cli.App.ErrWriter
	}
	fmt.Fprintf(out, "%ssaved %s, for jubatus serve, predict and model create --from\n", report.String(), stream.Name(file))
	return nil
}

// exporter returns the function that writes the model of export to a path, and the default name of the file.
func (r *run) exporter() (name string, write func(path string, report *strings.Builder) error, err error) {
	if r.cli.IsSet("at") {
		m, e, err := r.chosen("at")
		return r.versionExporter(m, e.Version, err)
	}
	if r.server != nil {
		return r.versionExporter(r.presentStandalone())
	}
	c, err := backup.ParseCluster(r.args[0]) // which also names the clusters of jubactl
	if err != nil {
		c.Name = r.args[0]
		if m, failed := r.find(); failed == nil {
			c.Type = m.Type
		} else if c.Type, err = r.configuredAs(c.Name); c.Type == "" {
			return "", nil, cmp.Or(err, failed)
		}
	}
	return c.Name, func(path string, report *strings.Builder) error {
		return r.withServers(func(s *backup.Servers) error { return s.Export(r.ctx, c, path, report) })
	}, nil
}

// versionExporter is exporter for a version, unless there is an error.
func (r *run) versionExporter(m versioned, v versions.Version, err error) (string, func(string, *strings.Builder) error, error) {
	name := r.args[0]
	if r.server != nil {
		name = "version"
	}
	return fmt.Sprint(name, "-", v.Number), func(path string, report *strings.Builder) error {
		parts := fmt.Sprintf("%s.%d.tar", path, os.Getpid())
		defer os.Remove(parts) //nolint:errcheck // it may not exist
		if err := m.download(v, parts); err != nil {
			return err
		}
		a, err := backup.Open(parts)
		if err != nil {
			return err
		}
		defer a.Close()
		if len(a.Clusters()) != 1 {
			return fmt.Errorf("version %d has no model", v.Number)
		}
		fmt.Fprintf(report, "%s: %s\n", r.args[0], describe(v))
		return a.Extract(a.Clusters()[0], path)
	}, err
}
