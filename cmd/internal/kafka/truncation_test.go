package kafka

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// answerFetches lets answer fill in the response for the first partition of each fetch. If it returns false, the broker answers.
func (s *scene) answerFetches(answer func(*kmsg.FetchRequest, *kmsg.FetchResponseTopicPartition) bool) {
	s.cluster.Fake.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		s.cluster.Fake.KeepControl()
		request, partition := r.(*kmsg.FetchRequest), kmsg.NewFetchResponseTopicPartition()
		if !answer(request, &partition) {
			return nil, nil, false
		}
		topic := request.Topics[0]
		response := request.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Topic: topic.Topic, TopicID: topic.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return response, nil, true
	})
}

// diverge tells the next fetch with an epoch from offset 100 that the log has other records from 60 on. The imitation cannot
// lose records, so a reader that goes back gets the same ones again. With earlier, the broker lacks the whole epoch.
func (s *scene) diverge(earlier bool) {
	var told atomic.Bool
	s.answerFetches(func(request *kmsg.FetchRequest, response *kmsg.FetchResponseTopicPartition) bool {
		asked := request.Topics[0].Partitions[0]
		response.DivergingEpoch.Epoch, response.DivergingEpoch.EndOffset = asked.LastFetchedEpoch, 60
		if earlier {
			response.DivergingEpoch.Epoch--
		}
		return asked.FetchOffset == 100 && asked.LastFetchedEpoch >= 0 && !told.Swap(true)
	})
}

// consumedHundred returns a scene whose consumer has learned 100 records of one partition, and still runs.
func consumedHundred(t *testing.T, storing bool) (*scene, *running) {
	s := imitated(t, 1, kfake.NumBrokers(1))
	if storing {
		s.store("m")
	}
	s.topic.Write(t, numbered(0, 100)...)
	r := s.start(t)
	s.awaitCommitted(t, 100)
	return s, r
}

func TestConsumerContinuesWhereLogsDiverge(t *testing.T) {
	for name, c := range map[string]struct{ storing, restart bool }{
		"while it runs":                      {storing: true},
		"after a restart":                    {storing: true, restart: true},
		"while it runs, without positions":   {},
		"after a restart, without positions": {restart: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, r := consumedHundred(t, c.storing)
			if c.restart {
				r.stop(t)
			}
			s.diverge(false)
			if c.restart {
				r = s.start(t)
			}
			r.awaitLog(t, "have lost the offsets from 60 to 99")
			s.topic.Write(t, numbered(100, 110)...)
			s.awaitCommitted(t, 110)
			r.stop(t)
			s.check(t, 110, 40)

			r = s.start(t)
			s.topic.Write(t, numbered(110, 111)...)
			s.awaitCommitted(t, 111)
			r.stop(t)
			s.check(t, 111, 40)
		})
	}
}

func TestConsumerStopsIfDivergenceIsUncertain(t *testing.T) {
	s, r := consumedHundred(t, true)
	s.diverge(true)
	r.ends(t, "its log was truncated")
	s.check(t, 100, 0)
}

// lackEpoch lets the broker answer fetches from offset 100 as one that lacks the epoch 1, and whose epoch 0 ends at an offset.
// As with diverge, a reader that goes back gets the same records again, so the broker then stops answering that.
func (s *scene) lackEpoch(end int64) {
	var wentBack atomic.Bool
	s.answerFetches(func(request *kmsg.FetchRequest, response *kmsg.FetchResponseTopicPartition) bool {
		asked := request.Topics[0].Partitions[0]
		response.DivergingEpoch.Epoch, response.DivergingEpoch.EndOffset = 0, end
		if asked.FetchOffset < 100 && asked.LastFetchedEpoch == 0 {
			wentBack.Store(true)
		}
		return asked.FetchOffset == 100 && asked.LastFetchedEpoch == 1 && !wentBack.Load()
	})
}

// writeKeyed writes records whose keys repeat after 100 numbers.
func (s *scene) writeKeyed(t *testing.T, from, to int) {
	var records []*kgo.Record
	for i, value := range numbered(from, to) {
		records = append(records, &kgo.Record{Key: []byte{byte((from + i) % 100)}, Value: []byte(value)})
	}
	s.topic.WriteRecords(t, records...)
}

// twoEpochs returns a scene with a compacted topic, which has 60 records of the epoch 0 and 40 of the epoch 1.
func twoEpochs(t *testing.T) *scene {
	s := imitated(t, 1, kfake.NumBrokers(1))
	s.topic = s.cluster.NamedTopic(t, "compacted", 1, "cleanup.policy=compact")
	s.store("m")
	s.writeKeyed(t, 0, 60)
	if err := s.cluster.Fake.MoveTopicPartition(s.topic.Name, 0, 0); err != nil {
		t.Fatal(err)
	}
	s.writeKeyed(t, 60, 100)
	return s
}

// The first lost offset is where the epoch 0 ends in the shorter of the two logs.
func TestRunningConsumerKnowsWhereAnEarlierEpochEnds(t *testing.T) {
	for end, lost := range map[int64]int{50: 50, 80: 60, 120: 60} {
		t.Run(fmt.Sprint(end), func(t *testing.T) {
			s := twoEpochs(t)
			r := s.start(t)
			s.awaitCommitted(t, 100)

			s.lackEpoch(end)
			r.awaitLog(t, fmt.Sprintf("have lost the offsets from %d to 99", lost))
			s.writeKeyed(t, 100, 110)
			s.awaitCommitted(t, 110)
			r.stop(t)
			s.check(t, 110, 100-lost)
		})
	}
}

