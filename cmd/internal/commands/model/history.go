package model

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/option"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/stream"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file has the commands for versions. They work alike for a wanted model and for a standalone server.

// versioned is a model with versions.
type versioned interface {
	listing() listing
	// howToKeep says how to turn versions on.
	howToKeep() string
	// download writes the backup or model file of a version to a path.
	download(v activity.Version, path string) error
	// rollBack asks for confirmation, and replaces the model. It returns lines on what has become of the replaced one.
	rollBack(*rollback) (report string, err error)
	// positions returns how far the model has learned its topics. limit applies to each server. After an error, the
	// positions may be incomplete.
	positions(limit time.Duration) (positions.Map, error)
	// modelType returns the model's type, or "" if only its server checks that.
	modelType() string
}

// target is the model to which a rollback goes.
type target struct {
	what    string           // Its description for the user.
	config  string           // The configuration with which it was learned.
	version activity.Version // Zero for a user's file.
	file    *backup.Merged   // Nil if the servers can load the version as it is stored.
}

// listing describes the versions of a model.
type listing struct {
	entries    []versions.Entry // in ascending order
	lineage    versions.Lineage
	policy     versions.Policy
	shortfalls []string // why the policy is not met
}

// open returns the model that the first argument names.
func (r *run) open() (versioned, error) {
	if r.server != nil {
		return r.openStandalone()
	}
	return r.openWanted()
}

type historyOptions struct {
	commonOptions
	format command.Format
}

func (o *historyOptions) flags() []cli.Flag { return []cli.Flag{o.format.Flag(), tokenFlag()} }

func (r *run) history(o *historyOptions) error {
	m, err := r.open()
	if err != nil {
		return err
	}
	l := m.listing()
	for _, text := range l.shortfalls {
		r.warn(fmt.Sprintf("%s should keep %s, but %s", r.args[0], l.policy, text))
	}
	all, policy := l.lineage.Public(l.entries), l.policy
	switch {
	case o.format.JSON():
		return json.NewEncoder(r.cli.App.Writer).Encode(all)
	case !policy.Keeps():
		r.printf("%s keeps no versions. %s\n", r.args[0], m.howToKeep())
		return nil
	case len(all) == 0 && len(l.shortfalls) > 0:
		r.printf("%s has no version.\n", r.args[0])
		return nil
	case len(all) == 0:
		r.printf("%s has no version yet. While it changes, it keeps %s.\n", r.args[0], policy)
		return nil
	}
	rows := [][]string{{"VERSION", "TIME", "EXAMPLES", "SIZE", "QUALITY", "KEPT BEFORE"}}
	for _, e := range all {
		cause := cmp.Or(activity.Visible(e.Cause, 20), "-")
		if e.Imported() {
			cause = "(from a file)"
		} else if e.After != "" {
			cause = "(after " + activity.Visible(e.After, 20) + ")"
		}
		rows = append(rows, []string{fmt.Sprint(e.Number), l.timeOf(e), fmt.Sprint(e.Examples), display.Size(e.Size), quality(e.Quality), cause})
	}
	return display.Table(r.cli.App.Writer, rows)
}

// timeOf formats a version's local time so that --to selects that version with it. It adds microseconds only if
// whole seconds would select another version.
func (l listing) timeOf(v activity.Version) string {
	if t, ok := option.ParseTime(v.When(), v.Time); ok {
		if e, _ := l.lineage.At(l.entries, t); e.Number == v.Number {
			return v.When()
		}
	}
	return v.Time.Add(time.Microsecond - 1).Local().Format(time.DateTime + ".000000")
}

// quality formats the main metric of a version, or "-" if there is none.
func quality(metrics map[string]float64) string {
	for _, name := range []string{"accuracy", "mae", "mean_reward", "ndcg"} {
		if x, ok := metrics[name]; ok {
			return fmt.Sprintf("%s %.3g", name, x)
		}
	}
	return "-"
}

