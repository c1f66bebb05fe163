package evaluation

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/internal/excerpt"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of what is kept of a mistake.
const (
	maxMistakes     = 20
	mistakePause    = time.Second // between two that are kept, once there are enough
	mistakeFeatures = 12
)

// mistakes keeps the latest mistakes. Explaining them takes time, so that it
// leaves out some if there are many.
type mistakes struct {
	list []mistake // the oldest first
	next time.Time
	skip int // mistakes to ignore without reading the time
}

// mistake is a mistake as get_evaluation returns it.
type mistake struct {
	at      float64 // Unix seconds
	encoded []byte  // with the time
}

// due reports whether a mistake should be explained and added.
func (m *mistakes) due(now func() time.Time) bool {
	if len(m.list) < maxMistakes {
		return true
	}
	if m.skip > 0 {
		m.skip--
		return false
	}
	if left := m.next.Sub(now()); left > 0 && left <= mistakePause {
		m.skip = 31
		return false
	}
	return true
}

// add adds a mistake; verdict is the encoded right answer, followed by the one
// that was given.
func (m *mistakes) add(now time.Time, d *datum.Datum, verdict []byte, features []Feature) {
	m.next = now.Add(mistakePause)
	at := seconds(now.UnixNano())
	b := mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 5), at)
	b = append(excerpt.Append(b, d), verdict...)
	b = AppendFeatures(b, features[:min(len(features), mistakeFeatures)])
	if len(m.list) == maxMistakes {
		m.list = m.list[:copy(m.list, m.list[1:])]
	}
	m.list = append(m.list, mistake{at, b})
}

func seconds(nanoseconds int64) float64 { return float64(nanoseconds) / 1e9 }
