package stacked

import "github.com/jubatus/jubatus-go/learner/internal/stacked/burst"

// Rows that arrive in a burst are learned about as if they had been mixed with the earlier ones: they get shorter
// steps, the linear models rehearse earlier rows between them, and the stack hardly changes.

const (
	// promptDelay is the delay, in rows, from which on the order of the latest rows is of no use to a client.
	promptDelay = 8
	// bulkRows is the size from which on a call is taken for an import rather than a part of a stream.
	bulkRows = 64
	// targetClasses is the number of ranges of a regression's targets whose shares are watched. With five, the
	// ranks of a few equally frequent values are not on the borders.
	targetClasses = 5

	burstPace      = 0.2  // of the network, and of a classifier's linear model
	burstStackPace = 0.03 // unless the stack learns from earlier opinions, which the burst has not influenced
	rehearsals     = 3    // for each row of a burst or a probation
	newLabelRows   = 100  // the first examples of a label, which are learned at full pace
	shortRun       = 8    // rows of one label

	// warmUpRows is how many rows a loaded model needs until those that it keeps can stand for the earlier ones.
	warmUpRows = 2048
)

// arrive decides how fast the experts and the stack learn a row of a class.
func (m *Model) arrive(x *example, s *Scratch, class int) {
	opinions, delay := m.remember(x.Memo, s)
	x.opinions = opinions
	row := burst.Row{Class: class, Prompt: max(delay, float64(x.Batch)) < promptDelay, Bulk: x.Batch >= bulkRows}
	for i := 0; i < len(s.features.numbers) && row.Prompt; i++ {
		if n := &s.features.numbers[i]; !n.Time {
			row.Position += n.rank
		}
	}
	if !m.bursts.Started() && m.rows() > 0 && m.surprise.aftermath == 0 {
		m.inherit()
	}
	x.order = m.bursts.Add(row)
	if x.order == burst.Burst && m.isWave(row) {
		x.order = burst.Mixed
		x.opinions = &s.opinions // earlier ones cannot show which expert has learned the wave
	}

	selected := x.order == burst.Burst // by the label or target
	if m.inUpload(x) && (row.Bulk || x.order != burst.Series && m.upload.rows >= bulkRows) {
		x.order = burst.Burst
	}
	x.pace, x.stackPace = 1, 1
	if x.order != burst.Burst {
		return
	}
	// Shapes stay as they are while the weights could not be refitted to others.
	x.feedback.Atypical = m.warmUp > 0 || m.refitted > refitBudget
	if opinions == &s.opinions {
		x.stackPace = burstStackPace
	}
	x.inRun = !m.regression && selected && m.bursts.Run() > shortRun
	if m.surprise.probation > 0 && !x.inRun { // it must show what the experts can learn
		return
	}
	if m.regression && row.Bulk && m.warmUp == 0 {
		x.pace = burstPace
	} else if !m.regression && selected {
		x.pace = m.labelPace(class)
	}
}

// isWave reports whether the latest row of a burst counts as live traffic. A classifier resists only imports and runs of one
// label, because nothing distinguishes another backfill from a real surge, which it must follow at once.
func (m *Model) isWave(row burst.Row) bool {
	return !m.regression && !row.Bulk && m.bursts.Run() <= shortRun
}

// labelPace returns the pace for a label with a number, in a burst of labels.
func (m *Model) labelPace(label int) float64 {
	isNew := m.options.Count([]byte(m.labels.names[label])) < newLabelRows
	switch {
	case isNew && m.warmUp > 0:
		return min(2*shortRun/m.bursts.Run(), 1)
	case isNew:
		return 1
	case m.warmUp > 0: // there are no earlier rows to balance this one
		return m.bursts.Balance(label)
	}
	return burstPace
}

// inherit prepares for the first row of a model that was loaded or copied, and so has kept none of its rows.
func (m *Model) inherit() {
	m.warmUp = min(m.rows()/2, warmUpRows)
	var counts []float64
	for _, name := range m.labels.names {
		counts = append(counts, float64(m.options.Count([]byte(name))))
	}
	if m.regression {
		counts = make([]float64, targetClasses)
		for y := range m.target.Sample {
			rank, _ := m.target.Place(y)
			counts[classOf(rank)]++
		}
	}
	m.bursts.Start(counts)
}

// classOf returns that of a target with a rank.
func classOf(rank float64) int { return min(int(rank*targetClasses), targetClasses-1) }
