package timeline

// The size of a model is computed, not measured, so that a replay evicts the same users. For the same reason, these
// numbers must not change. They bound the bytes in the timeline, the index and the original data together.
const (
	perUser   = 600
	perEntry  = 120
	perItem   = 400
	perSource = 32
	perLetter = 3 // bytes per character of an id or a name
)

func itemBytes(name string) int { return perItem + perLetter*len(name) }

func (u *user) bytes(id string) int {
	return perUser + perLetter*len(id) + perEntry*len(u.entries) + perSource*len(u.deliveries) + perItem*int(u.withdrawn)
}

// Bytes returns the estimated memory of the whole recommender.
func (t *Timeline) Bytes() int { return t.bytes }

// UserBytes returns the most memory that a user needs after an event.
func (t *Timeline) UserBytes(e Event) int {
	u := t.find(e.User)
	bytes := u.bytes(e.User)
	for _, r := range e.Ratings {
		bytes += perEntry + itemBytes(r.Item)
	}
	return bytes
}

// retireIfUnused removes an item that has no takers.
func (t *Timeline) retireIfUnused(number uint32) {
	if len(t.items.list[number].takers) > 0 {
		return
	}
	bytes := itemBytes(t.items.names[number])
	t.bytes -= bytes
	t.retired += bytes
	if t.sorting.item == t.items.list[number].hash {
		t.sorting.item = 0
	}
	t.items.remove(number)
}

// Retired returns the estimated memory of the items that have lost their last user since Compacted. The
// original data keep their names.
func (t *Timeline) Retired() int { return t.retired }

// Compacted records that the names of all retired items have been released.
func (t *Timeline) Compacted() { t.retired = 0 }

// Evict removes the least recently active users until the model has at most limit bytes, and also
// those that another server has evicted. It calls evicted with each id.
func (t *Timeline) Evict(limit int, evicted func(id string)) {
	for {
		oldest, ok := t.activity.Min()
		if !ok {
			return
		}
		if oldest.compare(t.horizon) > 0 {
			if t.bytes <= limit {
				return
			}
			t.horizon = oldest.moment
			t.now = max(t.now, oldest.time+1) // the clock does not advance while a sorted table is learned
		}

		id := t.users.names[oldest.user]
		t.Remove(id)
		evicted(id)
	}
}
