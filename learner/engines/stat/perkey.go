package stat

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/updateid"
)

// perKey is the engine of edition 2, in which each key has its own window. Statistics are computed
// from the values when a client asks, so no rounding errors accumulate.
type perKey struct {
	env           engine.Env
	size, maxKeys int64
	mixables      []engine.Mixable

	windows  map[string]*series
	removals removals
	shared   spread // the sum over all servers; see Stat.shared

	// hasCopies is set once another server may have some of the same values, because keys have two owners.
	hasCopies bool

	// The remaining fields are not part of the model.

	// refused counts the calls of push beyond maxKeys since the start.
	refused uint64

	// shareName is the name of the engine.Share used for the last diff, and shareNumber counts how often it has changed.
	shareName   string
	shareNumber uint64
}

const defaultMaxKeys = 100_000

func newPerKey(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	o := config.Read(cfg, "")
	s := &perKey{env: env, size: o.Int64("window_size"), maxKeys: defaultMaxKeys, windows: map[string]*series{}}
	if n, ok := o.OptInt64("max_keys"); ok {
		s.maxKeys = n
	}
	switch err := o.Err(); {
	case err != nil:
		return nil, err
	case s.size < 1:
		return nil, config.InvalidParameter("1 <= window_size")
	case s.maxKeys < 1:
		return nil, config.InvalidParameter("1 <= max_keys")
	}
	s.mixables = sharing(s.spreadForDiff, &s.shared)
	return s, nil
}

// Coverage is like Stat.Coverage.
func (s *perKey) Coverage() (stored, total int) { return int(s.spread().n), int(s.shared.n) }

// Handlers implements engine.Engine.
func (s *perKey) Handlers() map[string]engine.Handler {
	values := sampler(s.sample)
	return map[string]engine.Handler{
		"push":       s.push,
		"count":      engine.Do1(s.count),
		"sum":        values.statistic(sample.sum),
		"mean":       values.statistic(sample.mean),
		"stddev":     values.statistic(sample.deviation),
		"max":        values.statistic(sample.max),
		"min":        values.statistic(sample.min),
		"quantile":   values.quantile,
		"moment":     engine.Do3(s.moment),
		"entropy":    engine.Do1(s.entropy),
		"remove_key": s.removeKey,
		"clear":      engine.Do0(s.clear),

		listKeys: s.list,
		getKeys:  s.get,
		putKeys:  s.put,
	}
}

func (s *perKey) push(c *engine.Call) error {
	declared := c.Args.Rest()
	key, value, err := readPush(&c.Args)
	if err != nil {
		return err
	}
	tag, tagged := s.tagOf(c, "push", declared)

	c.Acquire()
	w := s.windows[string(key)]
	if w == nil && !s.hasRoom(tag) {
		if !c.Replaying() {
			s.refused++
		}
		return fmt.Errorf("%w %.100q: this server has %d keys, and max_keys is %d; "+
			"delete others with remove_key, or raise max_keys", outcome.KeysFull, key, len(s.windows), s.maxKeys)
	}
	c.Out = mpack.AppendBool(c.Out, true)

	// A proxy retries a call after a lost connection, and the server may have collected the value before the call came.
	if tagged && w.has(tag) {
		return nil
	}
	if w == nil {
		w = s.window(key)
	}
	w.values.push(value, s.size)

	previous := later(w.latest(), s.removals.byKey[string(key)])
	switch {
	case tagged:
		w.stamps.push(previous.next(tag), s.size)
		s.hasCopies = true
	case previous != stamp{}:
		// Unstamped values cannot follow stamped ones. The id must be the same in a replay.
		w.stamps.push(previous.next(updateid.Tag{ID: previous.time + 1}), s.size)
	}
	return nil
}

// tagOf returns the tag of an update, whose declared arguments have just been read. declared is what c.Args had before.
// tagged is false if the key has only one owner.
func (s *perKey) tagOf(c *engine.Call, method string, declared []byte) (tag updateid.Tag, tagged bool) {
	surplus := c.Args.Rest()
	tag, tagged = updateid.Read(surplus)
	if tagged || c.Replaying() || !engine.Doubled(s.env.Peers) {
		return tag, tagged
	}

	// A client has called this server directly. The owners can only collect its update if the update has a tag.
	tag = updateid.New(s.env.Now())
	tag.Owners = copies
	var args [][]byte
	for r := mpack.NewReader(declared); r.Len() > len(surplus); {
		arg, _ := r.Object() // the argument has already been read successfully
		args = append(args, arg)
	}
	c.Instead(method, append(args, tag.Append(nil))...)
	return tag, true
}

