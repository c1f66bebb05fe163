package kafka

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/progress"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/integration/testkit/envtest"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

func TestMain(m *testing.M) {
	need.Idling()
	os.Exit(envtest.Isolate(m).Run())
}

// model counts how often it has learned each number.
type model struct {
	mu      sync.Mutex
	learned map[int]int
	fail    func(numbers []int) (learned int, err error) // replaces a call's success; may be nil
	state   positions.State                              // zero for a model that stores none
	order   []int
	labels  map[int]string // the last value of each row with several
}

// store makes the model one that stores positions, as after a rollback to an empty version.
func (m *model) store(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = positions.State{Model: id, Epoch: m.state.Epoch + 1, Positions: positions.Map{}}
	clear(m.learned)
}

// version returns the function that rolls the model back to its present state.
func (m *model) version() (rollBack func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	learned, stored := maps.Clone(m.learned), maps.Clone(m.state.Positions)
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.learned, m.state.Positions = learned, stored
		m.state.Epoch++
	}
}

func (m *model) setFailure(fail func([]int) (int, error)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fail = fail
}

func away([]int) (int, error) { return 0, estimator.ErrUntrained }

func newModel() *model { return &model{learned: map[int]int{}, labels: map[int]string{}} }

// count returns how many numbers were learned, and how many further times.
func (m *model) count() (different, repeats int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, n := range m.learned {
		repeats += n - 1
	}
	return len(m.learned), repeats
}

func (m *model) await(t *testing.T, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprint(n, " records are learned"), func() bool { got, _ := m.count(); return got >= n })
}

func (m *model) check(t *testing.T, different, repeats int) {
	t.Helper()
	if d, r := m.count(); d != different || r != repeats {
		t.Errorf("learned %d records with %d repeats, want %d with %d", d, r, different, repeats)
	}
}

// job gives a model the first value of each row. A negative one stands for a missing label.
// With echo, each row is its own answer.
type job struct {
	*model
	echo    bool
	numbers []int
	objects [][]byte
}

func (*job) Connect(context.Context) (Plan, error) {
	return Plan{Required: []string{"n"}, Repeats: true}, nil
}
func (*job) Begin(*table.Table, bool) error { return nil }
func (*job) Warnings() []string             { return nil }

func (j *job) Reset() { j.numbers, j.objects = nil, nil }

func (j *job) Positions(context.Context) (positions.State, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	s := j.state
	s.Positions = maps.Clone(s.Positions)
	return s, nil
}

func (j *job) Add(row dataset.Row, object []byte) (bool, error) {
	n := int(row.Values[0].Number)
	if n < 0 {
		return false, UnlabeledError("no label")
	}
	j.numbers = append(j.numbers, n)
	if j.echo {
		j.objects = append(j.objects, object)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.labels[n] = row.Values[len(row.Values)-1].Text
	return true, nil
}

func (j *job) Call(_ context.Context, r *positions.Request) (answers [][]byte, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r != nil && (r.Epoch != j.state.Epoch || r.Stale(j.state.Positions)) {
		return nil, outcome.Moved
	}
	n := len(j.numbers)
	if j.fail != nil && n > 0 {
		n, err = j.fail(j.numbers)
	}
	for _, number := range j.numbers[:n] {
		j.learned[number]++
		j.order = append(j.order, number)
	}
	if r != nil && n == len(j.numbers) {
		j.state.Positions.Merge(r.Reached())
	} else if r != nil {
		j.state.Positions.Merge(r.ReachedBy(n))
	}
	return j.objects, err
}

// numbered returns the values of records with the numbers of a range.
func numbered(from, to int) (all []string) {
	for n := from; n < to; n++ {
		all = append(all, fmt.Sprintf(`{"n": %d}`, n))
	}
	return all
}

// scene is a topic and a model.
type scene struct {
	*model
	cluster *kafkatest.Cluster
	topic   *kafkatest.Topic
}

func newScene(t *testing.T, cluster *kafkatest.Cluster, partitions int) *scene {
	return &scene{newModel(), cluster, cluster.Topic(t, partitions)}
}

// begin begins a parallel test with brokers.
func begin(t *testing.T, partitions int) *scene {
	need.Long(t)
	t.Parallel()
	return newScene(t, kafkatest.Start(t), partitions)
}

func (s *scene) committed(t *testing.T) int { return s.cluster.Committed(t, s.topic.Name) }

func (s *scene) awaitCommitted(t *testing.T, n int) {
	t.Helper()
	poll.Until(t, fmt.Sprint(n, " records are committed"), func() bool { return s.committed(t) == n })
}

// running is a consumer.
type running struct {
	mu     sync.Mutex
	log    bytes.Buffer
	addr   string
	cancel func()
	done   chan struct{}
	err    error
}

// start starts a consumer, whose group has the name of the topic. set changes its options.
func (s *scene) start(t *testing.T, set ...func(*Topic)) *running {
	topic, err := New(s.topic.URL, Options{MaxRejected: DefaultMaxRejected})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	r := &running{addr: porttest.Addr(t), cancel: cancel, done: make(chan struct{})}
	topic.group, topic.listen = topic.Name, r.addr
	for _, f := range set {
		f(topic)
	}
	go func() {
		defer close(r.done)
		r.err = topic.Consume(ctx, &job{model: s.model, echo: topic.to != ""}, progress.NewLine(r))
	}()
	t.Cleanup(func() {
		<-r.done
		if t.Failed() {
			t.Logf("%serror: %v", &r.log, r.err)
		}
	})
	return r
}

func since(at time.Time) func(*Topic) {
	return func(t *Topic) { t.since, t.sinceTime = at.Format(time.RFC3339Nano), at }
}

func (r *running) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.Write(p)
}

