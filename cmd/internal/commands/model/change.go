package model

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/replace"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// check is like configs.Check, but adds the name of the file to the error.
func check(typ string, text []byte, file string) (*config.Value, error) {
	v, err := configs.Check(typ, text)
	if err != nil && file != "" {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return v, err
}

// warnOfIgnored prints a warning for the options of a configuration that servers ignore.
func (r *run) warnOfIgnored(text []byte) {
	for _, warning := range config.MecabWarnings(text) {
		fmt.Fprintln(r.cli.App.ErrWriter, "warning: "+warning)
	}
}

// registration is how long machines may need to register after the coordination service has started.
const registration = 5 * time.Second

// machines returns the record of wanted models, and the connected machines.
func (r *run) machines() (wanted.Record, []wanted.Machine, error) {
	record, err := wanted.Read(r.ctx, r.c)
	if err != nil {
		return record, nil, err
	}
	all, err := wanted.Machines(r.ctx, r.c)
	for end := time.Now().Add(registration); err == nil && len(all) == 0 && time.Now().Before(end); all, err = wanted.Machines(r.ctx, r.c) {
		time.Sleep(registration / 50)
	}
	if err == nil && len(all) == 0 {
		err = errors.New("no machine of this cluster runs \"jubatus up\" of this release; for other clusters, use jubaconfig and jubactl")
	}
	return record, all, err
}

// checkRoom returns an error unless the machines can run n servers of a model beside the others.
func checkRoom(record wanted.Record, name string, n int, machines []wanted.Machine) error {
	room := record.Room(machines) + record.Models[name].Servers
	switch {
	case n < 1:
		return errors.New("a model needs at least one server")
	case n > room:
		return fmt.Errorf("there is room for %s: %s", backup.Count(max(room, 0)), wanted.DescribeCapacity(machines))
	}
	return nil
}

// withServers calls f with the servers of all clusters.
func (r *run) withServers(f func(*backup.Servers) error) error {
	s := r.network.Servers(r.c)
	defer s.Close()
	return f(s)
}

type scaleOptions struct {
	commonOptions
	servers   int  // the argument N
	automatic bool // whether the argument is "auto" instead
}

func (o *scaleOptions) flags() []cli.Flag { return []cli.Flag{o.waitFlag()} }

func (o *scaleOptions) parse(args []string) (err error) {
	if o.automatic = args[1] == "auto"; o.automatic {
		return nil
	}
	if o.servers, err = strconv.Atoi(args[1]); err != nil {
		return fmt.Errorf("%q is not a number of servers, or auto", args[1])
	}
	return nil
}

// scale changes the number of a model's servers. The challenger gets the same number, so that it can take over.
func (r *run) scale(o *scaleOptions) error {
	m, err := r.findCurrent(r.args[0])
	if err != nil {
		return err
	}
	name := r.args[0]
	before, machines, err := r.machines()
	if err != nil {
		return err
	}
	n := o.servers
	if o.automatic { // a machine that is away keeps its server
		n = min(max(len(before.Staying(machines)), m.Servers), wanted.UsualServers)
	}
	if m.Fixed() && n != m.Servers {
		return fmt.Errorf("the values of stat do not move between servers in edition 1, or until each key has two owners: "+
			"export %s, delete it, and create it --from the file with --servers %d", name, n)
	}
	_, err = r.network.ProbedMachines(r.ctx, r.c) // so that no rows move to a disk that hangs
	if err == nil {
		err = r.change(m, func(record wanted.Record, now *wanted.Model) (err error) {
			if other, ok := record.Models[wanted.Rival(m.cluster)]; ok {
				other.Servers, other.Automatic = n, o.automatic
				record.Models[wanted.Rival(m.cluster)] = other
			}
			if n > now.Servers || n < 1 {
				err = checkRoom(record, m.cluster, n, machines)
			}
			now.Servers, now.Automatic = n, o.automatic
			return err
		})
	}
	m.Servers, m.Automatic = n, o.automatic
	if err != nil {
		return err
	}
	return r.awaitServers(m)
}

// awaitServers waits until a model has its number of servers, and reports that.
func (r *run) awaitServers(m recorded) error {
	err := r.await(m, func(o diagnosis.Observation) error {
		if m.Automatic && o.Model.Automatic { // a machine may have joined meanwhile
			m.Servers = o.Model.Servers
		}
		if o.Model.Servers != m.Servers {
			return fmt.Errorf("another command has scaled %s to %s meanwhile", m.name, backup.Count(o.Model.Servers))
		}
		return nil
	})
	if err == nil {
		r.printf("%s answers, with %s\n", m.name, backup.Count(m.Servers))
	}
	return err
}

type updateOptions struct {
	commonOptions
	config string
	dryRun bool
	keep   keepOptions
}

func (o *updateOptions) flags() []cli.Flag {
	return append([]cli.Flag{
		o.waitFlag(), o.yesFlag(),
		&cli.StringFlag{Name: "config", Usage: "`FILE` with the new configuration", Destination: &o.config},
		&cli.BoolFlag{Name: connect.DryRun, Usage: "only say whether the model would be kept", Destination: &o.dryRun},
	}, o.keep.flags()...)
}

func (o *updateOptions) parse([]string) error {
	if o.config == "" && !o.keep.given() {
		return errors.New("--config FILE is needed, or --keep_every or --keep_for; the method get_config returns the present configuration")
	}
	_, err := o.keep.apply(versions.Default)
	return err
}

// update changes the configuration of a model, the policy for its versions, or both.
type update struct {
	*run
	options *updateOptions

	// These fields are only set with --config.
	model        recorded
	before, text string        // the stored configuration and the new one
	next         *config.Value // the new configuration, parsed from text
}

func (r *run) update(o *updateOptions) error {
	u := &update{run: r, options: o}
	if o.config == "" {
		return u.setPolicy()
	}
	m, err := r.find(r.args[0])
	if err != nil {
		return err
	}
	text, err := os.ReadFile(o.config)
	if err != nil {
		return err
	}
	before, err := coord.ReadConfig(r.ctx, r.c, m.Type, m.cluster)
	if err != nil {
		return err
	}
	u.model, u.before = m, string(before)
	u.text = newmodel.Config(m.Type, string(text), u.learnedWith())
	r.warnOfIgnored([]byte(u.text))
	u.next, err = check(m.Type, []byte(u.text), o.config)
	if err == nil {
		err = replace.Settled(m.name, m.Model)
	}
	if err == nil && m.Challenger {
		err = cannotChallenge(m.Type, u.text)
	}
	if err == nil && hasDefaultLabel(u.next) {
		if _, none := r.findTrial(); none == nil {
			err = fmt.Errorf("%w. End the trial first: jubatus model try %s --stop", errDefaultLabel, r.args[0])
		}
	}
	if err == nil && o.keep.given() {
		u.model.Versions.Policy, err = o.keep.apply(m.Versions.Policy)
	}
	if err != nil {
		return err
	}
	return u.updateConfig()
}

// updateConfig applies the new configuration, which is valid. The policy changes only after the user has agreed.
func (u *update) updateConfig() error {
	m, name, next := u.model, u.model.name, u.next
	var err error
	if v, err := config.Parse([]byte(u.before)); err == nil && config.Equal(v, next) {
		if err := u.setPolicy(); err != nil {
			return err
		}
		if m.Fallback != nil { // the servers may still reject this configuration
			return u.awaitConfig(u.before)
		}
		u.printf("%s has this configuration already\n", name)
		return nil
	}
	if err := u.network.CheckConfig(u.ctx, u.c, m.Model, u.text); err != nil {
		return err
	}
	learned := u.learnedWith()
	kept := durable.Keeps(m.Type, learned, next)
	if kept {
		unapplied, err := u.checkColumns(learned)
		if err != nil {
			return err
		}
		u.printf("%s keeps what it has learned. It does not answer while its servers restart.\n", name)
		u.warnOfUnapplied(unapplied)
	} else {
		u.printf("%s loses what it has learned, and begins empty: its model does not fit this configuration.\n", name)
		u.printf("%s", describeConflicts(m.Type, learned, next))
		if !m.Versions.Keeps() {
			u.printf("%s", advice(name))
		}
	}
	if u.options.dryRun {
		return u.setPolicy() // in a dry run, this only prints the policy
	}
	if !kept {
		err = u.confirm("Change the configuration?")
	}
	if err == nil {
		err = u.setPolicy() // first, so that the new policy applies to the version that is kept next
	}
	if err == nil && m.Versions.Keeps() {
		// A failure to keep a version is not fatal, because an update also repairs a model whose servers do not start.
		if _, failed := u.keepBefore(versions.Update); failed != nil {
			if u.overtaken() { // another command is restarting the servers
				return replace.ErrOvertaken
			}
			u.warn(failed.Error())
			if err = u.ctx.Err(); err == nil && !kept {
				err = u.confirm("Change the configuration all the same?")
			}
		}
	}
	if err == nil {
		err = u.change(m, func(_ wanted.Record, now *wanted.Model) error {
			return u.replaceConfig(now, kept)
		})
	}
	if err != nil {
		return err
	}
	return u.awaitConfig(u.text)
}

// describeConflicts returns a line that names what keeps a model from fitting the next configuration, or nothing.
func describeConflicts(typ, learned string, next *config.Value) string {
	before, err := config.Parse([]byte(learned))
	if err != nil {
		return ""
	}

	keys := durable.Conflicts(typ, before, next)
	return fmt.Sprintf("It differs in %s. To keep the model, edit the configuration that its method get_config returns.\n", display.Some(keys))
}

// overtaken reports whether replaceConfig is known to fail, because another command has changed the model.
func (u *update) overtaken() bool {
	record, err := wanted.Read(u.ctx, u.c)
	now, exists := record.Models[u.model.cluster]
	return err == nil && exists && errors.Is(u.replaceConfig(&now, false), replace.ErrOvertaken)
}

// learnedWith returns the configuration with which the model's data were learned. It differs from the stored
// configuration after an older snapshot was restored.
func (u *update) learnedWith() string {
	m := u.model
	record, err := manifest.Store{Coordinator: u.c, Type: m.Type, Name: m.cluster}.Read(u.ctx)
	if err != nil || record.Legacy || m.Fallback != nil { // with a fallback, servers are about to adopt the stored one
		return u.before
	}
	return record.Epoch.Config
}

// replaceConfig records the new configuration in m, if m still has the one that the user has agreed to replace.
// kept is whether the model's data fit the new configuration.
func (u *update) replaceConfig(m *wanted.Model, kept bool) error {
	before := wanted.Fallback{Config: u.before, Keeps: kept}
	stored, err := coord.ReadConfig(u.ctx, u.c, m.Type, u.model.cluster)
	switch present := cmp.Or(m.NextConfig, string(stored)); {
	case err != nil, wanted.SameConfig(present, u.text):
		return err
	case present != before.Config || m.NextConfig != "" || m.Source != nil:
		return replace.ErrOvertaken
	case m.Fallback != nil: // the present configuration has never worked
		before = wanted.Fallback{Config: m.Fallback.Config, Keeps: m.Fallback.Keeps && before.Keeps}
	}
	m.NextConfig, m.Fallback, m.Rejected = u.text, &before, ""
	return nil
}

// awaitConfig waits until a model answers with a configuration, and reports that.
func (u *update) awaitConfig(text string) error {
	m, name, rejected := u.model, u.model.name, ""
	overtaken := fmt.Errorf("another command has given %s another configuration meanwhile", name)
	err := u.await(m, func(o diagnosis.Observation) error {
		if next := o.Model.NextConfig; o.Model.Rejected == "" && next != "" && !wanted.SameConfig(next, text) {
			return overtaken
		}
		rejected = o.Model.Rejected
		return nil
	})
	if rejected != "" {
		return errors.Join(fmt.Errorf("%s has returned to its earlier configuration, because %s", name, rejected), err)
	}
	if err != nil {
		return err
	}
	if stored, err := coord.ReadConfig(u.ctx, u.c, m.Type, m.cluster); err != nil || string(stored) != text {
		return cmp.Or(err, overtaken)
	}
	u.printf("%s answers, with the new configuration\n", name)
	return nil
}

func advice(name string) string { return "To keep a copy first: jubatus model export " + name + "\n" }

type deleteOptions struct{ commonOptions }

func (o *deleteOptions) flags() []cli.Flag { return []cli.Flag{o.waitFlag(), o.yesFlag()} }

func (r *run) delete(*deleteOptions) error {
	name := r.args[0]
	m, err := r.find(r.args[0])
	if err == nil {
		err = r.confirm(advice(name) + "Delete " + name + " and all that it has learned?")
	}
	if err == nil && m.Challenger {
		err = retirement{r, m}.handOver()
	}
	if err != nil {
		return err
	}
	return r.deleteModel(m)
}

// deleteModel deletes a challenger, or a current model with its challenger.
func (r *run) deleteModel(m recorded) error {
	name, ids := m.name, []string{m.ID}
	err := r.change(m, func(record wanted.Record, now *wanted.Model) error {
		if other, ok := record.Models[wanted.Rival(m.cluster)]; ok && !m.Challenger {
			other.Deleted, ids = true, append(ids, other.ID)
			record.Models[wanted.Rival(m.cluster)] = other
		}
		now.Deleted = true
		return nil
	})
	if err != nil && !errors.Is(err, diagnosis.ErrDeleted) {
		return err
	}
	ctx, cancel := r.waiting()
	defer cancel()
	for _, id := range ids {
		if err := r.waiter().Model(ctx, name, id, nil); !errors.Is(err, diagnosis.ErrDeleted) {
			return cmp.Or(err, fmt.Errorf("a restore has brought %s back meanwhile", name))
		}
	}

	machines, _ := wanted.MachinesByHealth(r.ctx, r.c) // errors do not matter: the model is already deleted
	for _, machine := range machines {
		if machine.Stalled && m.Machines[machine.Name] > 0 {
			r.warn("the machine " + machine.Name + " keeps the data of " + name + ", because writes to its disk hang")
		}
	}
	r.printf("deleted %s\n", name)
	return nil
}
