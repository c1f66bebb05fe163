package kafka

import (
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/join"
)

// This file reports what has become of the outcomes.

// doubtPeriod is the time after which a warning about unused outcomes is repeated, if its cause lasts.
const doubtPeriod = 10 * time.Minute

// outcomeReport is what a session has reported about its outcomes.
type outcomeReport struct {
	due       time.Time   // When the counts are published next.
	published join.Counts // What has been added to the metrics, which never decrease.
	mismatch  bool        // Whether the warning has been logged that no event has an outcome.

	// Warnings are based on the counts of the current doubtPeriod, so that a long healthy past hides nothing.
	began  time.Time
	before join.Counts
	warned map[join.Kind]bool
}

// publish updates the metrics and logs warnings, if that is due. next is the time of the next event.
func (o *outcomes) publish(next int64) {
	// Settling visits all outcomes. Pausing this long per outcome keeps its cost below 1 % of a processor.
	const pausePerOutcome = 10 * time.Microsecond

	r := &o.report
	if time.Now().Before(r.due) {
		return
	}
	r.due = time.Now().Add(longPoll + time.Duration(o.Len())*pausePerOutcome)

	o.Settle(next)
	counts := o.Settled()
	for kind, n := range counts {
		if news := n - r.published[kind]; news > 0 {
			o.counters.kinds[kind].Add(int64(news))
			r.published[kind] = n
		}
	}
	o.warnOfDoubts(counts)
	o.warnOfMismatch()
}

// warnOfDoubts logs the new reasons to doubt the labels.
func (o *outcomes) warnOfDoubts(counts join.Counts) {
	if warning := o.Collapse(); warning != "" {
		o.log.Warn(warning)
	}

	r := &o.report
	recent := counts
	for kind, n := range r.before {
		recent[kind] -= n
	}
	for _, doubt := range recent.Doubts() {
		if !r.warned[doubt.Kind] {
			r.warned[doubt.Kind] = true
			o.log.Warn(doubt.Text)
		}
	}

	if time.Since(r.began) > doubtPeriod {
		r.began = time.Now()
		r.before = counts
		clear(r.warned)
	}
}

// warnOfMismatch warns once if many outcomes have been read, and no event has had one.
func (o *outcomes) warnOfMismatch() {
	const many = 200
	enough := o.counters.processed.Load() > 5*many && o.Len() > many
	if enough && o.counters.joined.Load() == 0 && !o.report.mismatch {
		o.report.mismatch = true
		o.log.Warn(o.Mismatch())
	}
}

// close ends the reading, and logs the final account.
func (o *outcomes) close() {
	o.reader.close()
	if len(o.reader.cursors) == 0 {
		return
	}

	// An outcome that looks late may still belong to an event that has not been processed yet, so it gives no reason for doubt.
	counts := o.Counts()
	certain := counts
	certain[join.Late] = o.Settled()[join.Late]
	o.warnOfDoubts(certain)
	o.log.Info(fmt.Sprintf("outcomes in %s: %s; events left out: %s", o.Outcomes, counts, display.Count(int(o.counters.leftOut.Load()))))
}

// unusableRun detects that the outcomes cannot be read, which stops a consumer like a streak of rejected events.
type unusableRun struct {
	limit     int   // The value of Options.MaxRejected.
	since     int64 // Outcomes before this time do not count, because no event that arrives in order needs them.
	anyUsable bool

	length int   // How many outcomes in a row were unusable. Once that is the limit, the run no longer changes.
	last   *item // The last of the unusable outcomes.
}

func (u *unusableRun) add(x *item) {
	switch {
	case u.length == u.limit:
	case x.state == pending:
		u.anyUsable = true
		u.length = 0
	case x.state == rejected && x.at >= u.since:
		u.length++
		u.last = x
	}
}

// check returns an error if the outcomes are unusable for a window that ends at the time closes.
func (u *unusableRun) check(closes int64) error {
	noneUsable := !u.anyUsable && u.length >= join.Quorum
	limitReached := u.limit > 0 && u.length == u.limit && u.last.at <= closes
	if noneUsable || limitReached {
		return fmt.Errorf("%d outcomes in a row cannot be used, so events would get wrong labels; %s", u.length, rejection(u.last))
	}
	return nil
}
