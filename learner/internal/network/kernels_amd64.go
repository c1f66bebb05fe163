package network

import "golang.org/x/sys/cpu"

func combine(dst *vec, terms []term) {
	if cpu.X86.HasAVX2 {
		combineAVX2(dst, terms)
	} else {
		combineGo(dst, terms)
	}
}

func spread(g *vec, a float32, terms []term) {
	if cpu.X86.HasAVX2 {
		spreadAVX2(g, a, terms)
	} else {
		spreadGo(g, a, terms)
	}
}

func project(g *vec, terms []term) {
	if cpu.X86.HasAVX2 {
		projectAVX2(g, terms)
	} else {
		projectGo(g, terms)
	}
}

//go:noescape
func combineAVX2(dst *vec, terms []term)

//go:noescape
func spreadAVX2(v *vec, a float32, terms []term)

//go:noescape
func projectAVX2(v *vec, terms []term)
