package rows

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// A row may share its categories with a copy of it, so these functions replace the slice instead of changing it.

// ReadWideNumbers makes numbers of the categories in full-width digits whose columns have mostly numbers. Without a
// declaration, only a model knows these columns.
func (r *Row) ReadWideNumbers(hasNumbers func(*Key) bool) {
	if !r.wide {
		return
	}

	before := len(r.Numbers)
	r.Categories = slices.DeleteFunc(slices.Clone(r.Categories), func(c Category) bool {
		x, ok := cell.WideNumber(c.Text)
		if !ok || c.Key.kind != cell.Unknown || !hasNumbers(c.Key) {
			return false
		}
		r.Numbers = append(r.Numbers, Number{Key: c.Key, X: min(max(x, -largest), largest), Quoted: true})
		r.dropWords(c.Key)
		return true
	})

	if len(r.Numbers) > before {
		slices.SortFunc(r.Numbers, compareNumbers)
		r.Numbering = 0 // Features no longer matches the categories.
	}
}

// ChooseDates keeps one reading of each date that shows its order, such as 2024/12/31. It stays a string in a column that
// has mostly strings, because a stored model may know only its words. Otherwise it is a time.
func (r *Row) ChooseDates(hasStrings func(*Key) bool) {
	for _, key := range r.dates {
		if hasStrings(key) {
			r.Numbers = slices.DeleteFunc(r.Numbers, func(n Number) bool { return n.Key == key && n.Time })
			continue
		}
		r.Categories = slices.DeleteFunc(slices.Clone(r.Categories), func(c Category) bool { return c.Key == key })
		r.Cells = slices.DeleteFunc(r.Cells, func(c Cell) bool { return c.Key == key })
		r.Numbering = 0 // Features no longer matches the categories.
	}
	r.dates = nil
}

// dropWords removes the words of a key's category, which has some if a point or a sign divides it.
func (r *Row) dropWords(key *Key) {
	r.Cells = slices.DeleteFunc(r.Cells, func(c Cell) bool { return c.Key == key && c.Kind == cell.Category })
}
