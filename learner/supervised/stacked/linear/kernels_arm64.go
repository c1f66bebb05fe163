package linear

var fastest = kernels{sumNEON, ratesNEON, moveNEON, gatherNEON, scatterNEON, productsNEON}

func sumNEON(rows []row, ids []uint32, xs []float32) (sum row)
func ratesNEON(rows []row, ids []uint32, xs, gains, rates []float32, p pace) float32
func moveNEON(rows []row, ids []uint32, gains, rates []float32, step, lag float32)
func gatherNEON(sums, cells []float32, runs []run)
func scatterNEON(steps, cells []float32, runs []run)
func productsNEON(products []float32, factors *Factors, n int, scale float32)

func prefetchSlots([]slot, []uint64, uint64) {}
func prefetchRows([]row, []uint32)           {}
