package examples

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// NearestNeighbor is the type of model that stores rows by their ids.
const NearestNeighbor = "nearest_neighbor"

// findID sets the use of the column with the ids of the rows. Its default name is id.
func (s *schema) findID(t *table.Table, name string, uses []string) error {
	i, err := s.find(t, cmp.Or(name, "id"))
	if err != nil {
		return fmt.Errorf("--id COLUMN must name the column with the ids of the rows: %w", err)
	}

	uses[i] = asID
	return nil
}

// isID reports whether a column's name is a usual one for ids or row numbers.
func isID(name string) bool {
	name = strings.ToLower(name)
	return slices.Contains([]string{"id", "uuid", "index", "row", "unnamed: 0"}, name) || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, " id")
}

var (
	// idWord matches names with the word id, such as CustomerID, customer-id and ID_cliente.
	idWord = regexp.MustCompile(`(?i:(^|[^\pL])(id|uuid|uid)($|[^\pL]))|\p{Ll}I[Dd]($|[^\p{Ll}])|^(ID|[Ii]d)\p{Lu}\p{Ll}`)
	// numberedThing matches names such as CUSTOMERID and "Order No.". The endings alone would also match PAID and votes_no.
	numberedThing = regexp.MustCompile(`(?i)(account|booking|card|case|client|customer|employee|invoice|item|member|order|patient|policy|product|` +
		`receipt|record|sample|serial|session|student|ticket|transaction|user)[-_ .]?(id|key|code|number|no|nr|#)$|\b(no|nr)\.$|番号$`)
)

// namesID reports whether a column's name says that it identifies something.
func namesID(name string) bool { return idWord.MatchString(name) || numberedThing.MatchString(name) }

// useRepeatedIDs keeps a model without a label from comparing ids by their size. A model with a label learns by
// itself whether their size matters. An anomaly detector gets them as categories, which can name its series.
func (s *schema) useRepeatedIDs(typ string) {
	for i := range s.Columns {
		c, own := &s.Columns[i], &s.stats[i]
		named := idWord.MatchString(c.Name) || own.namedID && strings.HasSuffix(strings.ToLower(c.Name), "id") // a column such as order_number may be a count
		hasIDs := named && !own.numbers.fraction && len(own.seen) >= many
		switch {
		case !hasIDs || c.Use != AsNumber || c.forced:
		case typ == "anomaly":
			c.Use, c.Values = asText, different(len(own.seen))
		default:
			c.Use, c.Why = leftOut, identifier
		}
	}
}
