package compat

// This file generates rows for fixtures and benchmarks.

import (
	"fmt"
	"math"
	"math/rand/v2"
)

type object = map[string]any

// step is a position in a sequence of rows, with random numbers that depend only on it.
type step struct {
	n int
	*rand.Rand
}

func newStep(n int) step { return step{n, rand.New(rand.NewPCG(uint64(n), 1))} }

func (s step) id() string { return fmt.Sprint("id", s.n) }

// around returns a normally distributed number with three decimals.
func (s step) around(mean, deviation float64) float64 {
	return math.Round(1000*(mean+deviation*s.NormFloat64())) / 1000
}

// point is in one of three groups.
func (s step) point() object { return object{"x": s.around(float64(s.n%3)*6, 1), "y": s.around(5, 1)} }

// grouped is a vector near one of some centers.
func (s step) grouped(groups, size int) object {
	center, vector := newStep(-1-s.n%groups), make([]float64, size)
	for i := range vector {
		vector[i] = s.around(center.NormFloat64(), 0.5)
	}
	return object{"embedding": vector}
}
