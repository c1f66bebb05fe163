package model

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"unicode"

	"github.com/jubatus/jubatus-go/cmd/internal/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/starter"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/member"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/backup"
	"github.com/jubatus/jubatus-go/internal/stream"
	"github.com/jubatus/jubatus-go/internal/wanted"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/durable"
	"github.com/jubatus/jubatus-go/learner/mix"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// validName reports whether a name needs no quoting in paths and commands.
func validName(name string) bool {
	plain := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	special := func(r rune) bool { return !plain(r) && !strings.ContainsRune("_.-", r) }
	return strings.IndexFunc(name, plain) == 0 && !strings.ContainsFunc(name, special) && len(name) <= 63
}

// usualServers is the largest number of servers that a model gets by default.
const usualServers = 3

func (r *run) create() error {
	name := r.args[0]
	if !validName(name) {
		return fmt.Errorf("%q cannot be a name: it has up to 63 letters, digits, points, hyphens and underscores, and begins with a letter or digit", name)
	}
	m, err := r.newModel()
	if err != nil {
		return err
	}
	machines, err := r.machines()
	if err == nil {
		err = r.checkReleases(m.NextConfig)
	}
	if err != nil {
		return err
	}
	if m.Servers = r.cli.Int("servers"); !r.cli.IsSet("servers") {
		m.Servers = min(machines, usualServers)
	}
	taken, err := r.configuredAs(name)
	if err != nil {
		return err
	}
	err = wanted.Update(r.ctx, r.c, func(record *wanted.Record) error {
		switch other := record.Models[name]; {
		case other.ID == m.ID:
			return nil
		case other.Deleted:
			return fmt.Errorf("%s is still being deleted", name)
		case other.ID != "" || taken != "":
			return fmt.Errorf("there is a %s model with the name %s already", cmp.Or(other.Type, taken), name)
		}
		record.Models[name] = m
		return checkRoom(*record, name, m.Servers, machines)
	})
	if err != nil {
		return err
	}
	err = r.await(m)
	if from := r.cli.String("from"); from != "" {
		if err == nil {
			err = r.load(from, backup.Cluster{Type: m.Type, Name: name})
		}
		if err != nil { // an empty model must not answer in place of the file's
			r.ctx = context.WithoutCancel(r.ctx)
			return errors.Join(fmt.Errorf("%s was not loaded, so the model is deleted again: %w", from, err), r.remove(m))
		}
	}
	if err != nil {
		return err
	}
	r.printf("%s answers, with %s\n", name, backup.Count(m.Servers))
	if own := coordination.MachineWith(r.cli.String("tls")); own != nil && own.Gateway() > 0 {
		r.printf("   curl %s/v1/%s/get_status\n", own.LocalGateway(), name)
	}
	return nil
}

// newModel returns the model that the options describe, without servers.
func (r *run) newModel() (m wanted.Model, err error) {
	m = wanted.Model{ID: rand.Text(), Type: r.cli.String("type")}
	file, from := r.cli.String("config"), r.cli.String("from")
	text, _ := docs.Starter(m.Type)
	switch {
	case file != "" && from != "":
		return m, errors.New("--from cannot be combined with --config: a model file has its own configuration")
	case from != "":
		f, err := modelfile.Read(from)
		if err != nil {
			return m, fmt.Errorf("%s is not a model file: %w", from, modelfile.Detailed(err))
		}
		if m.Type != "" && m.Type != f.System.Type {
			return m, fmt.Errorf("%s has a model of the type %s, not %s", from, f.System.Type, m.Type)
		}
		m.Type, text, file = f.System.Type, []byte(f.System.Config), from
	case m.Type == "":
		return m, errors.New("--type is needed: one of " + starter.Types())
	case file != "":
		if text, err = os.ReadFile(file); err != nil {
			return m, err
		}
	}
	m.NextConfig = string(text)
	_, err = check(m.Type, text, file)
	return m, err
}

