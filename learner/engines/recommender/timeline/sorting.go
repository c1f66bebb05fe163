package timeline

// sorting detects a table that arrives row by row, sorted by item or by user and item. Such an order predicts the next row
// very well, but says nothing about what users want next. So the blend does not learn from it, and the clock stands still.
type sorting struct {
	user, item uint64 // the hashes of the previous event's user and item
	evidence   uint64 // grows by 1 with each event that fits a sorted table, and is halved by any other
	rows       uint64 // the events for which the clock has stood still
}

const (
	suspicion   = 12
	certainty   = 128
	maxEvidence = 1024
)

func (s *sorting) suspected() bool { return s.evidence >= suspicion }
func (s *sorting) certain() bool   { return s.evidence >= certainty }

// isTable reports whether most of all events were rows of a sorted table, and the latest ones too.
func (s *sorting) isTable(now uint64) bool { return s.certain() && s.rows > now }

// observeSorting compares an event with the previous one.
func (t *Timeline) observeSorting(e Event) {
	s := &t.sorting
	if len(e.Ratings) != 1 {
		s.evidence /= 2
		s.user, s.item = 0, 0
		return
	}

	name := e.Ratings[0].Item
	user, item := hashOf(e.User), hashOf(name)
	sameUser, sameItem := user == s.user, item == s.item
	_, knownItem := t.items.numbers[name]
	own := t.find(e.User).entries

	knownUser := len(own) > 0
	sortedByUser := sameUser && t.ascends(own, name)
	sortedByItem := !sameUser && sameItem && knownUser
	bothReturn := !sameItem && knownItem && knownUser

	switch {
	case sortedByUser, sortedByItem:
		s.evidence = min(s.evidence+1, maxEvidence)
	case sameUser, bothReturn:
		s.evidence /= 2
	case !sameItem && s.evidence > 0: // this can begin a table's next user or item, but not every time
		s.evidence--
	}
	s.user, s.item = user, item
}

// ascends reports whether a name sorts after the previous event's item, which is in entries, as text or as a number.
func (t *Timeline) ascends(entries []entry, name string) bool {
	// The item is among the latest, unless it has been removed, or a MIX has brought later ones.
	if n := len(entries); n > 0 {
		at := t.locate(entries, moment{entries[n-1].time, t.sorting.item})
		if t.items.list[entries[at].item].hash == t.sorting.item {
			entries = entries[at:]
		}
	}

	for _, e := range entries {
		if t.items.list[e.item].hash == t.sorting.item {
			previous := t.items.names[e.item]
			return name > previous || len(name) > len(previous)
		}
	}
	return false
}
