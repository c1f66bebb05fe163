package harness

import (
	"math"
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc"
)

// BurstConfig has windows of five batches of 10 seconds.
const BurstConfig = `{"method": "burst", "parameter": {"window_batch_size": 5, "batch_interval": 10,
  "max_reuse_batch_num": 5, "costcut_threshold": -1, "result_window_rotate_size": 20}}`

// BurstClient is a client of a burst server or proxy.
type BurstClient struct {
	T    testing.TB
	RPC  *rpc.Client
	Name string // the cluster's name
}

// Call makes a call that must succeed.
func (s BurstClient) Call(method string, args ...goldentest.Value) goldentest.Value {
	s.T.Helper()
	answer, err := s.RPC.Call(s.T.Context(), method, goldentest.Append(nil, append(goldentest.List{s.Name}, args...)))
	if err != nil {
		s.T.Fatalf("%s: %v", method, err)
	}
	v, err := goldentest.Decode(answer)
	if err != nil {
		s.T.Fatalf("%s: %v", method, err)
	}
	return v
}

// Watch adds keywords.
func (s BurstClient) Watch(keywords ...string) {
	s.T.Helper()
	for _, k := range keywords {
		if added := s.Call("add_keyword", goldentest.List{k, 2.0, 1.0}); added != true {
			s.T.Errorf("adding %s: %v", k, added)
		}
	}
}

// BurstBatch is a batch of a window in results.
type BurstBatch struct {
	all, relevant int64
	weight        float64
}

// Window returns a server's window of a keyword at a position.
func (s BurstClient) Window(keyword string, pos float64) (start float64, batches []BurstBatch) {
	s.T.Helper()
	w := s.Call("get_result_at", keyword, pos).(goldentest.List)
	for _, b := range w[1].(goldentest.List) {
		b := b.(goldentest.List)
		batches = append(batches, BurstBatch{b[0].(int64), b[1].(int64), b[2].(float64)})
	}
	return w[0].(float64), batches
}

// Bursts returns the keywords that are in a burst at a position.
func (s BurstClient) Bursts(pos float64) (keywords []string) {
	s.T.Helper()
	for _, e := range s.Call("get_all_bursted_results_at", pos).(goldentest.Map) {
		keywords = append(keywords, e.Key.(string))
	}
	slices.Sort(keywords)
	return keywords
}

// AddBatch adds the 50 documents of a batch of 10 seconds. Every keyword is in
// one of 20 documents, or in eight of 20 during a burst.
func (s BurstClient) AddBatch(number int, keywords []string, bursting ...string) {
	s.T.Helper()
	const documents = 50
	var docs goldentest.List
	for i := range documents {
		text := "nothing new"
		for j, k := range keywords {
			often := slices.Contains(bursting, k)
			if n := (i + 3*j) % 20; n == 0 || often && n < 8 {
				text += " and " + k
			}
		}
		docs = append(docs, goldentest.List{float64(number)*10 + float64(i)/6, text})
	}
	if n := s.Call("add_documents", docs); n != int64(documents) {
		s.T.Errorf("%v of %d documents were counted", n, documents)
	}
}

// Has checks that the windows of a keyword have bursts in the given batches
// only.
func (s BurstClient) Has(keyword string, from, to int, burst ...int) {
	s.T.Helper()
	for number := from; number < to; number++ {
		start, batches := s.Window(keyword, float64(number)*10+5)
		at := number - int(math.Round(start/10))
		if at < 0 || at >= len(batches) {
			s.T.Errorf("%s: batch %d is not in the window at %v", keyword, number, start)
			continue
		}
		if b := batches[at]; b.all != 50 || (b.weight > 0) != slices.Contains(burst, number) {
			s.T.Errorf("%s: batch %d is %+v", keyword, number, b)
		}
	}
}

// Streams returns clients of all servers of the group.
func (g *Group) Streams(t testing.TB) (all []BurstClient) {
	t.Helper()
	for _, s := range g.Servers {
		all = append(all, BurstClient{t, s.Dial(t), g.Name})
	}
	return all
}
