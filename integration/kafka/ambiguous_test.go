package kafka

import (
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// Each ambiguous record arrives while the consumer runs, between two that it can use.
func TestKafkaRejectsAmbiguousRecords(t *testing.T) {
	harness.Binary(t)
	t.Parallel()
	c := kafkatest.Start(t)
	for name, test := range map[string]struct {
		typ, options   string
		good           []string
		ambiguous, why string
	}{
		"code":  {"regression", "--label y", []string{`{"x": 1, "y": 2.5}`}, `{"x": 2, "y": -999}`, "--missing=-999"},
		"units": {"regression", "--label y", []string{`{"x": 950, "y": 9.5}`}, `{"x": "1.20K", "y": 12}`, "different scales"},
		"NA":    {"classifier", "--label y", []string{`{"x": 1, "y": "EMEA"}`}, `{"x": 2, "y": "NA"}`, "NA counts as missing"},
		"zero": {"recommender", "--user u --item i --rating r", []string{`{"u": "a", "i": "x", "r": 5}`, `{"u": "a", "i": "y", "r": 3}`},
			`{"u": "a", "i": "z", "r": 0}`, "--zero dislike"},
		"renamed": {"regression", "", []string{`{"area": 80, "rooms": 3}`}, `{"size": 80, "rooms": 3}`, "has the unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.Serve(t, "juba"+test.typ, harness.RecommendedConfig(test.typ))
			topic, rejected := c.Topic(t, 1), c.Topic(t, 1)
			command := append([]string{"learn", "--server", s.Addr}, strings.Fields(test.options)...)
			if test.options == "" {
				houses := slices.Repeat([]string{`[1, {"area": 80, "rooms": 3}]`}, 30)
				s.Post(t, "/v1/train", "["+strings.Join(houses, ",")+"]")
				command = []string{"predict", s.Addr, "--to", c.Topic(t, 1).Name}
			}

			topic.Write(t, test.good...)
			consumer := harness.Consume(t, topic, append(command, "--rejected", rejected.Name)...)
			poll.Until(t, "the first records are committed", func() bool { return c.Committed(t, topic.Name) == len(test.good) })
			topic.Write(t, test.ambiguous, test.good[0])
			poll.Until(t, "all is committed", func() bool { return c.Committed(t, topic.Name) == len(test.good)+2 })
			consumer.Stop(t)

			got, log := string(rejected.Read(t, 1)[0].Value), consumer.Out.String()
			if got != test.ambiguous || !strings.Contains(log, test.why) || !strings.Contains(log, " 1 rejected") {
				t.Errorf("rejected %s\n%s", got, log)
			}
		})
	}
}
