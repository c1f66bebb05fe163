package kafka

import (
	"crypto/rand"
	"encoding/base64"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/integration/testkit/kafkatest"
)

// noise returns a text of n bytes that cannot be compressed much.
func noise(n int) string {
	b := make([]byte, n/4*3)
	rand.Read(b)
	return base64.StdEncoding.EncodeToString(b)
}

// readAll returns the first number in each row of a topic's table. set changes the options.
func readAll(t *testing.T, from *kafkatest.Topic, rejected string, set ...func(*Topic)) (numbers []int) {
	t.Helper()
	topic, err := New(from.URL, Options{})
	if err != nil {
		t.Fatal(err)
	}
	topic.rejected = rejected
	for _, f := range set {
		f(topic)
	}
	rows, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: 1}, nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for row, err := range rows.All {
		if err != nil {
			t.Fatal(err)
		}
		numbers = append(numbers, int(row.Values[0].Number))
	}
	return numbers
}

func TestTableHasTheOrderOfTimestamps(t *testing.T) {
	s := begin(t, 4) // of which one is empty
	first, rejected := s.writeMinutes(t, 9, 3), s.cluster.Topic(t, 1)
	s.topic.WriteRecords(t, &kgo.Record{Value: []byte("[1]")}, &kgo.Record{Key: []byte("tombstone")})
	if got := readAll(t, s.topic, rejected.Name); !slices.Equal(got, []int{0, 1, 2, 3, 4, 5, 6, 7, 8}) {
		t.Errorf("got %v", got)
	}
	if got := rejected.Read(t, 1); len(got) != 1 || string(got[0].Value) != "[1]" {
		t.Errorf("rejected %v", got)
	}
	if got := readAll(t, s.topic, "", since(first.Add(7*time.Minute))); !slices.Equal(got, []int{7, 8}) {
		t.Errorf("with --since, got %v", got)
	}
}

func TestTableEndsWhereTheTopicEnded(t *testing.T) {
	s := begin(t, 1)
	for range 3 { // which takes several fetches
		s.topic.Write(t, `{"text": "`+noise(900_000)+`"}`)
	}
	topic, _ := New(s.topic.URL, Options{})
	rows, err := topic.Open(t.Context(), dataset.Options{}, table.Ahead{Bytes: 1}, nil, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	s.topic.Write(t, numbered(0, 5)...)
	if s.cluster.Fake != nil {
		s.cluster.Fake.ShufflePartitionLeaders()
	}
	var places []string
	for row, err := range rows.All {
		if err != nil {
			t.Fatal(err)
		}
		places = append(places, rows.Where(row.Line))
	}
	if want := []string{"partition 0, offset 0", "partition 0, offset 1", "partition 0, offset 2"}; !slices.Equal(places, want) {
		t.Errorf("got %q", places)
	}
}
