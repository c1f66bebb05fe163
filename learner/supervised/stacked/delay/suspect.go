package delay

// suspect follows the blocks in which one group lags behind another. In shuffled rows, that is a true relation between dates and
// labels. With delays, time advances, and the slow group arrives with dates that the quick one has had before.
//
// Time also advances from one shuffled file to the next. But there the slow group then passes all dates of the earlier file.
type suspect struct {
	gap       float64 // the difference between the groups' lags in the last block; 0 if there is no suspicion
	quickTime float64 // the mean time of the quick group in that block

	advances    float64 // the number of consecutive latest blocks in which time has advanced
	quickBefore float64 // quickTime before the blocks that advances counts
	strikes     float64 // the number of advances since the slow group has last passed the quick one's dates

	firstQuick, firstSlow float64 // the mean times of the groups at the first strike
}

// judge evaluates a block. deviation is the standard deviation of the lags within a group.
func (s *suspect) judge(quick, slow *sample, deviation float64) Verdict {
	const certain = 3 // the strikes needed for a verdict; the start of a file can cause two

	reached := s.quickBefore
	if quick.advances() || slow.advances() {
		if s.advances == 0 {
			s.quickBefore = s.quickTime
		}
		if s.strikes == 0 {
			s.firstQuick, s.firstSlow = quick.time, slow.time
		}
		s.advances++
		s.strikes++
		reached = s.quickTime
	} else {
		s.advances = 0
	}

	if slow.time >= reached+deviation {
		s.strikes = 0
	}
	s.gap, s.quickTime = slow.lag-quick.lag, quick.time
	if s.strikes >= certain {
		return Unequal
	}
	return Open
}

// advances reports whether the examples are mostly later than all earlier ones of their group.
func (s *sample) advances() bool { return s.before != 0 && s.time > s.before }
