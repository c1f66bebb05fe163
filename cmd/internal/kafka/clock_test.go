package kafka

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
)

// noTopics is a join.Topics without waiting events.
type noTopics struct{}

func (noTopics) Waiting(int64, int64) int { return 0 }
func (noTopics) Ratio() float64           { return 0 }

func TestJoinContinuesAfterTheClockIsSet(t *testing.T) {
	for wrong, warning := range map[time.Duration]string{time.Hour: "back by 1h", -time.Hour: "forward by 1h", 2 * time.Second: ""} {
		synctest.Test(t, func(t *testing.T) {
			now, before := time.Now().UnixMilli(), time.Now().Add(wrong).UnixMilli()
			event := join.Event{Time: now - 60_000, Clock: now - 60_000}
			stream := join.NewStream(join.Options{Within: time.Second, IgnoreSilence: true}, join.Capacity)
			stream.Restart(event, 0)
			waiting := &cursor{records: []record{{decodedAt: before}}, placed: true}

			var log strings.Builder
			s := &source{
				reader:   &reader{cursors: []*cursor{waiting}},
				outcomes: &outcomes{Stream: stream, log: slog.New(slog.NewTextHandler(&log, nil))},
				idleAt:   before,
				clock:    clockWatch{wall: time.Now().Add(wrong), monotonic: time.Now()},
			}
			s.followClock()
			s.followClock()

			decide := func() join.Action {
				return stream.Decide(event, join.Situation{Now: now, Idle: s.idleAt, Flushed: true, Topics: noTopics{}}).Action
			}
			if warning == "" {
				if action := decide(); action != join.Learn || log.Len() > 0 {
					t.Errorf("after a small step, the action is %d, and the log has %q", action, &log)
				}
				return
			}

			if strings.Count(log.String(), warning) != 1 {
				t.Errorf("the log has %q, want %q", &log, warning)
			}
			if waiting.placed || waiting.records[0].decodedAt != now {
				t.Errorf("after an error of %v, a waiting event keeps its time of reading", wrong)
			}
			if action := decide(); action != join.Seek {
				t.Errorf("after an error of %v, the action is %d instead of reading the outcomes again", wrong, action)
			}

			stream.Restart(event, 0)
			stream.SetProgress(0, join.Progress{Fetched: now})
			if action := decide(); action != join.Learn {
				t.Errorf("after an error of %v and a new fetch, the action is %d", wrong, action)
			}
		})
	}
}
