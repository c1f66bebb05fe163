package dates

import (
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// series returns n dates from the start of 2005 on, which are some months and days apart.
func series(layout string, n, months, days int) (all []string) {
	for i := range n {
		all = append(all, time.Date(2005, time.Month(1+i*months), 1+i*days, 0, 0, 0, 0, time.UTC).Format(layout))
	}
	return all
}

func prefixed(prefix string, values []string) []string {
	for i := range values {
		values[i] = prefix + values[i]
	}
	return values
}

func evidenceOf(values []string) *Evidence {
	e := new(Evidence)
	for _, value := range values {
		e.Add(value)
	}
	return e
}

func TestNotation(t *testing.T) {
	for name, test := range map[string]struct {
		values []string
		want   cell.DateNotation
	}{
		"twelve days":            {series("02/01/2006", 12, 0, 1), cell.ISOOnly},
		"thirteen days":          {series("02/01/2006", 13, 0, 1), cell.DayFirst},
		"the first of months":    {series("01/02/2006", 100, 1, 0), cell.MonthFirst},
		"months, day first":      {series("2.1.2006", 13, 1, 0), cell.DayFirst},
		"months with clocks":     {series("1/2/06 15:04", 30, 1, 0), cell.MonthFirst},
		"short months":           {series("02/01/06", 30, 1, 0), cell.DayFirst},
		"quarters":               {series("1/2/2006", 6, 3, 0), cell.MonthFirst},
		"months in groups":       {slices.Repeat(series("1/2/2006", 20, 1, 0), 3), cell.MonthFirst},
		"the newest month first": {series("2/1/2006", 20, -1, 0), cell.DayFirst},
		"months of one year":     {series("1/2/2006", 12, 1, 0), cell.ISOOnly},
		"years":                  {series("1/2/2006", 12, 12, 0), cell.MonthFirst},
		"January or July":        {[]string{"1/7/2005", "1/7/2006", "1/7/2007"}, cell.ISOOnly},
		"regular by chance":      {[]string{"1/1/2005", "5/1/2005", "10/1/2005"}, cell.ISOOnly},
		"short, day first":       {series("02.01.06", 40, 0, 1), cell.DayFirst},
		"short, month first":     {series("01/02/06", 40, 0, 1), cell.MonthFirst},
		"short, year first":      {series("06/01/02", 1000, 0, 4), cell.YearFirst},
		"short, days or years":   {series("02.01.06", 19, 0, 1), cell.ISOOnly},
		"short, years or days":   {prefixed("15.", series("01.06", 22*12, 1, 0)), cell.ISOOnly},
		"one with a month name":  {[]string{"Jan 2, 2005"}, cell.MonthFirst},
		"a name proves nothing":  {[]string{"Jan 2, 2005", "1/2/2005"}, cell.ISOOnly},
		"a typo":                 {append(series("02/01/2006", 90, 0, 1), "01/13/2005"), cell.DayFirst},
		"both orders":            {append(series("02/01/2006", 90, 0, 1), series("01/02/2006", 30, 0, 1)...), cell.ISOOnly},
		"only ISO 8601":          {series(time.DateOnly, 40, 0, 1), cell.ISOOnly},
	} {
		if got := evidenceOf(test.values).Notation(); got != test.want {
			t.Errorf("%s: the notation is %q, want %q", name, got, test.want)
		}
	}
}

func TestOtherColumnsProveTheOrder(t *testing.T) {
	for _, test := range []struct {
		others []string
		want   cell.DateNotation
	}{
		{[]string{"13/1/2005", "Jan 2, 2005"}, cell.DayFirst},
		{[]string{"13/1/2005", "1/13/2005"}, cell.ISOOnly},
		{[]string{"Jan 2, 2005"}, cell.ISOOnly},
	} {
		columns := []*Evidence{evidenceOf([]string{"1/2/2005"})}
		for value := range slices.Chunk(test.others, 1) {
			columns = append(columns, evidenceOf(value))
		}
		if got := Notations(columns)[0]; got != test.want {
			t.Errorf("beside %q, the notation is %q, want %q", test.others, got, test.want)
		}
	}
}

func TestFirstDaysOfYearsProveNoOrder(t *testing.T) {
	years := evidenceOf(series("1/2/2006", 12, 12, 0))
	for other, want := range map[string][]cell.DateNotation{
		"1/2/2005":  {cell.MonthFirst, cell.ISOOnly},
		"13/2/2005": {cell.DayFirst, cell.DayFirst},
	} {
		if got := Notations([]*Evidence{years, evidenceOf([]string{other})}); !slices.Equal(got, want) {
			t.Errorf("beside %s, the notations are %q, want %q", other, got, want)
		}
	}
}

func TestSwapped(t *testing.T) {
	american := series("1/2/2006", 90, 0, 1)
	if evidenceOf(append(series(time.DateOnly, 90, 0, 1), american...)).Swapped() {
		t.Error("two complete series count as swapped")
	}

	for i, text := range american {
		if misread, ok := cell.DayFirst.ToISO(text); ok {
			american[i] = misread
		}
	}
	if !evidenceOf(american).Swapped() {
		t.Error("a series that was converted in the wrong order does not count as swapped")
	}
}
