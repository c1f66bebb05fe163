package layers

// Combine sets dst to the sum of the terms. dst may be one of their rows.
func Combine(dst *Vec, terms []Term) { combineNEON(dst, terms) }

func spread(g *Vec, a float32, terms []Term) { spreadNEON(g, a, terms) }
func project(g *Vec, terms []Term)           { projectNEON(g, terms) }

// zero is what combineNEON starts with.
var zero Vec

//go:noescape
func combineNEON(dst *Vec, terms []Term)

//go:noescape
func spreadNEON(v *Vec, a float32, terms []Term)

//go:noescape
func projectNEON(v *Vec, terms []Term)
