package delimited

import (
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/layout"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// guessSeparator returns the separator that divides the first lines into the same number of fields. With decimal commas,
// several separators do so, and the one that is rarer in ordinary text is right.
func guessSeparator(r records, start []byte) byte {
	best, top := byte(','), 0.0
	for _, r.separator = range []byte(rowdata.Separators) {
		all := r.sample(start)
		if r.separator != ' ' {
			all = layout.AfterPreamble(all)
		}
		width, same := layout.UsualWidth(all), 0
		for _, x := range all {
			if width > 1 && len(x.Fields) == width {
				same++
			}
		}
		share := float64(same) / float64(max(len(all), 1))

		// Texts have blanks, too, so a blank only counts as a separator if it fits well, and no other separator does.
		credible := r.separator != ' ' || (top < 0.5 && share > 0.8)
		if credible && share > top+0.1 {
			best, top = r.separator, share
		}
	}
	return best
}

// OtherSeparator returns the separator that would divide a table of one column into several, or 0. start is as for Open.
func (t *Table) OtherSeparator(start []byte) byte {
	if t.width != 1 {
		return 0
	}
	r := t.records
	r.width = 0
	r.separator = guessSeparator(r, start)

	// A column of texts or of numbers with decimal commas has separators, too, but not in its header, or not equally many.
	all := r.sample(start)
	if len(all) < 2 {
		return 0
	}
	width, same := len(all[0].Fields), 0
	for _, x := range all {
		if len(x.Fields) == width {
			same++
		}
	}
	if width < 2 || 10*same < 9*len(all) {
		return 0
	}

	isNumber := func(field string) bool {
		_, ok := cell.Point.Parse(field)
		return ok
	}
	areWords := r.separator == ' ' && !slices.ContainsFunc(all[len(all)-1].Fields, isNumber)
	if areWords {
		return 0
	}
	return r.separator
}
