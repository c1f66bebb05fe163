package stat

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// DropUnusable removes the values that push would refuse from a loaded model, and
// describes them. The sums are computed again: a NaN stays in them after it has left the window.
func (s *Stat) DropUnusable() (dropped []string) {
	old, w := s.window, newWindow(s.window.size)
	for i := old.first; i < old.next; i++ {
		e := old.at(i)
		if key := old.list[e.key].name; finite.Ok(e.value) {
			w.append([]byte(key), e.value, e.when)
		} else {
			dropped = append(dropped, fmt.Sprintf("%.100q = %v", key, e.value))
		}
	}
	for i := range old.list {
		k := &old.list[i]
		if kept := w.find([]byte(k.name)); kept != nil && kept.n == k.n && k.squares-k.squares != 0 {
			dropped = append(dropped, fmt.Sprintf("earlier values in the sums of %.100q", k.name))
		}
	}
	s.window = w
	return dropped
}