// check is like starter.Check for the text of a file.
func check(typ string, text []byte, file string) (*config.Value, error) {
	v, err := starter.Check(typ, text)
	if err != nil && file != "" {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return v, err
}

// machines returns the number of connected machines.
func (r *run) machines() (int, error) {
	all, err := wanted.Machines(r.ctx, r.c)
	if err == nil && len(all) == 0 {
		err = errors.New("no machine of this cluster runs \"jubatus up\" of this release; for other clusters, use jubaconfig and jubactl")
	}
	return len(all), err
}

// checkReleases returns an error if a connected machine would refuse the edition of a valid configuration.
func (r *run) checkReleases(text string) error {
	v, err := config.Parse([]byte(text))
	if edition, ok := v.Member("edition"); err != nil || !ok || edition.Int < 3 {
		return err
	}
	machines, err := wanted.Machines(r.ctx, r.c)
	for _, m := range machines {
		if m.Release == "" {
			return fmt.Errorf(`the machine %s runs release 1.3.0, which lacks edition 3: upgrade all machines first, `+
				`or use --config with "edition": 2. jubatus cluster check lists them`, m.Name)
		}
	}
	return err
}

// checkRoom returns an error unless the machines can run n servers of a model beside the others.
func checkRoom(record wanted.Record, name string, n, machines int) error {
	room := machines * wanted.MaxServers
	for other, m := range record.Models {
		if other != name {
			room -= m.Servers
		}
	}
	switch {
	case n < 1:
		return errors.New("a model needs at least one server")
	case n > room:
		return fmt.Errorf("there is room for %s: a machine runs at most %d", backup.Count(max(room, 0)), wanted.MaxServers)
	}
	return nil
}

// withServers calls f with the servers of all clusters.
func (r *run) withServers(f func(*backup.Servers) error) error {
	s := backup.Connect(r.c, mix.NewClient(r.location.TLS))
	defer s.Close()
	return f(s)
}

// load gives the servers of a cluster the model in a file.
func (r *run) load(file string, c backup.Cluster) error {
	a, err := backup.Open(file)
	if err != nil {
		return err
	}
	defer a.Close()
	slots, err := member.ParseSlots(r.location.Cluster)
	if err != nil {
		return err
	}
	return r.withServers(func(s *backup.Servers) error {
		err := s.AdvanceIDs(r.ctx, a, c, func(ctx context.Context) error { return member.Look(ctx, r.location.TLS, slots).AdvanceIDs(ctx) })
		if err == nil {
			_, err = s.Load(r.ctx, a, c)
		}
		return err
	})
}

func (r *run) scale() error {
	m, err := r.find()
	if err != nil {
		return err
	}
	name := r.args[0]
	n, err := strconv.Atoi(r.args[1])
	if err != nil {
		return fmt.Errorf("%q is not a number of servers", r.args[1])
	}
	if m.Fixed() && n != m.Servers {
		return fmt.Errorf("the values of stat do not move between servers: export %s, delete it, and create it --from the file with --servers %d", name, n)
	}
	machines, err := r.machines()
	if err != nil {
		return err
	}
	record, err := wanted.Read(r.ctx, r.c)
	if err == nil && (n > m.Servers || n < 1) {
		err = checkRoom(record, name, n, machines)
	}
	if err == nil {
		err = r.change(m, func(m *wanted.Model) { m.Servers = n })
	}
	if err == nil {
		err = r.await(m)
	}
	if err == nil {
		r.printf("%s answers, with %s\n", name, backup.Count(n))
	}
	return err
}

func (r *run) update() error {
	name, file := r.args[0], r.cli.String("config")
	m, err := r.find()
	if err != nil {
		return err
	}
	if file == "" {
		return errors.New("--config FILE is needed; jubaconfig -c read prints the present configuration")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	next, err := check(m.Type, text, file)
	if err != nil {
		return err
	}
	if m.Paused() {
		return fmt.Errorf("the last change of %s is not complete yet; see jubatus model list", name)
	}
	before, err := coord.ReadConfig(r.ctx, r.c, m.Type, name)
	if err != nil {
		return err
	}
	if v, err := config.Parse(before); err == nil && config.Equal(v, next) {
		r.printf("%s has this configuration already\n", name)
		return nil
	}
	if err := r.checkReleases(string(text)); err != nil {
		return err
	}
	kept := durable.Keeps(m.Type, string(before), next)
	if kept {
		r.printf("%s keeps what it has learned. It does not answer while its servers restart.\n", name)
	} else {
		r.printf("%s loses what it has learned, and begins empty: its model does not fit this configuration.\n%s", name, advice(name))
	}
	if r.cli.Bool("dry_run") {
		return nil
	}
	if !kept {
		err = r.confirm("Change the configuration?")
	}
	if err == nil {
		err = r.change(m, func(m *wanted.Model) { m.NextConfig = string(text) })
	}
	if err == nil {
		err = r.await(m)
	}
	if err == nil {
		r.printf("%s answers, with the new configuration\n", name)
	}
	return err
}

func advice(name string) string { return "To keep a copy first: jubatus model export " + name + "\n" }

// export also works for clusters of jubactl, which can be named as TYPE/NAME.
func (r *run) export() error {
	c, err := backup.ParseCluster(r.args[0])
	if err != nil {
		c.Name = r.args[0]
		if m, failed := r.find(); failed == nil {
			c.Type = m.Type
		} else if c.Type, err = r.configuredAs(c.Name); c.Type == "" {
			return cmp.Or(err, failed)
		}
	}
	file := append(r.args, c.Name+".jubatus")[1]
	if _, err := os.Stat(file); err == nil && len(r.args) == 1 {
		return fmt.Errorf("%s exists: to replace it, name it as FILE", file)
	}
	var report strings.Builder
	ctx, stop := stream.Interruptible(r.ctx)
	defer stop()
	err = stream.Write(ctx, file, func(path string) error {
		return r.withServers(func(s *backup.Servers) error { return s.Export(ctx, c, path, &report) })
	})
	if err != nil {
		return err
	}
	out := r.cli.App.Writer
	if stream.Is(file) {
		out = r.cli.App.ErrWriter
	}
	fmt.Fprintf(out, "%ssaved %s, for jubatus serve, predict and model create --from\n", report.String(), stream.Name(file))
	return nil
}

func (r *run) delete() error {
	name := r.args[0]
	m, err := r.find()
	if err != nil {
		return err
	}
	if err := r.confirm(advice(name) + "Delete " + name + " and all that it has learned?"); err != nil {
		return err
	}
	if err := r.remove(m); err != nil {
		return err
	}
	r.printf("deleted %s\n", name)
	return nil
}

// remove deletes a model, and waits until it is gone.
func (r *run) remove(m wanted.Model) error {
	err := r.change(m, func(m *wanted.Model) { m.Deleted = true })
	if err == nil {
		err = r.await(m)
	}
	if errors.Is(err, errDeleted) {
		return nil
	}
	return err
}
