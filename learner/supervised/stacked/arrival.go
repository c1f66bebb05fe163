package stacked

import "github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"

// This file decides how fast a row is learned. Ordinary rows get full steps.
//
// A burst is a run of rows that is not typical of the stream, such as a backfill of frauds or one customer's upload. With full
// steps, the model would forget all other rows. So a burst is learned about as if it had been mixed with the earlier rows:
//
//   - The experts learn at a slower pace, in the cases that expertPace and labelPace list. The pace scales the step of a
//     classifier's linear model. For the network, it is the chance that a row gets its own step. A regression's linear
//     models ignore it.
//   - The linear models rehearse earlier rows between those of the burst; see finish.
//   - The stack hardly changes, because it would favor the expert that forgets fastest. The opinions of an earlier
//     prediction have no such bias, and keep their full weight.
//
// A lesson is a burst of new labels, as when people teach one label after another. Its rows may be all that these labels get,
// so they keep their full pace, and more rehearsals balance them instead. Their order says nothing about time: they count
// fully in the averaged weights at once, and not at all for the stack. If the server has not kept the earlier rows, it
// rehearses synthetic ones; see restock.
//
// Each special case has a test that fails without it, most of them in integration/arrival.

const (
	// promptDelay is the label delay, in rows, at which the order of the latest rows becomes useless to a client.
	promptDelay = 8
	// A call with at least bulkRows rows counts as an import rather than as part of a stream.
	bulkRows = 64
	// targetClasses is the number of ranges of a regression's targets whose shares are watched. With five, the
	// ranks of a few equally frequent values are not on the borders.
	targetClasses = 5

	// burstPace is the usual pace of the experts in a burst.
	burstPace = 0.2
	// burstStackPace is the pace of the stack in a burst.
	burstStackPace = 0.03
	// rehearsals is how many earlier rows are learned again for each row of a burst or a probation.
	rehearsals = 3
	// lessonRehearsals and lessonReplays replace rehearsals during a lesson, for the linear model and for the network.
	lessonRehearsals, lessonReplays = 6, 12
	// shortRun is the longest run of one label that a classifier takes for live traffic.
	shortRun = 8

	// warmUpRows is how many rows a loaded model must learn before its reservoir can represent the earlier rows.
	warmUpRows = 2048
)

// arrivals detects bursts among the rows that a server learns.
type arrivals struct {
	bursts selected.Detector
	upload upload
}

// arrive decides how a row of a class is learned. It sets the fields of the example that follow from its arrival.
func (a *arrivals) arrive(e *ensemble, r *rehearsal, x *example, s *Scratch, class int) {
	opinions, delay := e.remember(x.Memo, s)
	x.opinions = opinions
	x.class = class
	row := a.burstRow(e, x, s, class, delay)

	// A trained model whose detector has seen no rows was loaded.
	loaded := !a.bursts.Started() && e.rows() > 0
	if loaded {
		a.inherit(e, r)
	}

	// A row is in a burst if it was selected by its label or target.
	x.order = a.bursts.Add(row)
	if x.order == selected.Burst && a.isWave(e, row) {
		x.order = selected.Mixed
		x.opinions = &s.opinions // earlier opinions cannot show which expert has learned the wave
	}
	inBurst := x.order == selected.Burst

	// The upload of one category is a burst, too. In small calls, it needs a long run outside of a time series: in a
	// series, such a run is a season, and rehearsals would bring back the levels of earlier seasons.
	if a.inUpload(e, x) {
		longRun := x.order != selected.Series && a.upload.rows >= bulkRows
		if row.Bulk || longRun {
			x.order = selected.Burst
		}
	}

	// A lesson needs earlier rows. Synthetic rows cannot replace rows with vectors, so a loaded model has no earlier rows with
	// vectors.
	hasVectors := len(x.Elements) > 0
	x.inLesson = inBurst && row.New() && !(hasVectors && r.warmUp > 0)
	firstOfLabel := row.Count == 1 // a label's first row shows no burst yet, but would change the labels of synthetic rows
	if (x.inLesson || firstOfLabel) && !hasVectors {
		r.restock(e, x.random)
	}

	x.pace, x.stackPace = 1, 1
	if x.order != selected.Burst {
		return
	}

	// A shape that moves needs a refit, or the answers for all other rows are wrong. So shapes stay as they are while there
	// are no earlier rows for a refit, or no budget.
	x.feedback.Atypical = r.warmUp > 0 || r.refitted > refitBudget

	// The opinions of an earlier prediction are safe for the stack, because the burst has not influenced them. With late
	// labels, it would otherwise keep outdated shares for as long as a burst lasts.
	influenced := opinions == &s.opinions
	if influenced {
		x.stackPace = burstStackPace
	}

	x.inRun = !e.regression && inBurst && a.bursts.Run() > shortRun
	if x.inLesson {
		x.stackPace = 0
		return
	}
	x.pace = a.expertPace(e, r, row, x.inProbation)
}

