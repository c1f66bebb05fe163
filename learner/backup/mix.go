package backup

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// mixParts returns the parts as their servers would have saved them after another MIX. Those that had mixed most
// often come last. Only one model is unpacked at a time.
func mixParts(parts []Part) ([]Part, error) {
	reached := positions.Map{}
	folded, versions, err := foldParts(parts, reached)
	if err != nil {
		return nil, err
	}
	mixed := slices.Clone(parts)
	for i, p := range parts {
		// A row that arrives twice does no harm, but a change of weights does.
		if !slices.Equal(versions[p.name], versions[parts[0].name]) && !(Cluster{Type: p.system.Type}).divided() {
			return nil, fmt.Errorf("%s and %s cannot be merged: they are not from one model, or it mixed while they were saved. "+
				"Pause its updates, and save it again", parts[0].name, p.name)
		}
		if mixed[i].content, err = p.put(folded, reached); err != nil {
			return nil, unloadable(p.name, err)
		}
	}
	slices.SortStableFunc(mixed, func(a, b Part) int { return slices.Compare(versions[a.name], versions[b.name]) })
	return mixed, nil
}

// foldParts returns the combined diff for each mixable, and the versions of the mixables by the name of each part. It merges the
// parts' positions in topics into reached.
func foldParts(parts []Part, reached positions.Map) (folded [][]byte, versions map[string][]uint64, err error) {
	var folds []engine.Fold
	versions = map[string][]uint64{}
	for _, p := range parts {
		e, err := p.open()
		if err != nil {
			return nil, nil, unloadable(p.name, err)
		}
		reached.Merge(e.positions)
		for i, m := range e.Mixables() {
			if i == len(folds) {
				folds = append(folds, m.NewFold())
			}
			versions[p.name] = append(versions[p.name], m.Version())
			if err := engine.FoldDiff(folds[i], m); err != nil {
				return nil, nil, unloadable(p.name, err)
			}
		}
	}
	for _, f := range folds {
		folded = append(folded, engine.AppendResult(nil, f))
	}
	return folded, versions, nil
}

// put returns the content of the part's file after a MIX with these results.
func (p Part) put(folded [][]byte, reached positions.Map) ([]byte, error) {
	e, err := p.open()
	if err != nil {
		return nil, err
	}
	for _, m := range e.Mixables() {
		m.Diff(nil) // marks the updates as sent, so that Put replaces them
	}
	for i, m := range e.Mixables() {
		diff := mpack.NewReader(folded[i])
		if _, err := engine.PutResult(m, &diff); err != nil { // mixParts has compared the versions
			return nil, err
		}
	}
	e.positions = reached
	return fileOf(p.system, e), nil
}

// open returns an engine with the part's model, as its server had it.
func (p Part) open() (*unpacked, error) {
	f, err := modelfile.Parse(p.content)
	if err != nil {
		return nil, err
	}
	env := engine.Env{ID: p.name, Cluster: true, CompatibilityMode: true, Peers: engine.Alone{}}
	if p.identified() {
		env.ID = p.server.String()
	}
	e, err := buildEngine(f.System.Type, f.System.Config, env)
	if err != nil {
		return nil, err
	}
	return e, e.add(f)
}
