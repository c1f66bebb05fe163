package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// rewriting is a workload that sets and removes the values of a few keys again and again. Owners order such changes by time.
type rewriting struct {
	*clockSchedule
	table
	writes map[string][]write // by key; those without a time are from earlier rounds
	last   int                // the last value
}

// table accesses a number for each key. That of a missing key is 0.
type table struct {
	keys   []string
	set    func(key string, value int) error
	remove func(key string) error // nil if a key cannot be used again after that
	get    func(key string) (int, error)
}

// write is a change of a key.
type write struct {
	value int
	at    time.Time
	acked bool
}

func someKeys() (keys []string) {
	for i := range 12 {
		keys = append(keys, fmt.Sprint("k", i))
	}
	return keys
}

func (s *clockSchedule) rowTable() table {
	c := s.at(proxyAddr)
	return table{
		keys: someKeys(),
		set: func(key string, value int) error {
			_, err := c.get("update_row", key, []any{[]any{}, []any{[]any{"x", float64(value)}}, []any{}})
			return err
		},
		remove: func(key string) error {
			_, err := c.get("clear_row", key)
			return err
		},
		get: func(key string) (value int, err error) {
			row, err := c.get("decode_row", key)
			if err != nil {
				return 0, err
			}
			for _, pair := range row.(goldentest.List)[1].(goldentest.List) {
				value = int(pair.(goldentest.List)[1].(float64))
			}
			return value, nil
		},
	}
}

func (s *clockSchedule) namedNodeTable() table {
	c := s.at(proxyAddr)
	return table{
		keys: someKeys(),
		set: func(key string, value int) error {
			_, err := c.get("update_node", key, map[string]string{"x": strconv.Itoa(value)})
			return err
		},
		remove: func(key string) error {
			_, err := c.get("remove_node", key)
			return err
		},
		get: func(key string) (value int, err error) {
			node, err := c.get("get_node", key)
			if err != nil && strings.Contains(err.Error(), "there is no node") {
				return 0, nil
			} else if err != nil {
				return 0, err
			}
			for _, property := range node.(goldentest.List)[0].(goldentest.Map) {
				value, err = strconv.Atoi(property.Value.(string))
			}
			return value, err
		},
	}
}

// numberedNodeTable creates the nodes of a graph of edition 1.
func (s *clockSchedule) numberedNodeTable() table {
	t := s.namedNodeTable()
	t.remove = nil
	for i := range t.keys {
		id, err := s.at(proxyAddr).get("create_node")
		check(s.t, err)
		t.keys[i] = id.(string)
	}
	return t
}

func rewriteRows(s *clockSchedule) workload          { return s.rewrite(s.rowTable) }
func rewriteNamedNodes(s *clockSchedule) workload    { return s.rewrite(s.namedNodeTable) }
func rewriteNumberedNodes(s *clockSchedule) workload { return s.rewrite(s.numberedNodeTable) }

func (s *clockSchedule) rewrite(open func() table) workload {
	s.startSome()
	r := &rewriting{clockSchedule: s, table: open(), writes: map[string][]write{}}
	for _, key := range r.keys {
		r.writes[key] = []write{{}}
	}
	return r
}

func (r *rewriting) call() {
	for _, i := range r.random.Perm(len(r.keys))[:4] {
		key, w := r.keys[i], write{at: time.Now()}
		var err error
		if r.remove != nil && r.random.IntN(3) == 0 {
			err = r.remove(key)
		} else {
			r.last++
			w.value = r.last
			err = r.set(key, w.value)
		}

		r.note("write %d to %s: %s", w.value, key, outcome(err))
		w.acked = err == nil
		r.writes[key] = append(r.writes[key], w)
		time.Sleep(10 * time.Millisecond)
	}
}

// allowed returns the values that a key may have: that of its last ordered write, and of any later or failed one.
func (r *rewriting) allowed(key string) []int {
	var values, failed []int
	for _, w := range r.writes[key] {
		switch {
		case w.at.IsZero():
			values = append(values, w.value)
		case !w.acked: // it may arrive at any time
			failed = append(failed, w.value)
		case r.ordered(w.at):
			values = []int{w.value}
		case r.behind(w.at): // it can lose against any removal, even after it has replaced a later value
			values = append(values, w.value, 0)
		default:
			values = append(values, w.value)
		}
	}
	return append(values, failed...)
}

// behind reports whether a clock was behind at some time since at.
func (r *rewriting) behind(at time.Time) bool {
	return slices.ContainsFunc(r.episodes, func(e *episode) bool { return e.offset < 0 && e.end.After(at) })
}

func (r *rewriting) judge() {
	r.compare()
	time.Sleep(15 * time.Second) // owners compare again
	for _, key := range r.keys {
		got, err := r.get(key)
		if want := r.allowed(key); err != nil || !slices.Contains(want, got) {
			r.t.Errorf("%s has the value %d, %v, want one of %v", key, got, err, want)
		}
		r.writes[key] = append(r.dormant(key), write{value: got})
	}
}

// dormant returns the values that a retired server may have with a wrong time. They can prevail if it returns while a clock
// is ahead again, which keeps it from correcting them.
func (r *rewriting) dormant(key string) (values []write) {
	if !slices.ContainsFunc(r.machines, func(m *machine) bool { return down(m) && hasState(m) }) {
		return nil
	}
	for _, w := range r.writes[key] {
		if !w.at.IsZero() && !r.ordered(w.at) {
			values = append(values, write{value: w.value})
		}
	}
	return values
}