func (r *running) logged(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Contains(r.log.String(), text)
}

func (r *running) awaitLog(t *testing.T, text string) {
	t.Helper()
	poll.Until(t, "the log has "+text, func() bool { return r.logged(text) })
}

// awaitPage waits until a page of the consumer has a text.
func (r *running) awaitPage(t *testing.T, path, text string) {
	t.Helper()
	poll.Until(t, path+" has "+text, func() bool {
		answer, err := http.Get("http://" + r.addr + path)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		page, _ := io.ReadAll(answer.Body)
		return strings.Contains(answer.Status+string(page), text)
	})
}

func (s *scene) awaitMetric(t *testing.T, r *running, name string, value int) {
	t.Helper()
	partition := ""
	if name == "lag_records" {
		partition = `partition="0",`
	}
	r.awaitPage(t, "/metrics", fmt.Sprintf("jubatus_kafka_%s{group=%q,%stopic=%[2]q} %[4]d\n", name, s.topic.Name, partition, value))
}

// ends waits for the end of the consumer, with an error that has a text, or without one if that is empty.
func (r *running) ends(t *testing.T, want string) {
	t.Helper()
	select {
	case <-r.done:
	case <-time.After(poll.Limit):
		t.Fatal("the consumer does not end")
	}
	if (r.err == nil) != (want == "") || r.err != nil && !strings.Contains(r.err.Error(), want) {
		t.Fatalf("the consumer has ended with %v, want %q", r.err, want)
	}
}

func (r *running) stop(t *testing.T) {
	t.Helper()
	r.cancel()
	r.ends(t, "")
}

// A consumer whose server is away commits nothing, shows its lag, and still takes part in rebalances.
func TestPause(t *testing.T) {
	s := begin(t, 2)
	s.setFailure(away)
	s.topic.Write(t, numbered(0, 2000)...)
	first := s.start(t)
	first.awaitPage(t, "/readyz", `503 Service Unavailable{"error":{"code":"not_ready","message":"the model has not learned`)
	first.awaitPage(t, "/healthz", "200")
	s.topic.Write(t, numbered(2000, 2010)...)
	s.awaitMetric(t, first, "lag_records", 1005)
	second := s.start(t)
	second.awaitLog(t, "paused") // so it has a partition
	if n := s.committed(t); n != 0 {
		t.Errorf("%d records are committed during the pause", n)
	}
	s.setFailure(nil)
	s.await(t, 2010)
	for _, r := range []*running{first, second} {
		s.awaitMetric(t, r, "records_total", 1005)
		s.awaitMetric(t, r, "repeated_records_total", 0)
		r.awaitPage(t, "/readyz", "200")
	}
	first.stop(t)
	second.stop(t)
	s.check(t, 2010, 0)
	if s.committed(t) != 2010 {
		t.Errorf("%d records are committed", s.committed(t))
	}
}

