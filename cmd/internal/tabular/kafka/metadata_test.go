package kafka

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Brokers keep the metadata that release 1.4.0 has committed, so these texts must keep their meanings.
func TestMetadataOfReleases(t *testing.T) {
	type meaning struct {
		active, processed bool
		since             string
	}
	for metadata, want := range map[string]meaning{
		"jubatus active":            {true, true, ""},
		"jubatus active since 2h":   {true, true, "2h"},
		"jubatus released":          {false, true, ""},
		"jubatus released since 2h": {false, true, "2h"},
		"jubatus moved since 2h":    {false, false, "2h"},
	} {
		c := commit{kgo.EpochOffset{Offset: 7}, metadata}
		if got := (meaning{c.active(), c.processed(), c.since()}); got != want {
			t.Errorf("%q means %+v, want %+v", metadata, got, want)
		}
	}
}
