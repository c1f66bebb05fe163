package kafka

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// writeLabeled writes n records with a label and a timestamp to all of a topic's three partitions.
func writeLabeled(t *testing.T, topic *kafkatest.Topic, n int, label string, at time.Time) {
	var all []*kgo.Record
	for i := range n {
		all = append(all, &kgo.Record{Value: fmt.Appendf(nil, `{"y": %q, "x": %d}`, label, i%7), Partition: int32(i % 3), Timestamp: at})
	}
	topic.WriteRecords(t, all...)
}

// awaitCounts waits until a path of get_labels has exactly some counts.
func awaitCounts(t *testing.T, s *harness.LocalMachine, path string, want map[string]int) {
	t.Helper()
	var got map[string]int
	defer func() {
		if t.Failed() {
			t.Logf("the last counts were %v", got)
		}
	}()
	poll.Until(t, fmt.Sprint("the counts are ", want), func() bool {
		got = nil
		_, text := s.Request(path, "")
		return json.Unmarshal([]byte(text), &got) == nil && cmp.Equal(got, want)
	})
}

// A consumer follows a model of two servers through a rollback, a promotion, a backup and clear.
func TestKafkaPositionsInACluster(t *testing.T) {
	need.System(t)
	t.Parallel()
	const labels = "/v1/m/get_labels"
	s, topic := harness.StartLocalMachine(t), kafkatest.Start(t).Topic(t, 3)
	harness.ExpectOutput(t, 0, "m answers", "model", "create", "m", "--type", "classifier", "--servers", "2")
	learn := func(more ...string) *harness.Program {
		return harness.Launch(t, "jubatus", append([]string{"learn", topic.URL, "--label", "y", "--server", s.Gateway, "--name", "m"}, more...)...)
	}
	noon := time.Date(2026, 5, 31, 12, 0, 0, 0, time.UTC)
	first := learn()
	writeLabeled(t, topic, 600, "old", noon.Add(-time.Hour))
	awaitCounts(t, s, labels, map[string]int{"old": 600})
	file, archive := filepath.Join(t.TempDir(), "m.jubatus"), filepath.Join(t.TempDir(), "backup.tar")
	harness.ExpectOutput(t, 0, "", "model", "export", "m", file)

	writeLabeled(t, topic, 300, "bad", noon.Add(time.Minute))
	writeLabeled(t, topic, 900, "good", noon.Add(time.Hour))
	awaitCounts(t, s, labels, map[string]int{"old": 600, "bad": 300, "good": 900})
	second := learn("--exclude", "2026-05-31T12:00Z..2026-05-31T12:30Z")
	second.AwaitOutput(t, "reading the partitions")
	(&harness.Server{Program: first}).Stop(t)
	harness.ExpectOutput(t, 0, "--exclude", "model", "rollback", "m", "--to", file, "--yes")
	want := map[string]int{"old": 600, "good": 900}
	awaitCounts(t, s, labels, want)

	harness.ExpectOutput(t, 0, "", "cluster", "backup", archive)
	harness.ExpectOutput(t, 0, "learns from", "model", "try", "m", "--config", harness.WriteFile(t, "new.json", harness.ClusterConfig))
	writeLabeled(t, topic, 30, "tried", noon.Add(2*time.Hour))
	want["tried"] = 30
	awaitCounts(t, s, labels, want)
	harness.ExpectOutput(t, 0, "answers for m now", "model", "promote", "m", "--yes")
	writeLabeled(t, topic, 60, "promoted", noon.Add(3*time.Hour))
	awaitCounts(t, s, labels, map[string]int{"tried": 30, "promoted": 60})
	harness.ExpectOutput(t, 0, "", "model", "try", "m", "--stop", "--yes")

	harness.ExpectOutput(t, 0, "", "model", "rollback", "m", "--to", archive, "--yes")
	want["promoted"] = 60
	awaitCounts(t, s, labels, want)

	writeLabeled(t, topic, 90, "skipped", noon.Add(3*time.Hour))
	want["skipped"] = 90
	awaitCounts(t, s, labels, want)
	for i, skip := range []string{"--skip_records", "--skip_records=false"} {
		harness.ExpectOutput(t, 0, "is back", "model", "rollback", "m", "--to", "last", "--yes", skip)
		writeLabeled(t, topic, 3, "later", noon.Add(3*time.Hour))
		awaitCounts(t, s, labels, map[string]int{"old": 600, "good": 900, "later": 3 * (i + 1)})
	}

	harness.ExpectOutput(t, 0, "true", "call", s.Gateway, "m", "clear")
	writeLabeled(t, topic, 3, "cleared", noon.Add(4*time.Hour))
	awaitCounts(t, s, labels, map[string]int{"cleared": 3})
	if log := second.Out.String(); strings.Contains(log, "another model") {
		t.Errorf("the consumer has changed its group:\n%s", log)
	}
}