func TestUnknownOutcomeRepeatsOneBatch(t *testing.T) {
	s := begin(t, 1)
	failures := 0
	s.setFailure(func(numbers []int) (int, error) {
		if failures++; failures <= 2 {
			return len(numbers), &rpc.CallError{Kind: rpc.ErrClosed}
		}
		return len(numbers), nil
	})
	s.topic.Write(t, numbered(0, 1200)...)
	r := s.start(t)
	s.await(t, 1200)
	_, repeats := s.count()
	s.awaitMetric(t, r, "repeated_records_total", repeats)
	r.stop(t)
	if repeats < 2 || repeats > maxBatch+1 || !r.logged("may be repeated") {
		t.Errorf("%d repeats", repeats)
	}
}

// A server learns the rows before one that it refuses.
func TestRefusedRecordsAreRejected(t *testing.T) {
	s := begin(t, 1)
	s.setFailure(func(numbers []int) (int, error) {
		if i := slices.IndexFunc(numbers, func(n int) bool { return n == 10 || n == 90 }); i >= 0 {
			return i, errors.New("unlucky")
		}
		return len(numbers), nil
	})
	rejected := s.cluster.Topic(t, 1)
	s.topic.Write(t, numbered(0, 100)...)
	s.topic.WriteRecords(t, &kgo.Record{Key: []byte("tombstone")},
		&kgo.Record{Key: []byte("k"), Value: []byte("\x00\x00\x00\x00\x07\x02"), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("1")}}})
	r := s.start(t, func(t *Topic) { t.rejected = rejected.Name })
	var got []string
	for _, record := range rejected.Read(t, 3) {
		got = append(got, fmt.Sprintf("%s %q %s", record.Key, record.Value, record.Headers))
	}
	origin := "} {jubatus.topic " + s.topic.Name + "} {jubatus.partition 0} {jubatus.offset "
	want := []string{
		`k "\x00\x00\x00\x00\a\x02" [{trace 1} {jubatus.reason the record begins with the id of a schema, ` +
			`so it is probably Avro, which needs --schema_registry URL. Protobuf is not supported` + origin + "101}]",
		` "{\"n\": 10}" [{jubatus.reason unlucky` + origin + "10}]", ` "{\"n\": 90}" [{jubatus.reason unlucky` + origin + "90}]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("rejected\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	s.awaitMetric(t, r, "rejected_records_total", 3)
	r.stop(t)
	if different, repeats := s.count(); different != 98 || repeats > 10 {
		t.Errorf("learned %d records with %d repeats", different, repeats)
	}
}

func TestTransactions(t *testing.T) {
	s := begin(t, 1)
	s.topic.Begin(t, numbered(0, 10)...)(true)
	s.topic.Begin(t, numbered(100, 150)...)(false)
	end := s.topic.Begin(t, numbered(200, 250)...)
	s.topic.Write(t, numbered(10, 20)...) // behind the open transaction
	if got := readAll(t, s.topic, ""); len(got) != 10 {
		t.Errorf("the table has %v", got)
	}
	r := s.start(t)
	s.await(t, 10)
	end(false)
	poll.Until(t, "the last marker is committed", func() bool { return s.committed(t) == 123 })
	s.awaitMetric(t, r, "lag_records", 0)
	r.stop(t)
	s.check(t, 20, 0)
	if len(readAll(t, s.topic, "")) != 20 {
		t.Errorf("the table has %v", readAll(t, s.topic, ""))
	}
}

// writeMinutes writes n records, which are a minute apart and in the partitions in turn, and returns the time of the first.
func (s *scene) writeMinutes(t *testing.T, n, partitions int) time.Time {
	first := time.Now().Add(-time.Duration(n) * time.Minute).Truncate(time.Second)
	var all []*kgo.Record
	for i, value := range numbered(0, n) {
		all = append(all, &kgo.Record{Value: []byte(value), Partition: int32(i % partitions), Timestamp: first.Add(time.Duration(i) * time.Minute)})
	}
	s.topic.WriteRecords(t, all...)
	return first
}

func TestSinceMovesAGroupOnce(t *testing.T) {
	s := begin(t, 3)
	first := s.writeMinutes(t, 30, 3)
	for _, step := range []struct {
		set     func(*Topic)
		repeats int
	}{
		{func(*Topic) {}, 0},
		{since(first.Add(20 * time.Minute)), 10},
		{since(first.Add(20 * time.Minute)), 10},
		{since(first.Add(29 * time.Minute)), 11}, // two partitions have no such record
	} {
		r := s.start(t, step.set)
		r.awaitLog(t, "reading the partitions")
		poll.Until(t, "all is committed", func() bool { return s.committed(t) == 30 })
		r.stop(t)
		s.check(t, 30, step.repeats)
		if r.logged("did not stop cleanly") {
			t.Error("the log reports a kill")
		}
	}
}

