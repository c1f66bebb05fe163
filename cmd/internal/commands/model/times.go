package model

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/internal/cluster/backup"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wire/declared"
	"github.com/jubatus/jubatus-go/learner/modelfile"
)

// withConfig returns a model file with an edited configuration.
func withConfig(content []byte, edit func(string) string) ([]byte, error) {
	f, err := modelfile.Parse(content)
	if err != nil {
		return nil, err
	}
	model, err := f.Model()
	if err != nil {
		return nil, err
	}

	f.System.Config = edit(f.System.Config)
	return append(modelfile.Head(f.System, model.Rest()), model.Rest()...), nil
}

// editConfig applies withConfig to a file.
func editConfig(path string, edit func(string) string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if content, err = withConfig(content, edit); err != nil {
		return err
	}
	return files.Replace(path, content)
}

// dropRefusedTimes removes the notations and zones of a model's times, with a warning, if a machine accepts its configuration only without them.
func (r *run) dropRefusedTimes(m *backup.Merged) error {
	if declared.WithoutZones(m.Config) == m.Config {
		return nil
	}

	machines, err := wanted.Machines(r.ctx, r.c)
	if err != nil {
		return err
	}
	for _, machine := range machines {
		plain := accepted(m.Config, func(text string) bool { return r.rejects(machine, m.Type, text) })
		if plain == m.Config {
			continue
		}

		if !declared.SameDateNotations(plain, m.Config) {
			r.warn(fmt.Sprintf("the model loses the notations of its dates, which the machine %s does not support. "+
				"Send times in ISO 8601, or learn the file with --dates none", machine.Name))
		}
		if !declared.SameZones(plain, m.Config) {
			r.warn(fmt.Sprintf("the model loses its time zones, which the machine %s does not support. Send times in the zone of its examples", machine.Name))
		}
		m.Config = plain
		if m.Content, err = withConfig(m.Content, func(string) string { return plain }); err != nil {
			return err
		}
	}
	return nil
}

// accepted returns as much of a configuration as a machine accepts, or all of it if the machine rejects it for another reason than its times.
func accepted(text string, rejects func(string) bool) string {
	for _, each := range slices.Compact([]string{text, declared.WithoutDateNotations(text), declared.WithoutZones(text)}) {
		if !rejects(each) {
			return each
		}
	}
	return text
}

// rejects reports whether a machine says that its servers cannot use a configuration.
func (r *run) rejects(machine wanted.Machine, typ, text string) bool {
	ctx, cancel := context.WithTimeout(r.ctx, fleet.RequestLimit)
	defer cancel()
	return r.network.Rejection(ctx, machine.Agent, typ, text) != ""
}
