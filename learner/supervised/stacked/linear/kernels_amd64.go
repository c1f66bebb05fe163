package linear

import "golang.org/x/sys/cpu"

var fastest = func() kernels {
	if cpu.X86.HasAVX2 {
		return kernels{sumAVX2, ratesAVX2, moveAVX2, gatherAVX2, scatterAVX2, productsAVX2}
	}
	return portable
}()

func sumAVX2(rows []row, ids []uint32, xs []float32) (sum row)
func ratesAVX2(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32
func moveAVX2(rows []row, ids []uint32, gains, rates []float32, step, lag float32)
func gatherAVX2(sums, cells []float32, runs []run)
func scatterAVX2(steps, cells []float32, runs []run)
func productsAVX2(products []float32, factors *Factors, n int, scale float32)

//go:noescape
func prefetchSlots(slots []slot, hashes []uint64, spread uint64)

//go:noescape
func prefetchRows(rows []row, ids []uint32)