func TestSinceNeedsAnIdleGroup(t *testing.T) {
	s := begin(t, 1)
	first := s.writeMinutes(t, 30, 1)
	r := s.start(t)
	s.await(t, 30)
	s.start(t, since(first), func(t *Topic) { t.membersWait = retryPause }).ends(t, "has running consumers; stop them first")
	r.stop(t)
	s.check(t, 30, 0)
}

func TestDeletedOffset(t *testing.T) {
	s := begin(t, 1)
	s.topic.Write(t, numbered(0, 10)...)
	r := s.start(t)
	s.await(t, 10)
	r.stop(t)
	s.topic.Write(t, numbered(10, 30)...)
	s.topic.Delete(t, 20)
	s.start(t).ends(t, "no longer has the offset 10: retention")
	r = s.start(t, since(time.Unix(0, 0)))
	r.awaitLog(t, "retention has deleted the records before offset 20")
	s.await(t, 20)
	r.stop(t)
	s.check(t, 20, 0)
}

func TestOffsetDeletedWhileRunning(t *testing.T) {
	s := begin(t, 1)
	s.setFailure(away)
	s.topic.Write(t, numbered(0, 1)...)
	r := s.start(t)
	r.awaitLog(t, "paused")
	for n := 1; n < 8; n++ {
		s.topic.Write(t, fmt.Sprintf(`{"n": %d, "text": %q}`, n, noise(900_000)))
	}
	s.topic.Delete(t, 7)
	s.setFailure(nil)
	r.ends(t, "--since")
}

func TestMissingColumn(t *testing.T) {
	s := begin(t, 1)
	s.topic.Write(t, slices.Repeat([]string{`{"m": 1}`}, conclusive)...)
	s.start(t).ends(t, `there is no column "n"`)
	if s.committed(t) != 0 {
		t.Error("records are committed")
	}
}

// Answers of a batch may have more bytes than a topic accepts at a time. Only the one that is too large is rejected.
func TestLargeAnswers(t *testing.T) {
	s := begin(t, 1)
	to, rejected := s.cluster.LimitedTopic(t, 1, 100_000), s.cluster.LimitedTopic(t, 1, 100_000)
	for n := range 31 {
		s.topic.Write(t, fmt.Sprintf(`{"n": %d, "text": %q}`, n, noise(map[bool]int{false: 50_000, true: 200_000}[n == 12])))
	}
	r := s.start(t, func(t *Topic) { t.to, t.rejected = to.Name, rejected.Name })
	s.awaitCommitted(t, 31)
	r.stop(t)
	if n := len(to.Read(t, 30)); n != 30 || !r.logged("30 processed, 1 rejected") {
		t.Errorf("%d answers", n)
	}
	if got := rejected.Read(t, 1)[0]; string(got.Key) != s.topic.Name+"/0/12" || !strings.Contains(string(got.Headers[0].Value), "MESSAGE_TOO_LARGE") {
		t.Errorf("rejected %s with %s", got.Key, got.Headers)
	}
}

func TestAnswerHasThePlaceOfItsRecord(t *testing.T) {
	s := begin(t, 3)
	to, first := s.cluster.Topic(t, 3), s.writeMinutes(t, 30, 3)
	s.start(t, func(t *Topic) { t.to = to.Name })
	for _, answer := range to.Read(t, 30) {
		n := int(answer.Timestamp.Sub(first) / time.Minute)
		if string(answer.Value) != numbered(n, n+1)[0] || int(answer.Partition) != n%3 {
			t.Errorf("%s is in partition %d at minute %d", answer.Value, answer.Partition, n)
		}
	}
}

// imitated begins a parallel test that controls its brokers.
func imitated(t *testing.T, partitions int, options ...kfake.Opt) *scene {
	need.Long(t)
	t.Parallel()
	return newScene(t, kafkatest.Imitate(t, options...), partitions)
}

func TestLastingErrorEndsTheConsumer(t *testing.T) {
	s := imitated(t, 1)
	to := s.cluster.Topic(t, 1)
	s.topic.Write(t, numbered(0, 5)...)
	s.cluster.Fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: to.Name, Err: kerr.PolicyViolation, Count: -1})
	s.start(t, func(t *Topic) { t.to = to.Name }).ends(t, "POLICY_VIOLATION")
	if n := s.committed(t); n != 0 {
		t.Errorf("%d records are committed", n)
	}
}

