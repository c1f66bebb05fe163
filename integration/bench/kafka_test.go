package bench

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A consumer takes 10 µs for a click record, or a third of the server's time if that is more. Its
// memory stays level while the server is away and the topic grows.
func BenchmarkGoalKafka(b *testing.B) {
	const chunk = clickRows / 10
	c, random := kafkatest.Start(b), rand.New(rand.NewPCG(1, 2))
	topic := c.Topic(b, 4)
	write := func() {
		var values []string
		for range chunk {
			row := harness.NewClick(random)
			object := maps.Collect(row.Columns)
			object["clicked"] = strconv.FormatBool(row.Clicked)
			text, _ := json.Marshal(object) // it has only strings and finite numbers
			values = append(values, string(text))
		}
		topic.Write(b, values...)
	}
	for range clickRows / chunk {
		write()
	}
	s := harness.Serve(b, "jubaclassifier", harness.RecommendedConfig("classifier"), "--state", filepath.Join(b.TempDir(), "state"))
	consumer := harness.Consume(b, topic, "learn", "--label", "clicked", "--server", s.Addr)
	poll.Within(b, 5*time.Minute, "all is learned", func() bool {
		time.Sleep(200 * time.Millisecond)
		return c.Committed(b, topic.Name) == clickRows
	})
	own, servers := harness.CPU(b, consumer.Process.Pid).Total()/clickRows, harness.CPU(b, s.Process.Pid).Total()/clickRows
	goal.Report("consumer's CPU time for a click record, in µs", float64(own)/1000)
	goal.Share(b, "the same as a share of the server's", float64(own)/float64(servers), max(0.33, float64(10*time.Microsecond)/float64(servers)))

	s.Stop(b)
	write()
	consumer.AwaitOutput(b, "paused")
	time.Sleep(3 * time.Second)
	before := harness.Memory(b, consumer.Process.Pid)
	for range 10 {
		write()
		time.Sleep(3 * time.Second)
	}
	goal.Report("consumer's resident MB", float64(before)/(1<<20))
	goal.Share(b, "growth of its memory in 30 s without a server", float64(harness.Memory(b, consumer.Process.Pid))/float64(before)-1, 0.1)
}

// peakMegabytes returns the most resident memory that a process has had, including its program.
func peakMegabytes(b *testing.B, s *harness.Server) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.Process.Pid))
	peak := regexp.MustCompile(`VmHWM:\s+(\d+)`).FindSubmatch(status)
	if peak == nil {
		b.Skip("memory is read from /proc")
	}
	kilobytes, _ := strconv.ParseFloat(string(peak[1]), 64) // it has only digits
	return kilobytes / 1024
}

// learnAll returns a consumer that has committed n records of a topic.
func learnAll(b *testing.B, c *kafkatest.Cluster, topic *kafkatest.Topic, n int, options ...string) *harness.Server {
	s := harness.Serve(b, "jubaclassifier", harness.RecommendedConfig("classifier"))
	consumer := harness.Consume(b, topic, append([]string{"learn", "--label", "clicked", "--server", s.Addr}, options...)...)
	poll.Within(b, 5*time.Minute, "all is learned", func() bool {
		time.Sleep(200 * time.Millisecond)
		return c.Committed(b, topic.Name) == n
	})
	return consumer
}

// writeAll writes n records to the partitions of a topic in turn, 100 microseconds apart.
func writeAll(b *testing.B, topic *kafkatest.Topic, partitions, n int, first time.Time, value func(i int) []byte) {
	var chunk []*kgo.Record
	for i := range n {
		chunk = append(chunk, &kgo.Record{Value: value(i), Partition: int32(i % partitions), Timestamp: first.Add(time.Duration(i) * 100 * time.Microsecond)})
		if len(chunk) == 20_000 || i == n-1 {
			topic.WriteRecords(b, chunk...)
			chunk = nil
		}
	}
}

// A consumer stays within 256 MB on 750 MB of Kafka Connect's records, which compress very well, and while a million
// outcomes wait for their events.
func BenchmarkGoalTopicMemory(b *testing.B) {
	const limit, records, outcomes = 256, 300_000, 2_500_000
	c, first := kafkatest.Start(b), time.Now().Add(-24*time.Hour)
	c.Compress(b)
	backlog := c.Topic(b, 48)
	schema := `{"type":"struct","fields":[` + strings.Repeat(`{"type":"int32","optional":true,"field":"column"},`, 49) + `{}]}`
	writeAll(b, backlog, 48, records, first, func(i int) []byte {
		return fmt.Appendf(nil, `{"schema":%s,"payload":{"x":%d,"clicked":"%t"}}`, schema, i%10, i%3 == 0)
	})
	goal.AtMost(b, "consumer's peak MB on a compressed backlog", peakMegabytes(b, learnAll(b, c, backlog, records, "--record", "payload")), limit)

	views, clicks := c.Topic(b, 12), c.Topic(b, 12)
	const rest = 1_000_000 // outcomes in a window of 100 s
	writeAll(b, clicks, 12, outcomes, first.Add(50*time.Second), func(i int) []byte { return fmt.Appendf(nil, `{"id":"view-%012d"}`, i) })
	writeAll(b, views, 12, outcomes-rest/2, first, func(i int) []byte { return fmt.Appendf(nil, `{"id":"view-%012d","x":%d}`, i, i%10) })
	consumer := learnAll(b, c, views, outcomes-rest/2, "--outcomes", clicks.Name, "--on", "id", "--within", "100s", "--otherwise", "no")
	goal.AtMost(b, "the same with a million waiting outcomes", peakMegabytes(b, consumer), limit)
}

// Joining a click record with its outcome takes at most twice the CPU time of one that has its label.
func BenchmarkGoalTopicJoin(b *testing.B) {
	c, first := kafkatest.Start(b), time.Now().Add(-24*time.Hour)
	labeled, views, clicks := c.Topic(b, 4), c.Topic(b, 4), c.Topic(b, 4)
	var clicked []int
	for _, topic := range []*kafkatest.Topic{labeled, views} {
		random := rand.New(rand.NewPCG(1, 2))
		writeAll(b, topic, 4, clickRows, first, func(i int) []byte {
			row := harness.NewClick(random)
			object := maps.Collect(row.Columns)
			if topic == labeled {
				object["clicked"] = strconv.FormatBool(row.Clicked)
			} else {
				object["id"] = fmt.Sprint("view-", i)
			}
			if topic == views && row.Clicked {
				clicked = append(clicked, i)
			}
			text, _ := json.Marshal(object) // it has only strings and finite numbers
			return text
		})
	}
	writeAll(b, clicks, 4, len(clicked), first.Add(time.Minute), func(i int) []byte { return fmt.Appendf(nil, `{"id":"view-%d"}`, clicked[i]) })
	plain := harness.CPU(b, learnAll(b, c, labeled, clickRows).Process.Pid).Total()
	joined := harness.CPU(b, learnAll(b, c, views, clickRows, "--outcomes", clicks.Name, "--on", "id", "--within", "10m", "--otherwise", "no").Process.Pid).Total()
	goal.Report("consumer's CPU time for a joined event, in µs", float64(joined/clickRows)/1000)
	goal.AtMost(b, "the same over that for a labeled record", float64(joined)/float64(plain), 2)
}