// burstRow returns what the detector of bursts needs to know of a row. delay is the number of rows that the model has learned
// since it predicted this one.
func (a *arrivals) burstRow(e *ensemble, x *example, s *Scratch, class int, delay float64) selected.Row {
	row := selected.Row{
		Class:  class,
		Prompt: max(delay, float64(x.Batch)) < promptDelay,
		Bulk:   x.Batch >= bulkRows,
	}
	if !e.regression && a.bursts.MayBeNew(class) { // the lookup would take a fiftieth of a row's time
		row.Count = e.examplesOf(class)
	}
	if !row.Prompt {
		return row
	}

	// Times are left out. A backfill's times advance smoothly, and would make it look like a series if it has no other numbers.
	for i := range s.features.numbers {
		if n := &s.features.numbers[i]; !n.Time {
			row.Position += n.rank
		}
	}
	return row
}

// expertPace returns the pace of the experts for a row of a burst, relative to ordinary rows.
func (a *arrivals) expertPace(e *ensemble, r *rehearsal, row selected.Row, probation bool) float64 {
	// During a probation, the model is wrong about these rows, as about those of a new group. It must learn them soon.
	if probation {
		return 1
	}
	if !e.regression {
		return a.labelPace(r, row)
	}

	// A regression's network slows down only for imports, which now and then make it forget the other rows. In small calls,
	// it would learn a new group later for no gain. During the warm-up, it would lose most rows of that group; see keep.
	if row.Bulk && r.warmUp == 0 {
		return burstPace
	}
	return 1
}

// isWave reports whether the latest row of a burst counts as live traffic. A classifier resists only imports, runs of
// one label, and new labels. Nothing distinguishes any other backfill from a real surge, which it must follow at once.
func (a *arrivals) isWave(e *ensemble, row selected.Row) bool {
	return !e.regression && !row.Bulk && !row.New() && a.bursts.Run() <= shortRun
}

// labelPace is expertPace for a classifier. During the warm-up, no rehearsals balance a row. A new label may
// have no other examples than those of its burst, so it is slowed down only during the warm-up.
func (a *arrivals) labelPace(r *rehearsal, row selected.Row) float64 {
	switch {
	case row.New() && r.warmUp > 0:
		return min(2/a.bursts.Run(), 1)
	case row.New():
		return 1
	case r.warmUp > 0:
		return a.bursts.Balance(row.Class)
	}
	return burstPace
}

// inherit prepares for the first row of a model that was loaded or copied, and so has kept none of its rows. It begins the
// warm-up, and takes the usual shares of the classes from the model, so that even the first rows can be a burst.
func (a *arrivals) inherit(e *ensemble, r *rehearsal) {
	r.warmUp = min(e.rows()/2, warmUpRows)

	var counts []float64
	for label := range e.labels.names {
		counts = append(counts, e.examplesOf(label))
	}
	if e.regression {
		counts = make([]float64, targetClasses)
		for y := range e.target.Sample {
			rank, _ := e.target.Place(y)
			counts[classOf(rank)]++
		}
	}
	a.bursts.Start(counts)
}

// classOf returns the class of a target, given its rank from 0 to 1.
func classOf(rank float64) int { return min(int(rank*targetClasses), targetClasses-1) }
