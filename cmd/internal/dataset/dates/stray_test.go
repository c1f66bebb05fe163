package dates

import "testing"

func TestUsualRange(t *testing.T) {
	const day = 24 * 60 * 60
	for name, c := range map[string]struct {
		days        int // from 0 on, each once
		further     []float64
		first, last float64
	}{
		"no stray":              {1000, nil, 0, 999},
		"both ends":             {1000, []float64{-30000, 4000, 10000}, 0, 999},
		"a pause":               {1000, []float64{1900}, 0, 1900},
		"a long tail":           {1000, []float64{1900, 3500}, 0, 3500},
		"within four weeks":     {14, []float64{40}, 0, 40},
		"too many":              {100, []float64{5000, 5001, 5002, 5003}, 0, 5003},
		"too few to be typical": {5, []float64{5000}, 0, 5000},
	} {
		var times []float64
		for _, d := range c.further {
			times = append(times, d*day)
		}
		for d := range c.days {
			times = append(times, float64(d*day))
		}
		if first, last := UsualRange(times); first != c.first*day || last != c.last*day {
			t.Errorf("%s: the range is from day %v to %v, want %v to %v", name, first/day, last/day, c.first, c.last)
		}
	}
}
