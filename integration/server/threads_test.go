package server

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
)

// Each start of serve chooses the threads again. The original's programs keep their default.
func TestThreadsOfServe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		processors int
		options    []string
		want       string
	}{
		{1, nil, "2"},
		{16, []string{"--thread", "1"}, "1"},
		{16, nil, "16"},
		{16, []string{"-c", "2"}, "2"},
	} {
		harness.Setenv(t, fmt.Sprint("GOMAXPROCS=", c.processors))
		s := harness.QuickServer(t, append([]string{"stat"}, c.options...)...)
		if got := harness.StatusOf(t, s)["threadnum"]; got != c.want {
			t.Errorf("%d processors and the options %q: %s threads, want %s", c.processors, c.options, got, c.want)
		}
		s.Stop(t)
	}

	harness.Setenv(t, "GOMAXPROCS=16")
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	if got := harness.StatusOf(t, s)["threadnum"]; got != "2" {
		t.Errorf("jubaclassifier has %s threads", got)
	}
}
