package classifier

import (
	"fmt"
	"iter"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	// defaultMaxLabels is above the sizes of real taxonomies. Each example and each answer cost time for every label.
	defaultMaxLabels = 50000
	// maxUnchecked is the most examples that are learned without a look at the number of labels, which needs the model's lock.
	maxUnchecked = 1000
)

// labelLimit refuses the calls that would give the method adaptive too many labels. It is a check of new input, so a model
// can exceed it: by loading, a replay or a MIX, and slightly by concurrent calls.
type labelLimit struct {
	max   int
	count func() int
	has   func(label []byte) bool

	unchecked atomic.Int64 // how many further examples fit, whatever their labels are
}

// read reads the parameter max_labels.
func (l *labelLimit) read(parameter *config.Reader) {
	if n, given := parameter.OptInt("max_labels"); given {
		l.max = int(n)
	}
}

// validate returns an error if the parameter is out of range.
func (l *labelLimit) validate() error {
	if l.max <= 0 {
		return config.InvalidParameter("0 < max_labels")
	}
	return nil
}

// labelsOf returns the labels in the arguments of a call. They end where the arguments are malformed, which the handler reports.
type labelsOf func(args mpack.Reader) iter.Seq[[]byte]

// guard makes the handlers that add labels obey the limit.
func (l *labelLimit) guard(handlers map[string]engine.Handler) {
	for method, read := range map[string]labelsOf{"train": labelsOfExamples, "set_label": labelAt(0), "label": labelAt(1)} {
		handle := handlers[method]
		handlers[method] = func(c *engine.Call) error {
			if err := l.check(c, read); err != nil {
				return err
			}
			return handle(c)
		}
	}
}

// check returns an error if the model has no room for the new labels of a call.
func (l *labelLimit) check(c *engine.Call, read labelsOf) error {
	if c.Replaying() {
		return nil
	}
	n := 1
	if args := c.Args; args.Kind() == mpack.Array { // only train has a list
		n, _ = args.ArrayHeader()
	}
	if l.unchecked.Add(-int64(n)) >= 0 {
		return nil
	}

	c.RLock()
	defer c.Unlock()
	room := l.max - l.count()
	l.unchecked.Store(int64(min(room-n, maxUnchecked)))
	if n <= room {
		return nil
	}

	added := map[string]bool{}
	for label := range read(c.Args) {
		if l.has(label) {
			continue
		}
		if added[string(label)] = true; len(added) > room {
			return fmt.Errorf("a model may have %d labels, so there is no room for %.40q, and nothing was learned. "+
				"If the labels are ids or quantities, use nearest_neighbor or regression. Otherwise raise the parameter max_labels", l.max, label)
		}
	}
	return nil
}

// labelsOfExamples is the labelsOf for a list of [label, datum].
func labelsOfExamples(args mpack.Reader) iter.Seq[[]byte] {
	n, _ := args.ArrayHeader()
	return func(yield func([]byte) bool) {
		for range n {
			example := args
			if _, err := example.ArrayHeader(); err != nil || args.Skip() != nil {
				return
			}
			if label, err := example.Raw(); err != nil || !yield(label) {
				return
			}
		}
	}
}

// labelAt returns the labelsOf for a method whose label is the argument at a position.
func labelAt(position int) labelsOf {
	return func(args mpack.Reader) iter.Seq[[]byte] {
		return func(yield func([]byte) bool) {
			for range position {
				if args.Skip() != nil {
					return
				}
			}
			if label, err := args.Raw(); err == nil {
				yield(label)
			}
		}
	}
}
