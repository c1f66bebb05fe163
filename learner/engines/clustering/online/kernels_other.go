//go:build !amd64

package online

import "github.com/jubatus/jubatus-go/learner/kernels/layers"

// hasKernels is false, so the functions of this file are never called.
const hasKernels = false

func squaresKernel(float64, []float64, []float64) float64 { panic("unreachable") }
func addKernel(_, _, _ []float64)                         { panic("unreachable") }
func combineKernel(*layers.Vec, []layers.Vec, []float32)  { panic("unreachable") }
