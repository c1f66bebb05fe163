package model

import (
	"context"
	"fmt"
	"os"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// withoutZones returns a model file whose columns have no time zones, which releases before 1.6.0 refuse.
func withoutZones(content []byte) ([]byte, error) {
	f, err := modelfile.Parse(content)
	if err != nil {
		return nil, err
	}
	model, err := f.Model()
	if err != nil {
		return nil, err
	}

	f.System.Config = declared.WithoutZones(f.System.Config)
	return append(modelfile.Head(f.System, model.Rest()), model.Rest()...), nil
}

// removeZones applies withoutZones to a file.
func removeZones(path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if content, err = withoutZones(content); err != nil {
		return err
	}
	return files.Replace(path, content)
}

// dropRefusedZones removes the zones of a model, with a warning, if a machine accepts its configuration only without them.
func (r *run) dropRefusedZones(m *backup.Merged) error {
	plain := declared.WithoutZones(m.Config)
	if plain == m.Config {
		return nil
	}

	machines, err := wanted.Machines(r.ctx, r.c)
	if err != nil {
		return err
	}
	for _, machine := range machines {
		if r.rejects(machine, m.Type, m.Config) && !r.rejects(machine, m.Type, plain) {
			r.warn(fmt.Sprintf("the model loses its time zones, which the machine %s does not support. Send times in the zone of its examples", machine.Name))
			m.Config = plain
			m.Content, err = withoutZones(m.Content)
			return err
		}
	}
	return nil
}

// rejects reports whether a machine says that its servers cannot use a configuration.
func (r *run) rejects(machine wanted.Machine, typ, text string) bool {
	ctx, cancel := context.WithTimeout(r.ctx, fleet.RequestLimit)
	defer cancel()
	return r.network.Rejection(ctx, machine.Agent, typ, text) != ""
}
