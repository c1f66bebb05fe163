package anomaly

import (
	"github.com/jubatus/jubatus-go/learner/search/similar"
)

// DropUnusable removes the values that update would refuse from a loaded model, and
// describes them. light_lof stores no values, so it removes their rows.
func (a *Anomaly) DropUnusable() []string {
	switch l := a.Model.(type) {
	case *fullLOF:
		return similar.DropUnusableValues(l.index, l.discard, l.restore)
	case *lightLOF:
		return similar.DropUnusableRows(l.index, func(id []byte) {
			l.drop(id)
			if l.unlearner != nil {
				l.unlearner.Remove(id)
			}
		})
	}
	return nil
}
