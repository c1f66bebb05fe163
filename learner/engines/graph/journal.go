package graph

// journal records changes by clients to queries and landmarks between a diff and its put, which
// replaces all queries and landmarks.
type journal struct {
	replaced  bool            // whether clear or load has replaced all queries and landmarks
	rankings  map[string]bool // by query: true if added, false if removed
	forests   map[string]bool
	landmarks map[string][]uint64
}

// journalLimit limits the size of a journal if there is no MIX to empty it. The
// next MIX may undo further changes.
const journalLimit = 1 << 16

func (j *journal) setRanking(key string, there bool) {
	j.rankings = note(j.rankings, key, there)
}

func (j *journal) setForest(key string, there bool) {
	j.forests = note(j.forests, key, there)
	if !there {
		delete(j.landmarks, key)
	}
}

func (j *journal) addLandmark(key string, id uint64) {
	j.landmarks = note(j.landmarks, key, append(j.landmarks[key], id))
}

func note[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	if _, ok := m[key]; ok || len(m) < journalLimit {
		m[key] = value
	}
	return m
}

// then returns the changes in j followed by those in next.
func (j journal) then(next journal) journal {
	if next.replaced {
		return next
	}
	for key, there := range next.rankings {
		j.setRanking(key, there)
	}
	for key, there := range next.forests {
		j.setForest(key, there)
	}
	for key, ids := range next.landmarks {
		for _, id := range ids {
			j.addLandmark(key, id)
		}
	}
	return j
}

// apply replays the changes on another index. limit is the maximum number of landmarks of a forest.
func (j *journal) apply(x *index, limit int) {
	for key, there := range j.rankings {
		if there {
			x.rank(key)
		} else {
			delete(x.rankings, key)
		}
	}
	for key, there := range j.forests {
		if there {
			x.forest(key)
		} else {
			delete(x.forests, key)
		}
	}
	for key, ids := range j.landmarks {
		f := x.forests[key]
		if f == nil {
			continue
		}
		for _, id := range ids {
			if len(f.trees) < limit && !f.has(id) {
				f.trees = append(f.trees, tree{landmark: id})
			}
		}
	}
}
