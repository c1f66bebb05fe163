package examples

import (
	"fmt"
	"math"
	"regexp"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// isID decides which columns are left out. These further names are weaker evidence, and leaving out a measurement would harm
// a model more than learning an id does. So they only cause a warning.
var (
	// namedID matches names with the word id, such as CustomerID, customer-id and ID_cliente.
	namedID = regexp.MustCompile(`(?i:(^|[^\pL])(id|uuid|uid)($|[^\pL]))|\p{Ll}I[Dd]($|[^\p{Ll}])|^(ID|[Ii]d)\p{Lu}\p{Ll}`)
	// perhapsID matches names that other columns can have, too, such as CUSTOMERID, PAID and "Order No.".
	perhapsID = regexp.MustCompile(`(?i:(id|key|code|number|#|番号)|(^|[^\pL])(no|nr|num)\.?)$|\p{Ll}(No|Nr|Num)$`)
)

// idWarnings returns warnings about the columns that are learned as numbers, although they seem to have ids.
func (c *Converter) idWarnings() (all []string) {
	for i := range c.Columns {
		column := &c.Columns[i]
		guessedNumber := column.Use == AsNumber && !column.forced && i != c.Label
		if guessedNumber && len(all) < display.MaxWarnings && c.hasIDs(i) {
			all = append(all, fmt.Sprintf("the column %.40q seems to have ids, but is learned as numbers. To leave it out, add --ignore %s; or confirm it with --number",
				column.Name, shell.Quote(display.Cut(column.Name, 200))))
		}
	}
	return all
}

// hasIDs reports whether the name and the values of a column of numbers suggest ids.
func (c *Converter) hasIDs(number int) bool {
	name := c.Columns[number].Name
	named := namedID.MatchString(name)
	if !named && !perhapsID.MatchString(name) {
		return false
	}

	values, different := 0, map[float64]bool{}
	for _, v := range c.First.Column(number) {
		x, ok := cell.Point.Parse(Text(v))
		if ok && x != math.Trunc(x) {
			return false
		}
		if ok {
			values++
			different[x] = true
		}
		if values == maxSeen {
			break
		}
	}

	// A model with a label finds out what a repeated id is worth. In any other, its size counts as much as any number.
	unique := float64(len(different)) >= usual*float64(values)
	distortsUnlabeled := named && c.Label < 0
	return len(different) >= many && (unique || distortsUnlabeled)
}
