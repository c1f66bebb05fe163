package layers

import "golang.org/x/sys/cpu"

// Combine sets dst to the sum of the terms. dst may be one of their rows.
func Combine(dst *Vec, terms []Term) {
	if cpu.X86.HasAVX2 {
		combineAVX2(dst, terms)
	} else {
		combineGo(dst, terms)
	}
}

func spread(g *Vec, a float32, terms []Term) {
	if cpu.X86.HasAVX2 {
		spreadAVX2(g, a, terms)
	} else {
		spreadGo(g, a, terms)
	}
}

func project(g *Vec, terms []Term) {
	if cpu.X86.HasAVX2 {
		projectAVX2(g, terms)
	} else {
		projectGo(g, terms)
	}
}

//go:noescape
func combineAVX2(dst *Vec, terms []Term)

//go:noescape
func spreadAVX2(v *Vec, a float32, terms []Term)

//go:noescape
func projectAVX2(v *Vec, terms []Term)
