package delimited

import (
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/layout"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset/rowdata"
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

		// Texts have blanks, too. So these only count if they fit well, and no other separator does.
		credible := r.separator != ' ' || (top < 0.5 && share > 0.8)
		if credible && share > top+0.1 {
			best, top = r.separator, share
		}
	}
	return best
}
