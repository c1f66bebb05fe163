package kafka

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// kafkaBatch is how many records a consumer sends in one call.
const kafkaBatch = 500

// kcat runs that program, which shares no code with the consumer, and returns the lines of its output.
func kcat(t *testing.T, c *kafkatest.Cluster, input []string, args ...string) []string {
	t.Helper()
	need.Tools(t, "kcat")
	cmd := exec.CommandContext(t.Context(), "kcat", append([]string{"-q", "-b", c.Addr, "-X", "message.max.bytes=20000000"}, args...)...)
	var diag strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(input, "\n")), &diag
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("kcat %q: %v\n%s", args, err, &diag)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
}

func labelsAt(t *testing.T, s *harness.Server) (labels map[string]int) {
	if err := json.Unmarshal([]byte(s.Get(t, "/v1/get_labels")), &labels); err != nil {
		t.Fatal(err)
	}
	return labels
}

// clickStream writes records to a topic for a classifier. The label changes with each write, so that
// repeated records cannot hide lost ones.
type clickStream struct {
	cluster *kafkatest.Cluster
	topic   *kafkatest.Topic
	server  *harness.Server
	labels  map[string]int
	written int
}

func newClickStream(t *testing.T, c *kafkatest.Cluster) *clickStream {
	return &clickStream{cluster: c, topic: c.Topic(t, 4), labels: map[string]int{},
		server: harness.Serve(t, "jubaclassifier", harness.ClusterConfig, "--state", filepath.Join(t.TempDir(), "state"))}
}

func (s *clickStream) learner(t *testing.T) *harness.Server {
	return harness.Consume(t, s.topic, "learn", "--label", "y", "--server", s.server.Addr)
}

func (s *clickStream) write(t *testing.T, n int) {
	label := fmt.Sprint("y", len(s.labels))
	s.topic.Write(t, slices.Repeat([]string{`{"x": 1, "y": "` + label + `"}`}, n)...)
	s.labels[label], s.written = n, s.written+n
}

// writeUntil writes records until a condition holds.
func (s *clickStream) writeUntil(t *testing.T, what string, holds func() bool) {
	t.Helper()
	poll.Until(t, what, func() bool {
		s.write(t, 40)
		time.Sleep(20 * time.Millisecond) // which limits the number of labels
		return holds()
	})
}

// check waits until all records are committed. Each must have been learned once.
func (s *clickStream) check(t *testing.T) {
	t.Helper()
	poll.Until(t, "all records are committed", func() bool { return s.cluster.Committed(t, s.topic.Name) == s.written })
	if diff := cmp.Diff(s.labels, labelsAt(t, s.server)); diff != "" {
		t.Fatalf("labels (-written +learned):\n%s", diff)
	}
}

// freeze stops the server, and gives the consumer a call that it cannot complete.
func (s *clickStream) freeze(t *testing.T, consumer *harness.Server) {
	s.write(t, 40)
	s.check(t)
	if err := s.server.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	s.write(t, 4*kafkaBatch)
	poll.Until(t, "the consumer sees the records", func() bool {
		return strings.Contains(consumer.Get(t, "/metrics"), fmt.Sprintf("%q} %d\n", s.topic.Name, kafkaBatch))
	})
}

func TestKafkaRebalanceUnderLoad(t *testing.T) {
	harness.Binary(t)
	t.Parallel()
	s := newClickStream(t, kafkatest.Start(t))
	reads := func(c *harness.Server) func() bool {
		return func() bool { return strings.Contains(c.Out.String(), "reading the partitions") }
	}
	first := s.learner(t)
	s.writeUntil(t, "the first consumer reads", reads(first))
	second := s.learner(t)
	s.writeUntil(t, "the second consumer reads", reads(second))
	s.write(t, 4*kafkaBatch)
	first.Stop(t)
	s.writeUntil(t, "it reads all", func() bool { return strings.Contains(second.Out.String(), "[0 1 2 3]") })
	s.check(t)
	second.Stop(t)
	if strings.Contains(first.Out.String()+second.Out.String(), "WARN") {
		t.Error("a log has warnings")
	}
}