func TestWriteWithoutReplicasPauses(t *testing.T) {
	need.CI(t) // it waits for writeTimeout
	s := imitated(t, 1)
	to := s.cluster.Topic(t, 1)
	s.topic.Write(t, numbered(0, 5)...)
	fault := s.cluster.Fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: to.Name, Err: kerr.NotEnoughReplicas, Count: -1})
	r := s.start(t, func(t *Topic) { t.to = to.Name })
	r.awaitPage(t, "/readyz", "in-sync replicas")
	fault.Remove()
	s.awaitCommitted(t, 5)
	r.awaitPage(t, "/readyz", "200")
}

func TestOfflinePartitionHoldsBackNoOther(t *testing.T) {
	s := imitated(t, 2)
	s.store("m")
	s.topic.Write(t, numbered(0, 10)...)
	fault := s.cluster.Fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch, kmsg.ListOffsets}, Topic: s.topic.Name, Partitions: []int32{1}, Err: kerr.LeaderNotAvailable, Count: -1})
	r := s.start(t)
	s.await(t, 5)
	r.awaitPage(t, "/readyz", "read partition 1")
	fault.Remove()
	s.await(t, 10)
	r.awaitPage(t, "/readyz", "200")
	r.stop(t)
	s.check(t, 10, 0)
}

func TestRecreatedTopic(t *testing.T) {
	s := begin(t, 2)
	s.store("m")
	s.topic.Write(t, numbered(0, 10)...)
	r := s.start(t)
	s.awaitCommitted(t, 10)
	s.topic.Recreate(t)
	s.topic.Write(t, numbered(10, 40)...)
	s.await(t, 40)
	r.stop(t)
	s.check(t, 40, 0)
}

func TestStreakOfRejectedRecordsIsNotCommitted(t *testing.T) {
	s := begin(t, 2)
	s.store("m")
	bad := func(n int) []string { return slices.Repeat([]string{"not JSON"}, n) }
	s.topic.Write(t, bad(conclusive)...)
	s.start(t).ends(t, "20 records in a row cannot be used")
	s.topic.Write(t, numbered(0, 10)...)
	r := s.start(t)
	s.awaitCommitted(t, 30)
	s.topic.Write(t, bad(4)...)
	s.awaitCommitted(t, 34)
	s.topic.Write(t, bad(100)...)
	r.awaitPage(t, "/readyz", "records in a row cannot be used")
	s.topic.Write(t, bad(DefaultMaxRejected)...)
	r.ends(t, "--max_rejected 0")
	if n := s.committed(t); n > 30+conclusive {
		t.Errorf("%d records are committed", n)
	}
	s.start(t, func(t *Topic) { t.maxRejected = 0 })
	s.awaitCommitted(t, 634)
	s.check(t, 10, 0)
}

func TestNoBatchBeforeTheLastIsCommitted(t *testing.T) {
	s := imitated(t, 1)
	var fault *kfake.FaultHandle
	s.setFailure(func(numbers []int) (int, error) {
		if fault == nil {
			fault = s.cluster.Fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Err: kerr.RebalanceInProgress, Count: 2})
		} else if numbers[0] != s.committed(t) {
			t.Errorf("the batch at %d begins while %d is committed", numbers[0], s.committed(t))
		}
		return len(numbers), nil
	})
	s.topic.Write(t, numbered(0, 3*maxBatch)...)
	r := s.start(t)
	s.await(t, 3*maxBatch)
	r.awaitLog(t, "paused: commit offsets")
	r.stop(t)
	s.check(t, 3*maxBatch, 0)
}

func TestEverNewKeysAreForgotten(t *testing.T) {
	s := &session{consumer: &consumer{job: &job{model: newModel()}, brokers: brokers{topic: &Topic{}}}, source: &source{}, limit: 1}
	for n := range 3 * maxNames / 1000 {
		var members []string
		for i := range 1000 {
			members = append(members, `"k`+strconv.Itoa(1000*n+i)+`": 1`)
		}
		s.queue = []*item{{record: record{Record: &kgo.Record{}}, text: []byte("{" + strings.Join(members, ",") + "}")}}
		if err := s.prepareParser(t.Context()); err != nil {
			t.Fatal(err)
		}
		if c, err := s.gather(); len(c.added) != 1 || len(s.parser.rows.Names()) > maxNames+2000 {
			t.Fatalf("%d names, %v", len(s.parser.rows.Names()), err)
		}
	}
}