// choose returns the version that the value of an option selects: its number, "last", a time, or how long ago.
func (l listing) choose(flag, text string, now time.Time) (versions.Entry, error) {
	if number, err := strconv.ParseUint(text, 10, 64); err == nil {
		e, ok := versions.Find(l.entries, number)
		if !ok {
			return e, versions.Missing(number)
		}
		return e, nil
	}
	if text == "last" || len(l.entries) == 0 {
		return l.lineage.Last(l.entries)
	}
	t, ok := parseMoment(text, now)
	switch {
	case !ok:
		return versions.Entry{}, fmt.Errorf(`--%s is the number of a version, last, a time such as "%s" or %s, or how long ago, such as 2h`,
			flag, now.Format(time.DateTime), now.Format("15:04"))
	case t.After(now.Add(time.Minute)):
		return versions.Entry{}, fmt.Errorf("%s is in the future; a time without a date means today", t.Format(time.DateTime))
	}

	// The lineage does not include an imported version at the time of its import, but every time that history prints
	// must select its version.
	for _, e := range l.entries {
		if e.Imported() && t.Sub(e.Time).Abs() < time.Microsecond {
			return e, nil
		}
	}
	return l.lineage.At(l.entries, t)
}

// parseMoment reads a time, or how long ago it was.
func parseMoment(text string, now time.Time) (time.Time, bool) {
	if ago, err := versions.ParseDuration(text); err == nil {
		return now.Add(-ago), true
	}
	return option.ParseTime(text, now)
}

// isFile reports whether the value of --to means a file.
func isFile(text string) bool {
	_, notNumber := strconv.ParseUint(text, 10, 64)
	_, isMoment := parseMoment(text, time.Now())
	_, missing := os.Stat(text)
	return notNumber != nil && !isMoment && text != "last" && (missing == nil || strings.ContainsAny(text, "./"))
}

// chosen returns the model, and its version that the value of an option selects. flag is only for errors.
func (r *run) chosen(flag, value string) (versioned, versions.Entry, error) {
	m, err := r.open()
	if err != nil {
		return nil, versions.Entry{}, err
	}
	l := m.listing()
	if !l.policy.Keeps() {
		return nil, versions.Entry{}, fmt.Errorf("%s keeps no versions. %s", r.args[0], m.howToKeep())
	}
	e, err := l.choose(flag, value, time.Now())
	return m, e, err
}

func describe(v activity.Version) string {
	return fmt.Sprintf("version %d of %s, with %d examples", v.Number, v.When(), v.Examples)
}

type rollbackOptions struct {
	commonOptions
	skipRecords   command.Option[bool]
	to            string
	keepConfig    bool
	restoreConfig bool
}

func (o *rollbackOptions) flags() []cli.Flag {
	return []cli.Flag{
		o.waitFlag(), o.yesFlag(), tokenFlag(),
		&cli.BoolFlag{
			Name: "skip_records", Action: o.skipRecords.Set,
			Usage: "discard the records that the model has learned from topics since then, instead of learning them again",
		},
		&cli.BoolFlag{
			Name: "keep_config", Destination: &o.keepConfig,
			Usage: "fail if the earlier model does not fit the present configuration, instead of returning to the earlier one",
		},
		&cli.BoolFlag{
			Name: "restore_config", Destination: &o.restoreConfig,
			Usage: "return to the earlier configuration even if the earlier model fits the present one",
		},
		&cli.StringFlag{
			Name: "to", Destination: &o.to,
			Usage: "the `VERSION`, last, a time such as 14:00 or 2h (ago) for the last version until then, or a model file or backup",
		},
	}
}

func (o *rollbackOptions) parse([]string) error {
	if o.to == "" {
		return errors.New("--to VERSION or --to TIME is needed; jubatus model history lists the versions")
	}
	if o.keepConfig && o.restoreConfig {
		return errors.New("--keep-config and --restore-config contradict each other")
	}
	return nil
}

