package learner

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

func prompt(o *Options) { o.Prompt = true }

// Without configured intervals, servers share what one has learned at once, but
// not more often than once a second.
func TestPromptMixes(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := newService(t, perceptron)
		peers := []*running{startMember(t, service, prompt), startMember(t, service, prompt), startMember(t, service, prompt)}
		rounds := func() (n int) {
			for _, m := range peers {
				n += m.log.count("starting mix")
			}
			return n
		}
		before := rounds()
		peers[0].train(t, "yes", "x", 1)
		for _, m := range peers {
			poll.Until(t, m.opts.serverID()+" has the label", func() bool { return m.labels(t) == "[{yes 1}]" })
		}
		if n := rounds() - before; n != 1 {
			t.Errorf("%d rounds for one update", n)
		}

		began, first := time.Now(), rounds()
		for i := 0; time.Since(began) < 10*time.Second+time.Second/2; i++ {
			peers[i%len(peers)].train(t, "no", "x", -1)
			time.Sleep(10 * time.Millisecond)
		}
		if n := rounds() - first; n != 10 {
			t.Errorf("%d rounds in 10.5 seconds of training, want 10", n)
		}
	})
}