func TestKafkaConsumerIsKilled(t *testing.T) {
	need.CI(t)
	harness.Binary(t)
	t.Parallel()
	s := newClickStream(t, kafkatest.Start(t))
	first := s.learner(t)
	s.freeze(t, first)
	first.Process.Kill()
	first.Exit(t)
	s.server.Process.Signal(syscall.SIGCONT)
	s.learner(t)
	s.check(t)
}

func TestKafkaServerIsKilled(t *testing.T) {
	harness.Binary(t)
	t.Parallel()
	s := newClickStream(t, kafkatest.Start(t))
	c := s.learner(t)
	s.freeze(t, c)
	s.server.Process.Kill()
	s.server.Exit(t)
	c.AwaitOutput(t, "paused")
	s.server.Program = harness.Launch(t, "jubaclassifier", s.server.Args[1:]...)
	s.check(t)
	c.Stop(t)
}

func TestKafkaBrokerRestarts(t *testing.T) {
	harness.Binary(t)
	t.Parallel()
	_, text, _ := net.SplitHostPort(porttest.Addr(t))
	port, _ := strconv.Atoi(text)
	options := []kfake.Opt{kfake.Ports(port), kfake.DataDir(t.TempDir())}
	s := newClickStream(t, kafkatest.Imitate(t, options...))
	c := s.learner(t)
	s.freeze(t, c)
	s.cluster.Fake.Close()
	s.server.Process.Signal(syscall.SIGCONT)
	c.AwaitOutput(t, "the brokers do not answer")
	s.cluster = kafkatest.Imitate(t, options...)
	s.write(t, 40)
	s.check(t)
	c.Stop(t)
}

// A server that is full pauses the consumer.
func TestKafkaServerIsFull(t *testing.T) {
	need.NoRace(t, harness.LongScenario)
	harness.Binary(t)
	t.Parallel()
	c := kafkatest.Start(t)
	topic, s := c.Topic(t, 1), harness.Serve(t, "jubaclassifier", harness.ClusterConfig, "--max_model", "32MB")
	consumer, n := harness.Consume(t, topic, "learn", "--label", "y", "--server", s.Addr), 0
	poll.Until(t, "the consumer pauses", func() bool {
		if c.Committed(t, topic.Name) == n {
			for range 10 {
				n++
				topic.Write(t, fmt.Sprintf(`{"y": "y%d", "%s": [%s1]}`, n%2, strings.Repeat("k", 200)+strconv.Itoa(n), strings.Repeat("1,", 1000)))
			}
		}
		return strings.Contains(consumer.Out.String(), "(--max_model)")
	})
	consumer.Stop(t)
	if c.Committed(t, topic.Name) == n || !strings.Contains(consumer.Out.String(), " 0 rejected, up to 0 repeated") {
		t.Errorf("%d of %d records are committed", c.Committed(t, topic.Name), n)
	}
}

