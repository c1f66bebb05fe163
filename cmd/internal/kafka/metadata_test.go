package kafka

import (
	"testing"
)

// Brokers keep the metadata that releases have committed, so these texts must keep their meanings.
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

		"jubatus active topic since owner since origin 0 stored true":        {true, true, ""},
		"jubatus released topic t owner - origin 7 stored false since 1 day": {false, false, "1 day"},
	} {
		c := commit{offset: 7, metadata: metadata}
		if got := (meaning{c.active(), c.processed(), c.since()}); got != want {
			t.Errorf("%q means %+v, want %+v", metadata, got, want)
		}
	}
}