// Servers on ZooKeeper share their positions, so one that replaces all others continues the consumer's work.
func TestKafkaPositionsOnZooKeeper(t *testing.T) {
	need.System(t)
	t.Parallel()
	g, topic := harness.StartGroup(t, harness.StartZooKeeper(t).Location, harness.ClusterConfig, 2), kafkatest.Start(t).Topic(t, 3)
	learn := func(group string) *harness.Server {
		s := &harness.Server{Program: harness.Launch(t, "jubatus", "learn", topic.URL, "--label", "y", "--server", g.Proxy.Addr, "--name", g.Name, "--group", topic.Name+group)}
		s.AwaitOutput(t, "reading the partitions")
		return s
	}
	gateway, path := &harness.LocalMachine{Gateway: g.Proxy.Addr}, "/v1/"+g.Name+"/get_labels"
	writeLabeled(t, topic, 600, "a", time.Now())
	first := learn("-first")
	awaitCounts(t, gateway, path, map[string]int{"a": 600})
	first.Stop(t)
	g.Servers[0].Mix(t)
	g.Server(t, porttest.Addr(t)).Active(t)
	g.Servers[0].Stop(t)
	g.Servers[1].Stop(t)
	writeLabeled(t, topic, 30, "b", time.Now())
	learn("-second")
	awaitCounts(t, gateway, path, map[string]int{"a": 600, "b": 30})
}

// For each type, a consumer continues where the model file from the topic ends.
func TestKafkaContinuesAModelFile(t *testing.T) {
	need.NoRace(t, harness.LongScenario)
	harness.Binary(t)
	t.Parallel()
	rows := func(n int) (all []string) {
		for i := range n {
			all = append(all, fmt.Sprintf(`{"x": %d, "y": %d.5, "user": "u%d", "item": "i%d"}`, i%11, i%13, i%5, i%7))
		}
		return all
	}
	for typ, options := range map[string][]string{
		"regression": {"--label", "y"}, "anomaly": {"--type", "anomaly"}, "clustering": {"--type", "clustering"}, "recommender": {"--user", "user", "--item", "item"},
	} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			c, out := kafkatest.Start(t), filepath.Join(t.TempDir(), "m")
			topic := c.Topic(t, 2)
			topic.Write(t, rows(100)...)
			harness.ExpectOutput(t, 0, "", slices.Concat([]string{"learn", topic.URL, "--out", out}, options)...)
			topic.Write(t, rows(20)...)
			s := harness.Serve(t, "juba"+typ, harness.RecommendedConfig(typ), "--model_file", out+".jubatus")
			consumer := harness.Consume(t, topic, slices.Concat([]string{"learn", "--server", s.Addr}, options)...)
			poll.Until(t, "all is committed", func() bool { return c.Committed(t, topic.Name) == 120 })
			consumer.Stop(t)
			consumer.AwaitOutput(t, "stopped: 20 processed")
		})
	}
}

