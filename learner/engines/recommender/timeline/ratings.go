package timeline

import "iter"

// ratingAt returns the rating of an entry in full precision.
func (u *user) ratingAt(at int) float64 {
	if u.precise != nil {
		return u.precise[at]
	}
	return float64(u.entries[at].rating)
}

// setPrecise records the rating of an entry in full precision. Stars and counts need no memory for that.
func (u *user) setPrecise(at int, rating float64) {
	if u.ratingAt(at) == rating {
		return
	}

	if u.precise == nil {
		u.precise = make([]float64, len(u.entries))
		for i, e := range u.entries {
			u.precise[i] = float64(e.rating)
		}
	}
	u.precise[at] = rating
}

// User returns the number of a user, or -1. Numbers of users and items are valid until the timeline changes.
func (t *Timeline) User(id []byte) int {
	if number, ok := t.users.numbers[string(id)]; ok {
		return int(number)
	}
	return -1
}

// ID returns the id of a user.
func (t *Timeline) ID(user int) string { return t.users.names[user] }

// Values yields the items of a user with their ratings, the oldest first. The user -1 has none.
func (t *Timeline) Values(user int) iter.Seq2[uint32, float64] {
	return func(yield func(item uint32, rating float64) bool) {
		if user < 0 {
			return
		}

		u := &t.users.list[user]
		for i := range u.entries {
			if !yield(u.entries[i].item, u.ratingAt(i)) {
				return
			}
		}
	}
}

// Features returns an upper bound (exclusive) on the item numbers.
func (t *Timeline) Features() int { return len(t.items.list) }

// Feature returns the number of an item, or false if no user has it.
func (t *Timeline) Feature(name []byte) (uint32, bool) {
	number, ok := t.items.numbers[string(name)]
	return number, ok
}

// Name returns the name of an item.
func (t *Timeline) Name(item uint32) string { return t.items.names[item] }

// Frequency returns how many users have an item.
func (t *Timeline) Frequency(item uint32) int { return len(t.items.list[item].takers) }

// RowOf returns a Row that yields the ratings.
func RowOf(ratings []Rating) Row {
	return func(yield func(string, float64) bool) {
		for _, r := range ratings {
			if !yield(r.Item, r.Value) {
				return
			}
		}
	}
}
