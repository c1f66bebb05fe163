//go:build !amd64 && !arm64

package layers

// Combine sets dst to the sum of the terms. dst may be one of their rows.
func Combine(dst *Vec, terms []Term) { combineGo(dst, terms) }

func spread(g *Vec, a float32, terms []Term) { spreadGo(g, a, terms) }
func project(g *Vec, terms []Term)           { projectGo(g, terms) }
