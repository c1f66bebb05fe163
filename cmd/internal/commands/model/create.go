package model

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/command"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/cmd/internal/machine/configs"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/learner/disk/newmodel"
)

type createOptions struct {
	commonOptions
	typ     string
	servers command.Option[int]
	source  sourceOptions
	keep    keepOptions
}

func (o *createOptions) flags() []cli.Flag {
	return append([]cli.Flag{
		o.waitFlag(),
		&cli.StringFlag{Name: "type", Usage: "one of " + configs.Types(), Destination: &o.typ},
		&cli.IntFlag{Name: "servers", Usage: "how many servers it has", DefaultText: "one for each machine, also as more join, up to 3", Action: o.servers.Set},
		&cli.StringFlag{Name: "config", Usage: "`FILE` with its configuration; default: that of jubatus config TYPE", Destination: &o.source.config},
		o.source.fromFlag(),
	}, o.keep.flags()...)
}

func (o *createOptions) parse(args []string) error {
	name := args[0]
	if len(args) > 1 && strings.HasSuffix(name, ".jubatus") {
		return errors.New("the model's name must come before the files: jubatus model create NAME --from FILE FILE")
	}
	if !wanted.ValidName(name) {
		return fmt.Errorf("%q cannot be a name: %s", name, wanted.NameRule)
	}
	if o.typ == "" && len(o.source.from) == 0 {
		return errors.New("--type is needed: one of " + configs.Types())
	}
	_, err := o.keep.apply(versions.Default)
	return cmp.Or(o.source.parse(args), err)
}

// sourceOptions choose the configuration or the model file with which a new model begins.
type sourceOptions struct {
	config string
	from   fileList
}

func (o *sourceOptions) fromFlag() cli.Flag {
	return &cli.GenericFlag{
		Name: "from", Value: &o.from,
		Usage: "a model `FILE` to begin with, as from jubatus learn, a backup, or - for standard input. After a cluster's save, list the files of all its servers",
	}
}

// given reports whether the command line has one of the options.
func (o *sourceOptions) given() bool { return o.config != "" || len(o.from) > 0 }

// parse adds the arguments after the model's name to the files of --from. A shell pattern has put them there.
func (o *sourceOptions) parse(args []string) error {
	switch {
	case len(o.from) == 0 && len(args) > 1:
		return fmt.Errorf("unexpected argument %q; model files follow --from", args[1])
	case len(o.from) > 0 && o.config != "":
		return errors.New("--from cannot be combined with --config: a model file has its own configuration")
	}
	o.from = append(o.from, args[1:]...)
	return nil
}

func (r *run) create(o *createOptions) error {
	name := r.args[0]
	m, first, err := r.newModel(o.typ, o.source)
	if err != nil {
		return err
	}
	policy, err := o.keep.apply(versions.Default)
	if err != nil {
		return err
	}
	before, machines, err := r.machines()
	if err != nil {
		return err
	}
	m.Servers, m.Automatic = o.servers.Value, !o.servers.Given
	if m.Automatic {
		m.Servers = min(len(before.Staying(machines)), wanted.UsualServers)
	}
	if policy.Keeps() {
		m.Versions = wanted.Versions{ID: versions.NewID(name), Policy: policy}
	}

	created := recorded{Model: m, name: name, cluster: name}
	err = r.add(created, first, func(record wanted.Record) error {
		return available(record, name, wanted.Rival(name))
	})
	if err == nil {
		err = r.awaitServers(created)
	}
	if own := coordination.MachineWith(connect.ClusterOptionsOf(r.cli).TLS); err == nil && own != nil && own.Gateway() > 0 {
		r.printf("   curl %s\n", shell.Quote(own.LocalGateway()+"/v1/"+name+"/get_status"))
	}
	return err
}

// available returns an error if the record already has the cluster. name is the model's name, for the message.
func available(record wanted.Record, name, cluster string) error {
	switch other := record.Models[cluster]; {
	case other.Deleted:
		return fmt.Errorf("%s is still being deleted", record.Name(other.Type, cluster))
	case other.ID != "":
		return fmt.Errorf("there is a %s model with the name %s already", other.Type, name)
	}
	return nil
}

// upload gives a file to a healthy machine.
func (r *run) upload(record wanted.Record, content []byte) (*wanted.Source, error) {
	machines, err := r.network.ProbedMachines(r.ctx, r.c)
	if err != nil {
		return nil, err
	}
	return r.network.Upload(r.ctx, record, machines, bytes.NewReader(content))
}

// add records a new model, unless check fails. first is the model with which it begins, or nil.
func (r *run) add(m recorded, first *backup.Merged, check func(wanted.Record) error) error {
	r.warnOfIgnored([]byte(m.NextConfig))
	before, machines, err := r.machines()
	if err != nil {
		return err
	}
	taken, err := r.configuredAs(m.cluster)
	if err != nil {
		return err
	}
	add := func(record *wanted.Record) error {
		if record.Models[m.cluster].ID == m.ID {
			return nil
		}
		if err := cmp.Or(check(*record), available(*record, m.name, m.cluster)); err != nil {
			return err
		}
		if taken != "" {
			return fmt.Errorf("there is a %s model with the name %s already", taken, m.cluster)
		}
		record.Models[m.cluster] = m.Model
		return cmp.Or(checkRoom(*record, m.cluster, m.Servers, machines), record.CheckSource(m.Source))
	}
	if first != nil {
		if err = add(&before); err == nil { // a trial run, so that the file is not uploaded in vain
			m.Source, err = r.upload(before, first.Content)
		}
		if err == nil && m.Versions.Keeps() {
			m.Source.Import = true
			m.Source.Examples = first.Examples
		}
	}
	if err == nil {
		err = wanted.Change(r.ctx, r.c, add)
	}
	return err
}

// newModel returns the model that the options describe, without servers, and the one in --from, or nil. With --from, typ may be empty.
func (r *run) newModel(typ string, source sourceOptions) (m wanted.Model, first *backup.Merged, err error) {
	m = wanted.Model{ID: rand.Text(), Type: typ}
	text, _ := docs.Starter(m.Type)
	switch {
	case len(source.from) > 0:
		merged, err := r.readModel(source.from, m.Type)
		if err != nil {
			return m, nil, err
		}
		m.Type, m.NextConfig = merged.Type, merged.Config
		return m, &merged, nil
	case source.config != "":
		if text, err = os.ReadFile(source.config); err != nil {
			return m, nil, err
		}
	}
	m.NextConfig = newmodel.Config(m.Type, string(text), "")
	_, err = check(m.Type, []byte(m.NextConfig), source.config)
	return m, nil, err
}

// fileList is the value of an option that can be repeated. Unlike cli.StringSlice, it does not split names at commas.
type fileList []string

func (l *fileList) String() string { return strings.Join(*l, " ") }

func (l *fileList) Set(name string) error {
	if name != "" {
		*l = append(*l, name)
	}
	return nil
}
