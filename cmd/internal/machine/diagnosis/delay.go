package diagnosis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxDelay is the number of seconds within which servers should share an update.
const maxDelay = 10

// diagnoseDelay returns why a model's servers share their updates too late, and the solution, or nothing. A MIX
// interval that the user has set adds to the limit. If MIX by time is off, there is no limit.
func (o Observation) diagnoseDelay() (what, do string) {
	var worst, round float64
	var impaired string
	for _, s := range o.registered {
		addr := s.Identity.Addr()
		if problem, _ := o.diagnoseServer(s); problem != "" {
			impaired = addr
			continue
		}
		number := func(key string) float64 {
			x, _ := strconv.ParseFloat(o.answers[addr].status[key], 64) // 0 if it is missing
			return x
		}
		limit, interval := float64(maxDelay), number("interval_sec")
		if interval > 1 { // the default schedule reports an interval of 1
			limit += interval
		}
		if delay := max(number("unshared_age"), number("mix_delay")); interval > 0 && delay > max(limit, worst) {
			worst, round = delay, number("mix_duration")
			what = fmt.Sprintf("updates wait %.0f s or longer on %s until they are shared, instead of at most %.0f s", delay, addr, limit)
		}
	}
	switch {
	case what == "":
		return "", ""
	case impaired != "":
		return what, "solve the problem of " + impaired + " first, because MIX may wait for it"
	case round >= maxDelay/4.0:
		return fmt.Sprintf("%s, because a MIX takes %.1f s", what, round),
			"give the servers more CPU or bandwidth, use fewer of them, or leave out columns with ids. To accept the delay, set --interval_sec"
	}
	return what + ", because no MIX includes them", `look for "mix" and "diff" in the servers' logs, and check the network between them`
}

// diagnoseMissedMix returns a problem and its solution if the server at addr has missed the latest MIX. The server
// does not know that itself, so the master of that MIX reports it.
func (o Observation) diagnoseMissedMix(addr string) (what, do string) {
	for _, s := range o.registered {
		master := s.Identity.Addr()
		if slices.Contains(strings.Split(o.answers[master].status["missed_last_mix"], ","), addr) {
			return addr + " has an outdated model, because the latest MIX has not reached it",
				"check the network between it and " + master + ", and its log. It then catches up by itself"
		}
	}
	return "", ""
}
