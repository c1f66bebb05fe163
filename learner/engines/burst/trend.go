package burst

// share counts documents, and those that contain a keyword. The counts are fractional after a decay.
type share struct{ all, relevant float64 }

func (c count) share() share { return share{float64(c.all), float64(c.relevant)} }

func (s share) plus(t share) share { return share{s.all + t.all, s.relevant + t.relevant} }

// faded returns the documents times a factor, unless there are too few to estimate a rate.
func (s share) faded(factor, enough float64) share {
	if s.all <= enough {
		return s
	}
	return share{float64(s.all * factor), float64(s.relevant * factor)}
}

// rate estimates the probability of the keyword. It is neither 0 nor 1.
func (s share) rate() float64 {
	const margin = 1e-15
	return min(max((s.relevant+0.5)/(s.all+1), margin), 1-margin)
}

// reaches reports whether at least a share of the documents have the keyword.
func (s share) reaches(rate float64) bool { return s.relevant >= rate*s.all }

// favors returns the log-likelihood ratio of two rates.
func (s share) favors(rate, other float64) float64 {
	return float64(s.relevant*logOf(rate/other)) + float64((s.all-s.relevant)*logOf((1-rate)/(1-other)))
}

// exceeds returns the log-likelihood ratio for a higher rate than that of other documents against the
// same rate in both, or 0 if it is not higher. It is small if either has few documents.
func (s share) exceeds(other share) float64 {
	if s.relevant*other.all <= other.relevant*s.all {
		return 0
	}
	return max(s.fit()+other.fit()-s.plus(other).fit(), 0)
}

// fit returns the log-likelihood of the documents at their own rate.
func (s share) fit() (sum float64) {
	for _, n := range [...]float64{s.relevant, s.all - s.relevant} {
		if part := n / s.all; part > 0 {
			sum += float64(n * logOf(part))
		}
	}
	return sum
}

// trend is what the batches of a keyword have shown so far. The zero value precedes the first batch.
type trend struct {
	normal share   // the baseline: batches that were not in a burst
	raised share   // the latest batches, if they are in a burst or may be the beginning of one
	credit float64 // in a burst: how much evidence against it would end it; otherwise 0
	length float64 // the length of the burst, in batches
	last   float64 // the index of the latest batch
}

// Evidence is measured as a log-likelihood ratio.
const (
	beginning = 8.0 // the evidence that begins a burst, if gamma is 1
	maxCredit = 4.5
	notable   = 2.0 // the evidence of a batch that continues a burst, even at a much lower rate

	maxLength = 1000 // batches after which the rate of a burst is the normal one
	maxGap    = 100  // batches without documents that end a burst

	// Each batch decays the earlier counts by a factor, once they exceed a minimum number of documents.
	normalDecay, normalDocuments = 0.99, 10000
	burstDecay, burstDocuments   = 0.8, 100
)

// next returns the trend after a batch that has documents, and the batch's weight, which is positive
// in a burst.
func (t trend) next(index float64, batch share, scaling, gamma float64) (_ trend, weight float64) {
	if index-t.last > maxGap {
		t = trend{normal: t.normal}
	}
	if t.length >= maxLength {
		t = trend{normal: t.raised}
	}
	t.last = index
	usual := t.normal.rate()
	high := min(scaling*usual, (1+usual)/2) // the lowest rate of a burst
	if t.credit > 0 {
		evidence, own := batch.favors(max(t.raised.rate(), high), usual), batch.exceeds(t.normal)
		if own > notable && batch.reaches(high) {
			evidence = own
		}
		if t.credit = min(t.credit+evidence, maxCredit); t.credit > 0 {
			t.raised, t.length = t.raised.faded(burstDecay, burstDocuments).plus(batch), t.length+1
			return t, max(own, t.credit)
		}
		t.raised, t.credit, t.length = share{}, 0, 0
	}
	// A burst begins with one striking batch, or with several that are striking together.
	run, threshold := t.raised.plus(batch), beginning*gamma
	for _, s := range [...]share{batch, run} {
		if !s.reaches(high) {
			continue
		}
		if evidence := s.exceeds(t.normal); evidence > threshold {
			t.raised, t.credit, t.length = s, maxCredit, 1
			return t, evidence
		}
	}
	// The run is normal if it outweighs the baseline, speaks against a burst, or is certainly higher, but
	// not by enough.
	t.raised = run
	if t.normal.all < run.all || run.favors(high, usual) <= 0 || run.exceeds(t.normal) > threshold {
		t.normal, t.raised = t.normal.faded(normalDecay, normalDocuments).plus(run), share{}
	}
	return t, 0
}
