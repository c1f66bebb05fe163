package online

import (
	"golang.org/x/sys/cpu"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// hasKernels is whether the processor can execute the functions of this file.
var hasKernels = cpu.X86.HasAVX2 && cpu.X86.HasFMA

// squaresKernel returns d2 plus the squared distance between x and mean. It rounds exactly like the four sums in
// group.distance2. The lists have the same length, which is a positive multiple of lanes.
//
//go:noescape
func squaresKernel(d2 float64, x, mean []float64) float64

// addKernel adds x to running means. It rounds exactly like group.add. The lists have the same length, which is a positive
// multiple of lanes.
//
//go:noescape
func addKernel(x, mean, count []float64)

// combineKernel implements panel.combine. It rounds less often than layers.Combine, so its sums only serve as bounds.
// The lists have the same length, which is positive.
//
//go:noescape
func combineKernel(sums *layers.Vec, block []layers.Vec, factors []float32)
