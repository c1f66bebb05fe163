package evaluation

import (
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/learner/feedback/excerpt"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of what is kept of a mistake.
const (
	maxMistakes     = 20
	mistakePause    = time.Second // the least time between two kept mistakes, once there are enough
	mistakeFeatures = 12
)

// mistakes keeps the latest mistakes. Explaining them takes time, so some are left out if there are
// many. The mistakes of a batch are added while the model is only locked for reading.
type mistakes struct {
	mu   sync.Mutex
	list []mistake // the oldest first
	next time.Time
	skip int // mistakes to ignore without reading the time
}

// mistake is a mistake as get_evaluation returns it.
type mistake struct {
	at      float64 // Unix seconds
	encoded []byte  // the encoded mistake, including its time
}

// due reports whether a mistake should be explained and added.
func (m *mistakes) due(now func() time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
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
func (m *mistakes) add(now time.Time, d *datum.Datum, verdict, features []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.next = now.Add(mistakePause)
	at := seconds(now.UnixNano())
	b := mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 5), at)
	b = append(excerpt.Append(b, d), verdict...)
	b = appendFirst(b, features, mistakeFeatures)
	if len(m.list) == maxMistakes {
		m.list = m.list[:copy(m.list, m.list[1:])]
	}
	m.list = append(m.list, mistake{at, b})
}

// appendFirst appends a list of at most the first n elements of an encoded one.
func appendFirst(b, list []byte, n int) []byte {
	r := mpack.NewReader(list)
	d := mpack.Decode(&r)
	n = min(n, d.Array())
	b = mpack.AppendArrayHeader(b, n)
	for range n {
		b = append(b, mpack.Read(d, (*mpack.Reader).Object)...)
	}
	return b
}

// newestFirst returns a copy of the list.
func (m *mistakes) newestFirst() []mistake {
	m.mu.Lock()
	defer m.mu.Unlock()
	list := slices.Clone(m.list)
	slices.Reverse(list)
	return list
}

func seconds(nanoseconds int64) float64 { return float64(nanoseconds) / 1e9 }