// For each type, a topic teaches a server or a model file what a file does, and gets the same answers.
func TestKafkaIsLikeAFile(t *testing.T) {
	need.CI(t)
	need.NoRace(t, harness.LongScenario)
	harness.Binary(t)
	need.Tools(t, "kcat")
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	var rows, questions []string
	for i := range 200 {
		x, user := random.NormFloat64(), random.IntN(20)
		rows = append(rows, fmt.Sprintf(`{"x": %.3f, "size": "%.2f", "user": "u%d", "item": "i%d", "y": %.3f, "good": "%v"}`, x, random.Float64(), user, user/5+random.IntN(5), 2*x, x > 0))
		if i < 5 {
			questions = append(questions, fmt.Sprintf(`{"id": "q%d", "x": %.3f, "size": "0.5", "user": "u%d", "item": "i1", "y": 0, "good": "true", "new": 7}`, i, x, user))
		}
	}
	for typ, options := range map[string][]string{
		"classifier": {"--label", "good", "--ignore", "y", "--keep_order"}, "regression": {"--label", "y", "--keep_order"},
		"anomaly": {"--type", "anomaly"}, "clustering": {"--type", "clustering"}, "recommender": {"--user", "user", "--item", "item"},
	} {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			c, dir := kafkatest.Start(t), t.TempDir()
			clicks, visits, scores := c.Topic(t, 1), c.Topic(t, 2), c.Topic(t, 2)
			kcat(t, c, rows, "-P", "-t", clicks.Name)
			var keyed, asking []string
			for i, q := range questions {
				keyed = append(keyed, fmt.Sprintf("q%d|%s", i, q))
			}
			kcat(t, c, append(keyed, "tombstone|"), "-P", "-Z", "-K", "|", "-t", visits.Name)
			if typ == "recommender" {
				asking = options[:2]
			}
			run := func(args ...string) string {
				code, out, diag := harness.RunProgram(t, "", "jubatus", args...)
				if code != 0 {
					t.Fatalf("%q: %s", args, diag)
				}
				return out
			}
			file, asked := harness.WriteFile(t, "clicks.jsonl", strings.Join(rows, "\n")), harness.WriteFile(t, "visits.jsonl", strings.Join(questions, "\n"))
			answers := func(model, input string) map[string]map[string]any {
				return byID(t, strings.Split(strings.TrimSpace(run(append([]string{"predict", model, input, "--format", "json"}, asking...)...)), "\n"))
			}

			run(append([]string{"learn", file, "--out", dir + "/file"}, options...)...)
			run(append([]string{"learn", clicks.URL, "--out", dir + "/topic"}, options...)...)
			if diff := cmp.Diff(answers(dir+"/file.jubatus", asked), answers(dir+"/topic.jubatus", visits.URL)); diff != "" {
				t.Errorf("model files (-file +topic):\n%s", diff)
			}

			if typ == "anomaly" {
				asking = []string{"--row_by_row"}
			}
			byFile, byTopic := harness.Serve(t, "juba"+typ, harness.RecommendedConfig(typ)), harness.Serve(t, "juba"+typ, harness.RecommendedConfig(typ))
			run(append([]string{"learn", file, "--server", byFile.Addr}, options...)...)
			if code, _, diag := harness.RunProgram(t, "", "jubatus", "predict", byFile.Addr, asked); typ == "anomaly" && (code != 1 || !strings.Contains(diag, "--learn")) {
				t.Errorf("a server with series answers without an option: code %d, %s", code, diag)
			}
			learner := harness.Consume(t, clicks, append([]string{"learn", "--server", byTopic.Addr}, options...)...)
			poll.Until(t, "all is learned", func() bool { return c.Committed(t, clicks.Name) == len(rows) })
			learner.Stop(t)
			predictor := harness.Consume(t, visits, append([]string{"predict", byTopic.Addr, "--to", scores.Name}, asking...)...)
			poll.Until(t, "all is answered", func() bool { return c.Committed(t, visits.Name) == len(questions)+1 })
			predictor.Stop(t)
			var values []string
			for _, line := range kcat(t, c, nil, "-C", "-e", "-K", "|", "-t", scores.Name) {
				key, value, _ := strings.Cut(line, "|")
				values = append(values, value)
				if !strings.HasPrefix(value, `{"id": "`+key+`"`) {
					t.Errorf("the answer %s has another key than its input", line)
				}
			}
			if diff := cmp.Diff(answers(byFile.Addr, asked), byID(t, values)); diff != "" || len(values) != len(questions) {
				t.Errorf("%d answers of servers (-file +topic):\n%s", len(values), diff)
			}
		})
	}
}

// A consumer that answers uses the columns that its model learns later.
func TestKafkaFollowsTheModel(t *testing.T) {
	need.CI(t)
	harness.Binary(t)
	t.Parallel()
	c, s := kafkatest.Start(t), harness.Serve(t, "jubaclassifier", harness.RecommendedConfig("classifier"))
	visits, scores := c.Topic(t, 1), c.Topic(t, 1)
	s.Post(t, "/v1/train", `[["old", {"x": 1}]]`)
	harness.Consume(t, visits, "predict", s.Addr, "--to", scores.Name)
	asked := 0
	answers := func(label string) bool {
		visits.Write(t, `{"word": "rare"}`)
		asked++
		return strings.Contains(string(scores.Read(t, asked)[asked-1].Value), `"prediction":"`+label+`"`)
	}
	if !answers("") {
		t.Fatal("a record without a learned column has got an answer")
	}
	s.Post(t, "/v1/train", "["+strings.Repeat(`["new", {"word": "rare"}], ["old", {"word": "usual"}], ["old", {"x": 1}], `, 50)+`["old", {"x": 1}]]`)
	poll.Until(t, "the answer depends on the new column", func() bool {
		time.Sleep(200 * time.Millisecond)
		return answers("new")
	})
}

