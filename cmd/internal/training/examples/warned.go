package examples

import (
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// WarnsOf reports whether a converter for predictions has its own warning about a learned column: the file lacks
// it, or has values that do not fit it.
func (c *Converter) WarnsOf(key string) bool {
	hasKey := func(name string) bool { return name == key || name[:cell.Base(name)] == key }
	lacking := !c.Endless && !c.Format().Sparse() && !slices.ContainsFunc(c.names(), hasKey)
	return lacking || slices.ContainsFunc(c.bad, func(p problem) bool { return hasKey(p.column.Name) })
}
