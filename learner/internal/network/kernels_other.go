//go:build !amd64

package network

func combine(dst *vec, terms []term)         { combineGo(dst, terms) }
func spread(g *vec, a float32, terms []term) { spreadGo(g, a, terms) }
func project(g *vec, terms []term)           { projectGo(g, terms) }