// byID decodes JSON objects, and returns them by their member id.
func byID(t *testing.T, objects []string) map[string]map[string]any {
	all := map[string]map[string]any{}
	for _, text := range objects {
		var object map[string]any
		if err := json.Unmarshal([]byte(text), &object); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		all[fmt.Sprint(object["id"])] = object
	}
	return all
}

// A vector of the wrong length makes a server stop in the middle of a call.
func TestKafkaRefusedRecordRepeatsNothing(t *testing.T) {
	harness.Binary(t)
	t.Parallel()
	c, s := kafkatest.Start(t), harness.Serve(t, "jubaclassifier", harness.RecommendedConfig("classifier"))
	topic := c.Topic(t, 1)
	vectors := func(n, length int) []string {
		return slices.Repeat([]string{`{"y": "a", "v": [` + strings.Repeat("1, ", length-1) + "2]}"}, n)
	}
	topic.Write(t, slices.Concat(vectors(100, 40), vectors(1, 33), vectors(100, 40))...)
	consumer := harness.Consume(t, topic, "learn", "--label", "y", "--type", "classifier", "--server", s.Addr)
	poll.Until(t, "all is committed", func() bool { return c.Committed(t, topic.Name) == 201 })
	consumer.Stop(t)
	if labelsAt(t, s)["a"] != 200 || !strings.Contains(consumer.Out.String(), "200 processed, 1 rejected, up to 0 repeated") {
		t.Errorf("the labels are %v", labelsAt(t, s))
	}
}

// Records of 10 MB are learned, answered and rejected like small ones. No first record stops a consumer.
func TestKafkaUnusualRecords(t *testing.T) {
	need.System(t)
	harness.Binary(t)
	need.Tools(t, "kcat")
	t.Parallel()
	c := kafkatest.Start(t)
	topic := func() *kafkatest.Topic { return c.LimitedTopic(t, 1, 20<<20) }
	clicks, rejected, visits, scores := topic(), topic(), topic(), topic()
	s := harness.Serve(t, "jubaclassifier", `{"edition": 3, "method": "adaptive", "columns": {"w": "weight"}}`)
	predictor := harness.Consume(t, visits, "predict", s.Addr, "--to", scores.Name)
	predictor.AwaitOutput(t, "has not learned anything yet")
	learner := harness.Consume(t, clicks, "learn", "--label", "y", "--ignore", "late", "--server", s.Addr, "--rejected", rejected.Name)
	large := `{"x": 1, "text": "` + strings.Repeat("a", 10<<20) + `"`
	bad := []string{`{"x": 1}`, `{"y": "a", "w": -1}`, large}
	for i, value := range bad {
		clicks.Write(t, value)
		rejected.Read(t, i+1)
	}
	if n := c.Committed(t, clicks.Name); n != 0 {
		t.Errorf("%d records are committed before any was used", n)
	}
	kcat(t, c, nil, "-P", "-t", clicks.Name, harness.WriteFile(t, "record", large+`, "y": "a"}`))
	clicks.Write(t, `{"y": "b", "x": 2, "late": 1}`, `{"y": "c", "x": 3, "w": 0}`)
	poll.Until(t, "all is committed", func() bool { return c.Committed(t, clicks.Name) == 6 })
	learner.Stop(t)
	if labels := labelsAt(t, s); !maps.Equal(labels, map[string]int{"a": 1, "b": 1}) {
		t.Errorf("the labels are %v", labels)
	}
	if got := kcat(t, c, nil, "-C", "-e", "-t", rejected.Name); !slices.Equal(got, bad) || strings.Contains(s.Get(t, "/v1/get_columns"), "late") {
		t.Errorf("rejected %.50q, and learned %.1000s", got, s.Get(t, "/v1/get_columns"))
	}
	visits.Write(t, large+"}")
	if got := kcat(t, c, nil, "-C", "-c", "1", "-t", scores.Name); !strings.HasPrefix(got[0], large+`,"prediction":`) {
		t.Errorf("the answer ends with %s", got[0][max(len(got[0])-100, 0):])
	}
}
