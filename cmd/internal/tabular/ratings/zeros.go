package ratings

import "fmt"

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
