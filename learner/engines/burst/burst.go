// Package burst detects when keywords suddenly become frequent in a stream of
// documents. Each document has a position, such as a time. Documents are
// counted in batches of positions, and a window is a fixed number of
// consecutive batches. The method baseline compares each batch with the normal
// rate of a keyword.
//
// With the original's method, an automaton determines the batches of a window in
// which a keyword is in a burst, and how strong the burst is. In a cluster, all
// servers have all keywords, and the hash ring assigns each keyword to two
// servers that process it.
package burst

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Burst is the engine of the burst service with the original's method.
type Burst struct {
	options options
	peers   engine.Peers // nil without peers; then every keyword is processed
	combine bool         // see engine.Env.Combine

	byName     map[string]*keyword
	keywords   []*keyword              // in the order of their names
	scanner    atomic.Pointer[scanner] // finds the processed keywords; nil when they have changed
	generation uint64                  // the generation of the ring by which keywords were assigned; 0 if they were not
	reassigned bool                    // whether the assignment has changed since it was journaled
	automaton  *automaton
	scratch    sync.Pool // of *scratch
	mixable    mixable
	uncounted  lossWarning

	// pending is set between a diff and the put that follows it, which must not
	// restore keywords that were removed meanwhile.
	pending bool
	removed map[string]struct{}
}

// New builds the engine from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	e, cfg, err := edition.Read(cfg)
	if err != nil {
		return nil, err
	}
	if method, ok := cfg.Member("method"); ok && method.Str == "baseline" && e >= edition.Second {
		return newBaseline(cfg, env)
	}
	o, err := readOptions(cfg)
	if err != nil {
		return nil, err
	}
	b := &Burst{options: o, peers: env.Peers, combine: env.Combine, byName: map[string]*keyword{}, automaton: newAutomaton(&o)}
	b.mixable = newMixable(b)
	b.uncounted = lossWarning{env: env, format: uncountedWarning}
	return b, nil
}

// Handlers implements engine.Engine.
func (b *Burst) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"add_documents":              b.addDocuments,
		"count_documents":            func(*engine.Call) error { return outcome.NoMethod }, // MIX cannot add up counts
		"get_result":                 func(c *engine.Call) error { return b.getResult(c, true) },
		"get_result_at":              func(c *engine.Call) error { return b.getResult(c, false) },
		"get_all_bursted_results":    func(c *engine.Call) error { return b.getBursts(c, true) },
		"get_all_bursted_results_at": func(c *engine.Call) error { return b.getBursts(c, false) },
		"get_all_keywords":           engine.Append0(b.allKeywords),
		"add_keyword":                b.addKeyword,
		"remove_keyword":             engine.Do1(b.removeKeyword),
		"remove_all_keywords":        engine.Do0(b.clear),
		"clear":                      engine.Do0(b.clear),
	}
}

// readKeyword reads [keyword, scaling, gamma].
func readKeyword(r *mpack.Reader) (*keyword, error) {
	k := newKeyword("", 0, 0)
	d := mpack.Decode(r)
	d.Fields(&k.name, &k.scaling, &k.gamma)
	d.Fail(k.check())
	return k, d.Err()
}

// addKeyword adds a keyword unless it exists.
func (b *Burst) addKeyword(c *engine.Call) error {
	k, err := readKeyword(&c.Args)
	if err != nil {
		return err
	}
	c.Acquire()
	added := b.byName[k.name] == nil
	if added {
		b.enter(k, b.ownsNew(c, k))
	}
	c.Out = mpack.AppendBool(c.Out, added)
	return nil
}

func (b *Burst) allKeywords(out []byte) []byte { return appendKeywords(out, b.keywords) }

// appendKeywords appends [[keyword, scaling, gamma]…].
func appendKeywords(out []byte, keywords []*keyword) []byte {
	out = mpack.AppendArrayHeader(out, len(keywords))
	for _, k := range keywords {
		out = mpack.AppendArrayHeader(out, 3)
		out = mpack.AppendRaw(out, k.name)
		out = mpack.AppendFloat64(out, k.scaling)
		out = mpack.AppendFloat64(out, k.gamma)
	}
	return out
}

func (b *Burst) removeKeyword(name string) (removed bool, err error) {
	k, ok := b.byName[name]
	if !ok {
		return false, nil
	}
	delete(b.byName, name)
	i, _ := slices.BinarySearchFunc(b.keywords, name, byName)
	b.keywords = slices.Delete(b.keywords, i, i+1)
	if k.processed {
		b.scanner.Store(nil)
	}
	b.noteRemoved(name)
	return true, nil
}

func (b *Burst) clear() (bool, error) {
	for _, k := range b.keywords {
		b.noteRemoved(k.name)
	}
	b.reset(nil)
	return true, nil
}

// Status implements engine.Engine.
func (b *Burst) Status(set func(key, value string)) {
	var all, processed []string
	for _, k := range b.keywords {
		all = append(all, k.name)
		if k.processed {
			processed = append(processed, k.name)
		}
	}
	set("all_keywords", strings.Join(all, ","))
	set("processed_keywords", strings.Join(processed, ","))
}

// enter adds a new keyword, which is processed here or not.
func (b *Burst) enter(k *keyword, processed bool) {
	b.byName[k.name] = k
	i, _ := slices.BinarySearchFunc(b.keywords, k.name, byName)
	b.keywords = slices.Insert(b.keywords, i, k)
	if processed {
		b.process(k, 0)
	}
}

func byName(k *keyword, name string) int { return strings.Compare(k.name, name) }

// reset replaces all keywords.
func (b *Burst) reset(keywords []*keyword) {
	b.keywords = keywords
	b.byName = make(map[string]*keyword, len(keywords))
	for _, k := range keywords {
		b.byName[k.name] = k
	}
	b.scanner.Store(nil)
}

// recompute computes all results that are not current.
func (b *Burst) recompute() {
	for _, k := range b.keywords {
		if k.dirty {
			k.recompute(&b.options, b.automaton)
		}
	}
}
