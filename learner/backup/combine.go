package backup

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Extract writes the whole model of a cluster to a file, for a standalone server.
func (a *Archive) Extract(c Cluster, name string) error {
	models, err := a.modelsOf(c)
	if err != nil {
		return err
	}
	system, model, err := combine(models, c.Type, &place{before: table(a.layout(c))})
	if err != nil {
		return err
	}
	return modelfile.Detailed(modelfile.Write(name, files.Private, system, model))
}

// Config returns the configuration with which the model of a cluster was learned.
func (a *Archive) Config(c Cluster) (string, error) {
	models, err := a.modelsOf(c)
	if err != nil {
		return "", err
	}
	f, err := read(models[0])
	if err != nil {
		return "", unloadable(models[0].name, err)
	}
	return f.System.Config, nil
}

// Whole returns the model file of a cluster.
func (a *Archive) Whole(c Cluster) (Merged, error) {
	models, err := a.modelsOf(c)
	if err != nil {
		return Merged{}, err
	}
	if a.merged != nil {
		return *a.merged, nil
	}
	system, e, err := unpackAll(models, c.Type, &place{before: table(a.layout(c))})
	if err != nil {
		return Merged{}, err
	}
	return Merged{System: system, Content: fileOf(system, e), Examples: e.examples()}, nil
}

// Choose returns the cluster whose model a command means: the one with the given name, or else the only one. typ may be empty.
func (a *Archive) Choose(typ, name string) (Cluster, error) {
	if err := a.checkSaved(typ, name); err != nil {
		return Cluster{}, err
	}
	all := a.Clusters()
	fitting := slices.DeleteFunc(slices.Clone(all), func(c Cluster) bool { return typ != "" && c.Type != typ })
	if named := slices.DeleteFunc(slices.Clone(fitting), func(c Cluster) bool { return c.Name != name }); len(named) == 1 {
		return named[0], nil
	}
	switch {
	case len(fitting) == 1:
		return fitting[0], nil
	case len(all) == 0:
		return Cluster{}, errors.New("the backup has no models")
	case len(fitting) == 0:
		return Cluster{}, fmt.Errorf("the backup has no model of the type %s, only %s", typ, Arguments(all))
	}
	return Cluster{}, fmt.Errorf("the backup has the models %s: write one to a file with jubatus cluster extract, and use that", Arguments(fitting))
}

// combine returns the packed model for the server at p: the data from models that belong to that server.
func combine(models []model, typ string, p *place) (system modelfile.System, packed []byte, err error) {
	system, e, err := unpackAll(models, typ, p)
	if err != nil {
		return system, nil, err
	}
	return system, e.Pack(nil), nil
}

// unpackAll is like combine, but returns an engine with the model.
func unpackAll(models []model, typ string, p *place) (system modelfile.System, e *unpacked, err error) {
	add := func(m model) error {
		f, err := read(m)
		if err == nil {
			err = f.CheckType(typ)
		}
		if err == nil && e == nil {
			system = f.System
			e, err = newEngine(typ, system.Config, p)
		}
		if err != nil {
			return err
		}
		p.from = m.server
		return e.add(f)
	}
	for _, p.strays = range []bool{false, true} {
		if p.strays && !e.findsStrays() {
			break // the engine never reads data that are not on their owners
		}
		for _, m := range models {
			if err := add(m); err != nil {
				return system, nil, unloadable(m.name, err)
			}
		}
	}
	return system, e, nil
}

// unpacked is an engine with the furthest positions in topics of the files that it has received.
type unpacked struct {
	engine.Engine
	positions positions.Map
}

// Pack implements engine.Engine.
func (e *unpacked) Pack(b []byte) []byte { return e.positions.AppendTrailer(e.Engine.Pack(b)) }

// examples returns how many examples the model has learned, or 0 if it does not count them.
func (e *unpacked) examples() uint64 {
	if counted, ok := e.Engine.(engine.Counter); ok {
		return counted.Examples()
	}
	return 0
}

// findsStrays reports whether servers with this engine find data that are not on their owners. e may be nil.
func (e *unpacked) findsStrays() bool {
	if e == nil {
		return false
	}
	switch e.Engine.(type) {
	case engine.Rejoiner, engine.Collector:
		return true
	}
	return false
}

func (e *unpacked) add(f *modelfile.File) error {
	r, err := f.Model()
	if err != nil {
		return err
	}
	reached, err := positions.ReadTrailer(r.Rest())
	if err != nil {
		return modelfile.Broken(err)
	}
	commit, err := e.Unpack(&r, engine.FromFile)
	if err != nil {
		return modelfile.Broken(err)
	}
	commit()
	e.positions.Merge(reached)
	return nil
}

func read(m model) (*modelfile.File, error) {
	b := make([]byte, m.Size())
	if _, err := io.ReadFull(io.NewSectionReader(m, 0, m.Size()), b); err != nil {
		return nil, fmt.Errorf("read the backup: %w", err)
	}
	return modelfile.Parse(b)
}

func newEngine(typ, text string, p *place) (*unpacked, error) {
	return buildEngine(typ, text, engine.Env{ID: p.self.Identity.String(), Cluster: p.ring != nil, Peers: p, Combine: true})
}

// buildEngine returns an engine that answers no calls. It completes env.
func buildEngine(typ, text string, env engine.Env) (*unpacked, error) {
	cfg, err := config.Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	factory, ok := engines.Lookup(typ)
	if !ok {
		return nil, fmt.Errorf("there is no engine %q", typ)
	}
	env.Now = time.Now
	env.Log = slog.New(slog.DiscardHandler)
	env.RemoteConfig = true
	e, err := factory(cfg, env)
	if err != nil {
		return nil, err
	}
	return &unpacked{Engine: e, positions: positions.Map{}}, nil
}

// table returns the table of a layout, or nil if it is empty.
func table(l manifest.Layout) *manifest.Table {
	if len(l.Tokens) == 0 {
		return nil
	}
	return new(l.Table())
}

// place is the place of a server on the ring, for an engine that combines models.
type place struct {
	engine.Alone
	ring *manifest.Table // nil for a standalone server, which gets everything
	self manifest.Server

	// A saved model can have outdated data of keys that its server no longer owned, because other servers had joined.
	before *manifest.Table // the ring under which the models were saved; nil if all their data count
	from   manifest.Server // the server whose model is being added
	strays bool            // whether to add the data that from did not own, instead of those that it did
}

// Owns implements engine.Peers.
func (p *place) Owns(key []byte, n int) bool {
	owns := func(t *manifest.Table, s manifest.Server) bool { return t == nil || t.Owns(owner(s), key, n) }
	return owns(p.ring, p.self) && owns(p.before, p.from) != p.strays
}

// Strays implements engine.Ring.
func (p *place) Strays() bool { return p.strays }
