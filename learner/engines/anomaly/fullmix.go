package anomaly

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Mixables implements vectors.Model.
func (l *fullLOF) Mixables() []engine.Mixable {
	list := []engine.Mixable{l.stats}
	for _, m := range l.index.Mixables() {
		n := nested{Mixable: m, l: l}
		if p, ok := m.(engine.Pusher); ok {
			list = append(list, nestedPusher{n, p})
		} else {
			list = append(list, n)
		}
	}
	return list
}

// nested is the mixable for the rows of the index, which MIX exchanges after
// the statistics.
type nested struct {
	engine.Mixable
	l *fullLOF
}

// Requeue implements engine.Requeuer.
func (n nested) Requeue() {
	if k, ok := n.Mixable.(engine.Requeuer); ok {
		k.Requeue()
	}
}

// Put implements engine.Mixable. It removes rows without statistics, because
// other rows could not be compared with them. Such rows result if one server
// removes a row while another one still shares it.
func (n nested) Put(r *mpack.Reader) (ok bool, err error) {
	ok, err = n.Mixable.Put(r)
	n.l.removeTaken()
	return ok, err
}

func (l *fullLOF) removeTaken() {
	for _, id := range l.taken {
		if !l.has([]byte(id)) {
			l.index.Remove([]byte(id))
		}
	}
	l.taken = l.taken[:0]
}

// nestedPusher is nested for rows that push mixers can exchange, too. As those mixers do not
// exchange statistics, each server computes them itself.
type nestedPusher struct {
	nested
	engine.Pusher
}

// Push implements engine.Pusher.
func (n nestedPusher) Push(diff *mpack.Reader) error {
	err := n.Pusher.Push(diff)
	n.l.adopt()
	return err
}

// adopt computes the statistics of rows that have none.
func (l *fullLOF) adopt() {
	l.affected.reset()
	for _, id := range l.index.Rows.All {
		if !l.has(id) {
			l.affected.add(l.stats.Row(id))
		}
	}
	l.refresh()
}
