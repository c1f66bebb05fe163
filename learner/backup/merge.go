package backup

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file merges the model files that the servers of a cluster have saved.

// Part is the model file of one server.
type Part struct {
	name    string
	server  coord.Identity // zero if the name does not show it
	system  modelfile.System
	content []byte
}

// serverInName matches the names that the method save and backups give to model files.
var serverInName = regexp.MustCompile(`^([^_]*[.:][^_]*_\d+)(_.+)?\.jubatus$|^([^_]+_\d+)_[a-z_]+_.+\.jubatus$`)

// ReadPart reads the model file at a path. name is what the user has called it, which differs for a pipe.
func ReadPart(name, path string) (Part, error) {
	p := Part{name: name}
	var err error
	p.system, err = modelfile.Describe(path) // first, so that a large file of another kind is not read
	if err == nil {
		p.content, err = os.ReadFile(path)
	}
	if err != nil {
		return p, unloadable(path, err)
	}
	if base := filepath.Base(name); serverInName.MatchString(base) {
		p.server, _ = coord.ParseIdentity(base) // the identity is zero if the number is not a port
	}
	return p, nil
}

func unloadable(name string, err error) error {
	return fmt.Errorf("%s is not a model file that servers can load: %w", name, modelfile.Detailed(err))
}

func (p Part) identified() bool { return p.server != coord.Identity{} }

func (p Part) model() model {
	return model{SectionReader: section(p.content), name: p.name, server: manifest.Server{Identity: p.server}}
}

func section(content []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
}

// Merged is a model file with the data of all parts.
type Merged struct {
	modelfile.System
	Content  []byte
	Examples uint64 // 0 if the model does not count them
	Warning  string // why the model may be incomplete, or ""
}

// Archive returns an archive with this model, for any cluster of its type. name is for messages.
func (m Merged) Archive(name string) *Archive {
	content := section(m.Content)
	return &Archive{merged: &m, content: content, models: map[Cluster][]model{{Type: m.Type}: {{SectionReader: content, name: name}}}}
}

// ChangePositions returns the model with other positions in topics, and reports whether they differ.
func (m Merged) ChangePositions(change func(positions.Map) positions.Map) (_ Merged, changed bool, err error) {
	f, err := modelfile.Parse(m.Content)
	if err != nil {
		return m, false, err
	}
	model, err := f.Model()
	if err != nil {
		return m, false, err
	}
	before, err := positions.ReadTrailer(model.Rest())
	if err != nil {
		return m, false, err
	}

	after := change(before)
	if maps.Equal(before, after) {
		return m, false, nil
	}
	packed := bytes.TrimSuffix(model.Rest(), before.AppendTrailer(nil))
	packed = after.AppendTrailer(slices.Clip(packed))
	m.Content = append(modelfile.Head(m.System, packed), packed...)
	return m, true, nil
}

// Merge returns the whole model in the files of one or more servers, or an error if servers could not load it. The parts exchange
// the updates that they had not shared yet, as in a MIX.
func Merge(parts []Part) (Merged, error) {
	parts, err := distinct(parts)
	if err != nil {
		return Merged{}, err
	}
	c := Cluster{Type: parts[0].system.Type}
	// A MIX of stat would only overwrite the number of values by which a missing file is detected.
	if len(parts) > 1 && c.Type != "stat" {
		if parts, err = mixParts(parts); err != nil {
			return Merged{}, err
		}
	}
	needed := parts
	if !c.combined() {
		needed = parts[:1]
	}
	var models []model
	for _, p := range needed {
		models = append(models, p.model())
	}
	system, e, err := unpackAll(models, c.Type, &place{before: table(savedLayout(c, needed))})
	if err != nil {
		return Merged{}, err
	}
	merged := Merged{System: system, Content: needed[0].content, Examples: e.examples(), Warning: incompleteness(e.Engine, parts)}
	if len(needed) > 1 {
		merged.Content = fileOf(system, e)
	}
	return merged, nil
}

// distinct returns the parts without duplicates, or an error if they cannot belong to one save of one cluster.
func distinct(parts []Part) (kept []Part, err error) {
	first := parts[0]
	settings, err := config.Parse([]byte(first.system.Config))
	if err != nil {
		return nil, unloadable(first.name, err)
	}
	for _, p := range parts {
		switch {
		case p.system.Type != first.system.Type:
			return nil, fmt.Errorf("%s and %s are not model files of one type", first.name, p.name)
		case p.system.Config != first.system.Config && !durable.Keeps(p.system.Type, p.system.Config, settings):
			return nil, fmt.Errorf("%s and %s have different configurations, so they are not parts of one model", first.name, p.name)
		case p.system.ID != first.system.ID && !(Cluster{Type: p.system.Type}).divided():
			return nil, fmt.Errorf("%s and %s were saved with different ids: name the files of one save", first.name, p.name)
		}
		copied := false
		for _, other := range kept {
			switch {
			case filepath.Clean(p.name) == filepath.Clean(other.name):
				return nil, fmt.Errorf("%s is named twice", p.name)
			case p.identified() && p.server == other.server:
				return nil, fmt.Errorf("%s and %s are both from the server %s: name the files of one save", other.name, p.name, p.server.Addr())
			case !p.identified() || !other.identified(): // different servers may have learned equal examples
				copied = copied || bytes.Equal(p.content, other.content)
			}
		}
		if !copied {
			kept = append(kept, p)
		}
	}
	return kept, nil
}

// savedLayout returns the layout that decides whose copy of a row takes precedence. It is empty if unknown, and for stat, which
// has no copies and would lose keys if the file names suggested a wrong ring.
func savedLayout(c Cluster, parts []Part) manifest.Layout {
	if !c.keyed() || c.Type == "stat" || slices.ContainsFunc(parts, func(p Part) bool { return !p.identified() }) {
		return manifest.Layout{}
	}
	var servers manifest.Servers
	for _, p := range parts {
		servers = append(servers, manifest.Server{Identity: p.server})
	}
	return byAddress(servers)
}

// incompleteness returns why e, which has the data of parts, may lack the data of further servers, or "".
func incompleteness(e engine.Engine, parts []Part) string {
	const remedy = "name the files of all its servers"
	if p, ok := e.(engine.Coverer); ok {
		if stored, total := p.Coverage(); stored < total {
			return fmt.Sprintf("this is only a part of a cluster's model, with the data of %d of its %d entries: %s", stored, total, remedy)
		}
	}
	// A part of a graph looks like a whole one, whatever its name.
	if p := parts[0]; len(parts) == 1 && (p.identified() || p.system.Type == "graph") {
		return fmt.Sprintf("if a server of a cluster has saved %s, it may be only a part of the model: %s", p.name, remedy)
	}
	return ""
}

func fileOf(system modelfile.System, e engine.Engine) []byte {
	packed := e.Pack(nil)
	return append(modelfile.Head(system, packed), packed...)
}
