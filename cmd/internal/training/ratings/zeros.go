package ratings

import (
	"cmp"
	"errors"
	"fmt"
)

// Dislike and Unrated are what the rating 0 can mean.
const Dislike, Unrated = "dislike", "unrated"

// CheckZeros returns an error if 0 is the bottom of a scale with several grades, and the user has not said what it means. A 0 that
// takes back an earlier rating is not in doubt.
func (r *Reader) CheckZeros(l Log) error {
	if r.zeros == 0 {
		return nil
	}

	rated, grades, doubtful := map[[2]string]bool{}, map[float64]bool{}, Rating{}
	for _, x := range l.Ratings {
		switch pair := [2]string{x.User, x.Item}; {
		case x.Value < 0:
			return nil
		case x.Value > 0:
			rated[pair], grades[x.Value] = true, true
		case !rated[pair]:
			doubtful = x
		}
	}
	if doubtful.User == "" || len(grades) < 2 {
		return nil
	}
	return fmt.Errorf("%s: the rating 0 in the column %.40q, as by %.40q for %.40q, may be the worst grade or no rating. "+
		"Add --zero dislike or --zero unrated", r.Table.Name, r.Columns.Rating, doubtful.User, doubtful.Item)
}

// checkZero is CheckZeros for one record of a topic, whose consumer does not know which items a user has rated.
func (r *Reader) checkZero(rating float64) error {
	switch {
	case !r.Endless || r.Columns.Zero != "":
	case rating != 0:
		r.lowest, r.highest = min(cmp.Or(r.lowest, rating), rating), max(cmp.Or(r.highest, rating), rating)
	case 0 < r.lowest && r.lowest < r.highest:
		return errors.New("the rating 0 may be the worst grade or no rating. Add --zero dislike or --zero unrated")
	}
	return nil
}