// rollback returns a model to a version or a file.
type rollback struct {
	*run
	options *rollbackOptions
	model   versioned
	to      target
}

func (r *run) rollback(o *rollbackOptions) error {
	m, to, err := r.findTarget(o.to)
	if err != nil {
		return err
	}
	report, err := m.rollBack(&rollback{run: r, options: o, model: m, to: to})
	if err != nil {
		return err
	}
	r.printf("%s is back at %s\n%s", r.args[0], to.what, report)
	return nil
}

// findTarget returns the model, and what the value of --to selects.
func (r *run) findTarget(value string) (versioned, target, error) {
	if !isFile(value) {
		m, e, err := r.chosen("to", value)
		return m, target{what: describe(e.Version), config: e.State.Config, version: e.Version}, err
	}

	m, err := r.open()
	if err != nil {
		return nil, target{}, err
	}
	file, err := r.readModel([]string{value}, m.modelType())
	return m, target{what: "the model in " + value, config: file.Config, file: &file}, err
}

type exportOptions struct {
	commonOptions
	at               command.Option[string]
	withoutZones     bool
	withoutNotations bool
}

func (o *exportOptions) flags() []cli.Flag {
	return []cli.Flag{
		tokenFlag(),
		&cli.StringFlag{Name: "at", Usage: "a `VERSION` or a time as for rollback, instead of the present model", Action: o.at.Set},
		&cli.BoolFlag{Name: "without_notations", Usage: "leave out the notations of dates, for release 1.6.0", Destination: &o.withoutNotations},
		&cli.BoolFlag{Name: "without_zones", Usage: "also leave out the time zones of the columns, for releases before 1.6.0", Destination: &o.withoutZones},
	}
}

// export writes the present model, or a version, to a file.
func (r *run) export(o *exportOptions) error {
	name, write, err := r.exporter(o)
	if err != nil {
		return err
	}
	file := append(r.args, name+".jubatus")[1]
	if _, err := os.Stat(file); err == nil && len(r.args) == 1 {
		return fmt.Errorf("%s exists: to replace it, name it as FILE", file)
	}
	var report strings.Builder
	produce := func(path string) error {
		switch err := write(path, &report); {
		case err != nil:
			return err
		case o.withoutZones:
			return editConfig(path, declared.WithoutZones)
		case o.withoutNotations:
			return editConfig(path, declared.WithoutDateNotations)
		}
		return nil
	}
	if err := stream.Write(r.ctx, file, produce); err != nil {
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
func (r *run) exporter(o *exportOptions) (name string, write func(path string, report *strings.Builder) error, err error) {
	if o.at.Given {
		m, e, err := r.chosen("at", o.at.Value)
		return r.versionExporter(m, e.Version, err)
	}
	if r.server != nil {
		return r.standaloneExporter()
	}
	c, err := backup.ParseCluster(r.args[0]) // TYPE/NAME also works for the clusters of jubactl
	if err != nil {
		c.Name = r.args[0]
		if m, failed := r.find(r.args[0]); failed == nil {
			c.Type = m.Type
		} else if c.Type, err = r.configuredAs(c.Name); c.Type == "" {
			return "", nil, cmp.Or(err, failed)
		}
	}
	return c.Name, func(path string, report *strings.Builder) error {
		return r.withServers(func(s *backup.Servers) error { return s.Export(r.ctx, c, path, report) })
	}, nil
}

// versionExporter is like exporter for a stored version. It passes err through.
func (r *run) versionExporter(m versioned, v activity.Version, err error) (string, func(string, *strings.Builder) error, error) {
	name := r.args[0]
	if r.server != nil {
		name = "version"
	}
	return fmt.Sprint(name, "-", v.Number), func(path string, report *strings.Builder) error {
		parts := fmt.Sprintf("%s.%d.tar", path, rand.Uint32()) // random, because process ids are not unique across containers
		defer os.Remove(parts)                                 //nolint:errcheck // it may not exist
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
