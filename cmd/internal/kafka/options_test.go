package kafka

import (
	"strings"
	"testing"
	"time"
)

func TestParseSince(t *testing.T) {
	now := time.Date(2026, 5, 31, 12, 0, 0, 0, time.UTC)
	for text, hoursAgo := range map[string]int{"2026-05-31T12:00:00+02:00": 2, "2026-05-31 09:00": 3, "2026-05-31": 12, "2h": 2, "0s": 0, "7d": 168} {
		if got, err := parseSince(text, now); err != nil || now.Sub(got) != time.Duration(hoursAgo)*time.Hour {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

func FuzzParseURL(f *testing.F) {
	f.Add("a:9092,[::1]:9093,b/clicks.v1")
	f.Fuzz(func(t *testing.T, rest string) {
		if topic, err := parseURL(scheme + rest); err == nil && strings.Join(topic.brokers, ",")+"/"+topic.Name != rest {
			t.Errorf("got %+v", topic)
		}
	})
}