// A rating is a recommender's label. Retention has deleted the only record that the model has learned.
func TestKafkaPassesUnratedRecords(t *testing.T) {
	need.System(t)
	t.Parallel()
	c := kafkatest.Start(t)
	topic := c.Topic(t, 1)
	s := harness.Serve(t, "jubarecommender", harness.RecommendedConfig("recommender"))
	consumeUntil := func(offset int) {
		consumer := harness.Consume(t, topic, "learn", "--server", s.Addr, "--user", "u", "--item", "i", "--rating", "r")
		poll.Until(t, "all is committed", func() bool { return c.Committed(t, topic.Name) == offset })
		consumer.Stop(t)
	}

	topic.Write(t, `{"u": "a", "i": "x", "r": 5}`)
	consumeUntil(1)
	topic.Write(t, slices.Repeat([]string{`{"u": "a", "i": "y"}`}, 700)...)
	topic.Delete(t, 1)

	// The consumer continues past the unrated records, and commits them once it has learned another one.
	topic.Write(t, `{"u": "a", "i": "z", "r": 4}`)
	consumeUntil(702)
}

// A consumer names the record of each rating, so the server recognizes one that is delivered again after a failure.
func TestKafkaNamesTheRecordsOfRatings(t *testing.T) {
	need.System(t)
	t.Parallel()
	const records = 5
	c := kafkatest.Start(t)
	topic := c.Topic(t, 1)
	topic.Write(t, slices.Repeat([]string{`{"u": "ann", "i": "tea"}`}, records)...)

	s := harness.Serve(t, "jubarecommender", harness.ReadFile(t, "docs/examples/recommender/items_repeats.json"))
	consumer := harness.Consume(t, topic, "learn", "--server", s.Addr, "--user", "u", "--item", "i")
	poll.Until(t, "all is committed", func() bool { return c.Committed(t, topic.Name) == records })
	consumer.Stop(t)

	// Deliver all records again, and one more.
	model := s.Client(t, "")
	state, err := positions.ReadState(goldentest.Append(nil, model.Do(positions.Get.Name)))
	if err != nil {
		t.Fatal(err)
	}
	tea := goldentest.List{goldentest.List{}, goldentest.List{goldentest.List{"tea", 1.0}}}
	for source := range state.Positions {
		for offset := int64(1); offset <= records+1 && !positions.IsNote(source); offset++ {
			model.Do("update_row", "ann", tea, goldentest.List{"jubatus:record", source, offset})
		}
	}

	// A new model tests each event that it counts.
	if got, want := s.Get(t, "/v1/get_evaluation"), fmt.Sprintf(`{"examples":%d,`, records+1); !strings.HasPrefix(got, want) {
		t.Errorf("the evaluation begins with %.40s, want %s", got, want)
	}
}

// The session on the Kafka page works as shown, except for addresses and the names of the topics.
func TestKafkaPage(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "kcat")
	t.Parallel()
	c := kafkatest.Start(t)
	page := strings.NewReplacer("localhost:9092", c.Addr, "views", c.Topic(t, 3).Name, "clicks", c.Topic(t, 2).Name, "\\\n", "").Replace(harness.ReadFile(t, "docs/guides/kafka.md"))
	blocks := harness.Consoles.FindAllStringSubmatch(page, -1)
	s := harness.Shell{Bin: harness.ShellLinks(t), Dir: t.TempDir()}
	for _, command := range regexp.MustCompile(`(?m)^\$ (.*)`).FindAllStringSubmatch(blocks[0][1], -1) {
		if background, is := strings.CutSuffix(command[1], " &"); is {
			harness.Launch(t, "jubatus", strings.Fields(strings.ReplaceAll(background, "localhost:9199", s.Server.Addr))[1:]...)
		} else if out := s.Enter(t, command[1]); out != "" {
			t.Errorf("%s says %s", command[1], out)
		}
	}
	command, want, _ := strings.Cut(strings.TrimPrefix(blocks[1][1], "$ "), "\n")
	poll.Until(t, command+" says "+want, func() bool { return s.Enter(t, command)+"\n" == want })
}

