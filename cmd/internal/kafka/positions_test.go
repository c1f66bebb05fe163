package kafka

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

func TestResume(t *testing.T) {
	own := func(origin int64) string { return claim{"t", "m", origin, true}.metadata(true, "") }
	committed := func(offset int64, metadata string) *commit { return &commit{offset: offset, metadata: metadata} }
	at := func(offset int64) *positions.Position { return &positions.Position{Generation: 3, Offset: offset} }
	for name, c := range map[string]struct {
		storedProgress
		offset     int64
		generation uint64
		warning    string
	}{
		"a new model in a new group":        {storedProgress{}, 0, 0, ""},
		"the group's offsets have expired":  {storedProgress{position: at(40)}, 40, 3, ""},
		"expired offsets after a clear":     {storedProgress{position: at(40), cleared: 40}, 40, 3, ""},
		"a new group":                       {storedProgress{position: at(40), newGroup: true}, 40, 3, ""},
		"a new group after a clear":         {storedProgress{position: at(40), newGroup: true, cleared: 30}, 0, 4, "before 30 again"},
		"a mirror with the last record":     {storedProgress{commit: committed(30, own(20)), copied: true, knowsCopy: true, position: at(40)}, 40, 3, ""},
		"a mirror without it":               {storedProgress{commit: committed(30, own(20)), copied: true, knowsCopy: true}, 30, 0, "from another cluster"},
		"a mirror without offsets either":   {storedProgress{knowsCopy: true}, 0, 0, "another topic of this name"},
		"a mirror for an emptied model":     {storedProgress{commit: committed(30, own(0)), copied: true}, 0, 0, ""},
		"a rollback":                        {storedProgress{commit: committed(90, own(0)), position: at(40)}, 40, 3, ""},
		"a kill before the commit":          {storedProgress{commit: committed(30, own(0)), position: at(40)}, 40, 3, ""},
		"a rollback to before the consumer": {storedProgress{commit: committed(90, own(20))}, 20, 0, "where the group began"},
		"an upgrade from 1.4.0":             {storedProgress{commit: committed(90, "jubatus released")}, 90, 0, ""},
		"a rolling upgrade":                 {storedProgress{commit: committed(90, "jubatus active"), position: at(40)}, 90, 3, ""},
		"an old group of 1.4.0":             {storedProgress{commit: committed(10, "jubatus released"), position: at(40)}, 40, 3, ""},
		"another model's group":             {storedProgress{commit: committed(90, claim{"t", "other", 20, true}.metadata(false, ""))}, 0, 0, ""},
		"--since, later":                    {storedProgress{commit: committed(90, "jubatus moved since 1h"), position: at(40)}, 90, 4, "never learns the offsets from 40 to 89"},
		"Kafka's tools, earlier":            {storedProgress{commit: committed(10, ""), position: at(40)}, 10, 4, "from 10 to 39 again"},
	} {
		c.owner, c.storing = "m", true
		r := c.resume()
		if r.offset != c.offset || r.generation != c.generation || !strings.Contains(r.warning, c.warning) || c.warning == "" && r.warning != "" {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

func TestRollbackRefills(t *testing.T) {
	s := begin(t, 3)
	s.store("m")
	s.topic.Write(t, numbered(0, 400)...)
	r := s.start(t)
	s.awaitCommitted(t, 400)
	rollBack := s.version()
	s.topic.Write(t, numbered(400, 900)...)
	s.awaitCommitted(t, 900)
	rollBack() // while the consumer is idle
	s.await(t, 900)
	s.check(t, 900, 0)
	s.store("m") // to before its first record, while it is busy
	s.topic.Write(t, numbered(900, 1000)...)
	s.await(t, 1000)
	r.stop(t)
	s.check(t, 1000, 0)
}

func TestExcludedRecordsStayOutOfARefill(t *testing.T) {
	s := begin(t, 2)
	s.store("m")
	first := s.writeMinutes(t, 30, 2)
	r := s.start(t, func(t *Topic) { t.excluded = periods{{first.Add(10 * time.Minute), first.Add(25 * time.Minute)}} })
	s.awaitCommitted(t, 30)
	r.stop(t)
	if want := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 25, 26, 27, 28, 29}; !slices.Equal(s.order, want) {
		t.Errorf("learned %v", s.order)
	}
}

// The model learns parts of calls, and some answers are lost.
func TestFailedCallsCountOnce(t *testing.T) {
	s := begin(t, 3)
	s.store("m")
	calls := 0
	s.setFailure(func(numbers []int) (int, error) {
		calls++
		if i := slices.IndexFunc(numbers, func(n int) bool { return n%400 == 399 }); i >= 0 {
			return i, errors.New("unlucky")
		}
		if calls == 3 || calls == 5 {
			return len(numbers), &rpc.CallError{Kind: rpc.ErrClosed}
		}
		return len(numbers), nil
	})
	s.topic.Write(t, numbered(0, 1200)...)
	r := s.start(t)
	s.awaitCommitted(t, 1200)
	r.stop(t)
	s.check(t, 1197, 0)
	if !r.logged("1,197 processed, 3 rejected, up to 0 repeated") {
		t.Error("the totals are wrong")
	}
}

func defaultGroup(t *Topic) { t.group, t.defaultGroup = "", t.Name }

func TestUpgradedGroupServesOneModel(t *testing.T) {
	production := begin(t, 1)
	staging := &scene{newModel(), production.cluster, production.topic}
	production.store("production")
	staging.store("staging")
	production.topic.Write(t, numbered(0, 100)...)
	production.topic.Commit(t, production.topic.Name, 60, "jubatus released")
	production.start(t, defaultGroup)
	production.awaitCommitted(t, 100)
	staging.start(t, defaultGroup).awaitLog(t, "in the group "+staging.topic.Name+"-staging")
	production.topic.Write(t, numbered(100, 110)...)
	production.await(t, 50)
	staging.await(t, 110)
	production.check(t, 50, 0)
	staging.check(t, 110, 0)
}

func TestChosenGroupRefusesASecondModel(t *testing.T) {
	first := begin(t, 2)
	second := &scene{newModel(), first.cluster, first.topic}
	first.store("first")
	second.store("second")
	first.start(t).awaitLog(t, "reading the partitions")
	second.start(t, func(t *Topic) { t.rivalsWait = retryPause }).ends(t, "has consumers for another model")
	first.topic.Write(t, numbered(0, 10)...)
	first.await(t, 10)
	second.check(t, 0, 0)
}

func TestSinceOutlastsTheGroup(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	option := since(s.writeMinutes(t, 30, 1).Add(20 * time.Minute))
	r := s.start(t, option)
	s.awaitCommitted(t, 30)
	r.stop(t)
	r = s.start(t, option, func(t *Topic) { t.group += "-expired" })
	s.topic.WriteRecords(t, &kgo.Record{Value: []byte(`{"n": 30}`)})
	s.await(t, 11)
	r.stop(t)
	s.check(t, 11, 0)
}

func TestUncleanStopWithoutPositionsIsReported(t *testing.T) {
	s := begin(t, 1)
	s.topic.Write(t, numbered(0, 30)...)
	s.topic.Commit(t, s.topic.Name, 10, "jubatus active")
	s.start(t).awaitLog(t, "did not stop cleanly: up to 20 records from offset 10 may be repeated")
}

// The old group learns ten records after the clear, which the new one must not repeat, even across a restart.
func TestNewGroupRelearnsWhatWasCleared(t *testing.T) {
	s := begin(t, 2)
	s.store("m")
	s.topic.Write(t, numbered(0, 100)...)
	r := s.start(t)
	s.awaitCommitted(t, 100)

	s.mu.Lock()
	clear(s.learned)
	s.state.Positions.NoteClear()
	s.state.Epoch++
	s.mu.Unlock()
	s.topic.Write(t, numbered(100, 110)...)
	s.awaitCommitted(t, 110)
	r.stop(t)
	s.check(t, 10, 0)

	s.setFailure(away)
	r = s.start(t, func(t *Topic) { t.group += "-second" })
	r.awaitLog(t, estimator.ErrUntrained.Error())
	r.stop(t)
	s.setFailure(nil)

	for _, suffix := range []string{"-second", "-third"} {
		r = s.start(t, func(t *Topic) { t.group += suffix })
		poll.Until(t, "the group is at the end", func() bool { return s.cluster.Committed(t, s.topic.Name+suffix) == 110 })
		r.stop(t)
		s.check(t, 110, 0)
	}
}

// The new group learns neither the records before --since, nor again the one that the old group has sent after the clear.
func TestNewGroupRelearnsFromTheSameSince(t *testing.T) {
	s := begin(t, 1)
	s.store("m")
	option := since(s.writeMinutes(t, 30, 1).Add(20 * time.Minute))
	r := s.start(t, option)
	s.awaitCommitted(t, 30)

	s.mu.Lock()
	clear(s.learned)
	s.state.Positions.NoteClear()
	s.state.Epoch++
	s.mu.Unlock()
	s.topic.WriteRecords(t, &kgo.Record{Value: []byte(`{"n": 30}`)})
	s.awaitCommitted(t, 31)
	r.stop(t)

	r = s.start(t, option, func(t *Topic) { t.group += "-second" })
	poll.Until(t, "the group is at the end", func() bool { return s.cluster.Committed(t, s.topic.Name+"-second") == 31 })
	r.stop(t)
	s.check(t, 11, 0)
}

// The mirror has a prefix, lacks the first records and the group's offsets, and ten records share each timestamp.
func TestMoveToAMirrorAndBack(t *testing.T) {
	s := begin(t, 2)
	s.store("m")
	mirror := &scene{s.model, s.cluster, s.cluster.NamedTopic(t, "east."+s.topic.Name, 2)}
	first := time.Now().Add(-time.Hour)
	write := func(to *scene, from, until int) {
		var records []*kgo.Record
		for i, value := range numbered(from, until) {
			n := from + i
			records = append(records, &kgo.Record{Partition: int32(n % 2), Value: []byte(value), Timestamp: first.Add(time.Duration(n/10) * time.Second)})
		}
		to.topic.WriteRecords(t, records...)
	}
	consume := func(from *scene, records, learned int) {
		t.Helper()
		r := from.start(t, since(first))
		from.awaitCommitted(t, records)
		r.stop(t)
		s.check(t, learned, 0)
	}

	write(s, 0, 105)
	consume(s, 105, 105)
	write(mirror, 30, 155)
	consume(mirror, 125, 155)
	write(s, 105, 200)
	consume(s, 200, 200)
}
