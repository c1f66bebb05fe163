package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/connect"
	"github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// rebuildLimit is how long a command waits for the processes that are running to form a new ensemble.
const rebuildLimit = 30 * time.Second

// rebuild prepares the data of a new ensemble in the slot that prepare returns. If a process hosts that slot, it
// waits for the ensemble, so that the next command finds the new ensemble running.
func (r *run) rebuild(prepare func() (slot string, err error)) error {
	before := r.look()
	slot, err := prepare()
	if err != nil {
		return err
	}
	text := "the member at " + slot + " continues with the new data as soon as a process hosts it, and the others follow"
	for end := time.Now().Add(rebuildLimit); before.Answers[slot] != nil && time.Now().Before(end); {
		if now := r.look(); rebuilt(before, now) {
			text = "the cluster continues with the new data. The members are " + strings.Join(now.Ensemble.Wanted, ",")
			connect.RecordChange(r.cli)
			break
		}
		if !wait.Sleep(r.ctx, pollPeriod) {
			return r.ctx.Err()
		}
	}
	_, err = fmt.Fprintln(r.out, text)
	return err
}

// rebuilt reports whether a new ensemble serves, and has a member in each of its slots that had a process before.
// The members must also vote, unless a wanted slot is absent, for which they may have to wait.
func rebuilt(before, now *ensemble.Survey) bool {
	e := now.Ensemble
	if e == nil {
		return false
	}
	absent := slices.ContainsFunc(e.Wanted, func(address string) bool { return before.Answers[address] == nil })
	for address, a := range before.Answers {
		if a.Member != nil && a.Member.Ensemble.ID == e.ID || a.Record != nil && a.Record.Ensemble == e.ID {
			return false
		}
		joined := slices.ContainsFunc(e.Members, func(m ensemble.Member) bool { return m.Address == address && (absent || !m.Learner) })
		if slices.Contains(e.Wanted, address) && !joined {
			return false
		}
	}
	return true
}