// avroProducer writes views with the serializer of confluent-kafka, which registers their schema. From the 100th on, they have
// a further field.
const avroProducer = `
import datetime, decimal, json, sys
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

brokers, topic, url = sys.argv[1:]
fields = [
    {"name": "clicked", "type": {"type": "enum", "name": "Answer", "symbols": ["no", "yes"]}},
    {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2}},
    {"name": "user", "type": ["null", {"type": "record", "name": "User", "fields": [{"name": "city", "type": "string"}]}]},
]
registry, producer = SchemaRegistryClient({"url": url}), Producer({"bootstrap.servers": brokers, "compression.type": "lz4"})
for extra in [], [{"name": "tags", "type": {"type": "array", "items": "string"}, "default": []}]:
    serialize = AvroSerializer(registry, json.dumps({"type": "record", "name": "View", "fields": fields + extra}))
    for i in range(100):
        view = {
            "clicked": "no" if i % 4 else "yes", "price": decimal.Decimal(i) / 4, "user": {"city": "Kyoto"} if i % 2 else None,
            "at": datetime.datetime(2026, 5, 31, i % 24, tzinfo=datetime.timezone.utc), "tags": ["new"],
        }
        producer.produce(topic, serialize(view, SerializationContext(topic, MessageField.VALUE)))
assert producer.flush(60) == 0
`

// schemaRegistry returns the URL of an imitation that registers schemas, and returns them by id.
func schemaRegistry(t *testing.T) string {
	var mu sync.Mutex
	var schemas []map[string]any
	mux := http.NewServeMux()
	mux.HandleFunc("POST /subjects/{subject}/versions", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var schema map[string]any
		if err := json.NewDecoder(r.Body).Decode(&schema); err != nil {
			t.Error(err)
		}
		schemas = append(schemas, schema)
		fmt.Fprintf(w, `{"id": %d}`, len(schemas))
	})
	mux.HandleFunc("GET /schemas/ids/{id}", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		id, _ := strconv.Atoi(r.PathValue("id"))
		_ = json.NewEncoder(w).Encode(schemas[id-1]) // the client reports it
	})
	registry := httptest.NewServer(mux)
	t.Cleanup(registry.Close)
	return registry.URL
}

func TestKafkaAvro(t *testing.T) {
	need.System(t)
	need.Tools(t, "python3")
	t.Parallel()
	c, registry := kafkatest.Start(t), schemaRegistry(t)
	views, scores := c.Topic(t, 2), c.Topic(t, 2)
	producer := exec.CommandContext(t.Context(), "python3", "-c", avroProducer, c.Addr, views.Name, registry)
	producer.Env = append(os.Environ(), "PYTHONPATH="+need.Downloaded(t, "confluent-kafka-2.17.0"))
	if out, err := producer.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s := harness.Serve(t, "jubaclassifier", harness.RecommendedConfig("classifier"))
	learn := []string{"learn", views.URL, "--label", "clicked", "--server", s.Addr, "--group", views.Name}
	harness.ExpectOutput(t, 1, "needs --schema_registry", learn...)
	harness.Launch(t, "jubatus", append(learn, "--schema_registry", registry)...)
	poll.Until(t, "all is committed", func() bool { return c.Committed(t, views.Name) == 200 })
	var columns []struct {
		Key, Kind string
		Count     int
	}
	if err := json.Unmarshal([]byte(s.Get(t, "/v1/get_columns")), &columns); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(labelsAt(t, s), columns); got != "map[no:150 yes:50] [{at time 200} {price number 200} {tags set 100} {user/city category 100}]" {
		t.Errorf("learned %s", got)
	}
	harness.Launch(t, "jubatus", "predict", s.Addr, views.URL, "--to", scores.Name, "--schema_registry", registry)
	if answer := scores.Read(t, 200)[0].Value; !json.Valid(answer) || !strings.Contains(string(answer), `"prediction":`) {
		t.Errorf("an answer is %s", answer)
	}
}