// hasRoom reports whether the push with a tag, which may be zero, can add a key.
func (s *perKey) hasRoom(tag updateid.Tag) bool {
	return tag.Admitted || int64(len(s.windows)/int(max(tag.Owners, 1))) < s.maxKeys
}

// window returns the window of a key, and adds it if necessary.
func (s *perKey) window(key []byte) *series {
	w := s.windows[string(key)]
	if w == nil {
		w = new(series)
		s.windows[string(key)] = w
	}
	return w
}

func (s *perKey) sample(key []byte) (sample, error) {
	if w := s.windows[string(key)]; w != nil {
		return w.values.list(), nil
	}
	return nil, errNoValues(key)
}

func (s *perKey) count(key []byte) (uint64, error) {
	if w := s.windows[string(key)]; w != nil {
		return uint64(w.values.len()), nil
	}
	return 0, nil
}

func (s *perKey) moment(key []byte, degree int32, center float64) (float64, error) {
	if degree < 0 {
		return 0, fmt.Errorf("the degree must be at least 0, not %d", degree)
	}
	values, err := s.sample(key)
	if err != nil {
		return 0, err
	}
	m := values.moment(degree, center)
	if math.IsNaN(m) || math.IsInf(m, 0) {
		return 0, fmt.Errorf("the moment of degree %d about %v is not a finite number", degree, center)
	}
	return m, nil
}

// entropy returns the entropy of all keys. It ignores its argument.
func (s *perKey) entropy([]byte) (float64, error) {
	all := s.shared
	if all.n == 0 || !s.env.Cluster {
		all = s.spread()
	}
	if all.n == 0 || all.e >= all.n*math.Log(all.n) { // at most one key
		return 0, nil
	}
	return max(all.entropy(), 0), nil
}

// spread returns the spread of all keys on this server.
func (s *perKey) spread() spread { return s.spreadOf(func(string, *series) bool { return true }) }

// spreadForDiff returns the spread of the keys that this server contributes to a MIX. Only one of a key's owners does.
func (s *perKey) spreadForDiff() spread {
	if !engine.Doubled(s.env.Peers) {
		return s.spread()
	}

	share := s.env.Peers.Share()
	if share.Name != s.shareName {
		s.shareName = share.Name
		s.shareNumber++
	}
	return s.spreadOf(func(key string, w *series) bool {
		if w.countedIn != s.shareNumber {
			w.counted, w.countedIn = share.Has([]byte(key)), s.shareNumber
		}
		return w.counted
	})
}

// spreadOf adds up the keys for which counts returns true, grouped by their numbers of values, so that rounding does not depend
// on map order.
func (s *perKey) spreadOf(counts func(key string, w *series) bool) (all spread) {
	keys := map[int]int{}
	for key, w := range s.windows {
		if counts(key, w) {
			keys[w.values.len()]++
		}
	}
	for _, n := range slices.Sorted(maps.Keys(keys)) {
		values := float64(n * keys[n])
		all.e += float64(values * math.Log(float64(n)))
		all.n += values
	}
	return all
}

func (s *perKey) removeKey(c *engine.Call) error {
	declared := c.Args.Rest()
	key, err := c.Args.Raw()
	if err != nil {
		return err
	}
	tag, tagged := s.tagOf(c, "remove_key", declared)

	c.Acquire()
	w, previous := s.windows[string(key)], s.removals.byKey[string(key)]
	if replaying := tagged && previous.id == tag.ID; replaying {
		c.Out = mpack.AppendBool(c.Out, false)
		return nil
	}
	if tagged {
		s.removals.set(string(key), later(w.latest(), previous).next(tag))
		s.hasCopies = true
	}
	delete(s.windows, string(key))
	c.Out = mpack.AppendBool(c.Out, w != nil)
	return nil
}

func (s *perKey) clear() (bool, error) {
	s.windows, s.shared = map[string]*series{}, spread{}
	s.removals, s.hasCopies = removals{}, false
	return true, nil
}

// Status implements engine.Engine.
func (s *perKey) Status(set func(key, value string)) {
	set("storage", "stat")
	set("num_keys", strconv.Itoa(len(s.windows)))
	set("max_keys", strconv.FormatInt(s.maxKeys, 10))
	set("num_refused_pushes", strconv.FormatUint(s.refused, 10))
}

// Mixables implements engine.Engine.
func (s *perKey) Mixables() []engine.Mixable { return s.mixables }

// Empty reports whether there are no values.
func (s *perKey) Empty() bool { return len(s.windows) == 0 }

// KeepsOwn implements engine.Keeper.
func (s *perKey) KeepsOwn() {}
