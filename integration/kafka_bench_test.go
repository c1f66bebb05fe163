package integration

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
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
			row := newClick(random)
			object := maps.Collect(row.columns)
			object["clicked"] = strconv.FormatBool(row.clicked)
			text, _ := json.Marshal(object) // it has only strings and finite numbers
			values = append(values, string(text))
		}
		topic.Write(b, values...)
	}
	for range clickRows / chunk {
		write()
	}
	s := serve(b, "jubaclassifier", recommended("classifier"), "--state", filepath.Join(b.TempDir(), "state"))
	consumer := consume(b, topic, "learn", "--label", "clicked", "--server", s.addr)
	poll.Within(b, 5*time.Minute, "all is learned", func() bool {
		time.Sleep(200 * time.Millisecond)
		return c.Committed(b, topic.Name) == clickRows
	})
	own, servers := cpu(b, consumer.Process.Pid).total()/clickRows, cpu(b, s.Process.Pid).total()/clickRows
	goal.Figure("consumer's CPU time for a click record, in µs", float64(own)/1000)
	goal.Share(b, "the same as a share of the server's", float64(own)/float64(servers), max(0.33, float64(10*time.Microsecond)/float64(servers)))

	s.stop(b)
	write()
	consumer.awaitOutput(b, "paused")
	time.Sleep(3 * time.Second)
	before := memory(b, consumer.Process.Pid)
	for range 10 {
		write()
		time.Sleep(3 * time.Second)
	}
	goal.Figure("consumer's resident MB", float64(before)/(1<<20))
	goal.Share(b, "growth of its memory in 30 s without a server", float64(memory(b, consumer.Process.Pid))/float64(before)-1, 0.1)
}