func TestTableAfterAMissingEpoch(t *testing.T) {
	for name, compacted := range map[string]bool{"compaction has emptied it": true, "other records have its offsets": false} {
		t.Run(name, func(t *testing.T) {
			s := twoEpochs(t)
			if rows, err := s.continueTable(t); rows != 100 {
				t.Fatal(rows, err)
			}
			s.writeKeyed(t, 160, 200)
			s.writeKeyed(t, 200, 201) // the last batch is never compacted
			if compacted {
				s.cluster.Fake.Compact()
			}

			s.lackEpoch(100)
			rows, err := s.continueTable(t)
			if compacted && (rows != 41 || err != nil) {
				t.Errorf("%d rows, %v", rows, err)
			}
			if !compacted && !errors.As(err, new(errDiverged)) {
				t.Errorf("%d rows, %v", rows, err)
			}
		})
	}
}

// replaceLast makes the model's last record differ from the one in the log.
func (s *scene) replaceLast() {
	stored := s.state.Positions
	source := stored.Sources()[0]
	last, _ := stored.Bookmark(source)
	last.Checksum++
	stored.SetBookmark(source, stored[source].Generation, last)
}

func TestConsumerComparesTheLastRecord(t *testing.T) {
	s, r := consumedHundred(t, true)
	r.stop(t)
	s.replaceLast()
	s.topic.Write(t, numbered(100, 110)...)
	s.start(t).ends(t, "its log was truncated")
	s.check(t, 100, 0)

	// A record that retention has deleted proves nothing.
	s.topic.Delete(t, 100)
	s.start(t)
	s.await(t, 110)
}

// continueTable reads a topic after the model's positions, and stores the new ones.
func (s *scene) continueTable(t *testing.T) (rows int, err error) {
	topic, _ := New(s.topic.URL, Options{})
	topic.Continue(s.state.Positions)
	all, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: 1}, nil, io.Discard)
	if err != nil {
		return 0, err
	}
	defer all.Close()
	for _, err := range all.All {
		if err != nil {
			return rows, err
		}
		rows++
	}
	s.state.Positions.Merge(Reached(all).Reached())
	return rows, nil
}

// The log has grown to its earlier length, so no offset is new.
func TestTableNoticesATruncation(t *testing.T) {
	s := imitated(t, 1, kfake.NumBrokers(1))
	s.store("m")
	s.topic.Write(t, numbered(0, 100)...)
	if rows, err := s.continueTable(t); rows != 100 {
		t.Fatal(rows, err)
	}

	s.diverge(false)
	if rows, err := s.continueTable(t); rows != 40 {
		t.Errorf("after the truncation: %d rows, %v", rows, err)
	}
	if _, err := s.continueTable(t); !errors.Is(err, ErrNothingNew) {
		t.Errorf("once more: %v", err)
	}
	s.replaceLast()
	if _, err := s.continueTable(t); !errors.As(err, new(errDiverged)) {
		t.Errorf("with another last record: %v", err)
	}
}

func TestOutcomesFollowATruncation(t *testing.T) {
	s := imitated(t, 1, kfake.NumBrokers(1))
	s.topic.Write(t, numbered(0, 100)...)
	s.diverge(false)
	r := s.openReader(t)
	r.skipsDeleted = true

	var offsets []int64
	for range 140 {
		offsets = append(offsets, awaitEarliest(t, r).take().Offset)
	}
	if !slices.Equal(offsets[100:], offsets[60:100]) {
		t.Errorf("read %v", offsets)
	}
}

// Kafka 3.7 fails if a read from tiered storage takes longer than the fetch may wait.
func TestTieredStorageGetsTime(t *testing.T) {
	for name, code := range map[string]int16{"an error": kerr.UnknownServerError.Code, "no records": 0} {
		t.Run(name, func(t *testing.T) {
			s := imitated(t, 1, kfake.NumBrokers(1))
			s.topic.Write(t, numbered(0, 3)...)
			s.answerFetches(func(request *kmsg.FetchRequest, response *kmsg.FetchResponseTopicPartition) bool {
				response.ErrorCode = code
				response.HighWatermark, response.LastStableOffset = 3, 3
				if request.MaxWaitMillis == 0 {
					t.Error("a fetch without time can break the broker's reader of tiered storage")
				}
				return request.MaxWaitMillis < 2000
			})
			if got := readAll(t, s.topic, ""); !slices.Equal(got, []int{0, 1, 2}) {
				t.Errorf("got %v", got)
			}
		})
	}
}

// An epoch from another offset would make a broker report a divergence where there is none.
func TestEvidenceBelongsToItsPosition(t *testing.T) {
	stored := positions.Map{"s": {Generation: 1, Offset: 40}}
	stored.SetLeaderEpoch("s", 1, 40, 7)
	stored.SetBookmark("s", 1, bookmarkOf(&kgo.Record{Offset: 39}, ""))
	if got := (start{offset: 40}).withEvidence(stored, "s", 1); got.epoch.wire() != 7 || got.last == nil {
		t.Errorf("at the position: %+v", got)
	}
	if got := (start{offset: 40}).withEvidence(stored, "s", 2); got.epoch.known || got.last != nil {
		t.Errorf("after a move: %+v", got)
	}

	stored["s"] = positions.Position{Generation: 1, Offset: 50}
	if got := (start{offset: 50}).withEvidence(stored, "s", 1); got.epoch.known || got.last == nil {
		t.Errorf("after a call that has failed halfway: %+v", got)
	}
}
