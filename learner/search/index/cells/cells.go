// Package cells finds candidates for the nearest neighbors of a vector.
//
// Vectors that are near each other are in the same cell. For each vector, the cell contains a
// short code for its direction from the center. A search visits the nearest cells and proposes
// those vectors that may be near enough according to their codes. The caller stores the vectors
// and computes their distances.
package cells

import (
	"cmp"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/kernels/rowids"
)

// Index contains the cells. Methods that change it need exclusive access; the others may be
// called concurrently. The zero value is empty.
type Index struct {
	cells []*cell
	heads [][part]float32 // the first numbers of the centers of all cells

	sketch Sketch // reusable buffer for Enter
}

// Rows are the vectors of an Index, by number.
type Rows interface {
	// Sketch sets s to the sketch of a row, which must not change while the row is in a cell.
	Sketch(row uint32, s *Sketch)
	// Place returns where the Index records the position of a row.
	Place(row uint32) *Place
}

// Place is the position of a row.
type Place struct{ Cell, At uint32 }

// Len returns the number of cells.
func (x *Index) Len() int { return len(x.cells) }

// Members returns the rows in a cell. The caller must not change them.
func (x *Index) Members(cell int) []uint32 { return x.cells[cell].rows }

// Renumber gives the row at a place another number.
func (x *Index) Renumber(p Place, number uint32) { x.cells[p.Cell].rows[p.At] = number }

const (
	mostRows  = 512 // the most rows in a cell; a larger cell is split
	leastRows = 32  // the fewest rows in a cell, unless it is the only one; a smaller cell is dissolved
)

// cell contains rows that are near each other. The fields that searches read first are adjacent.
type cell struct {
	center    Sketch
	halves    []half // the first half of each row's code
	distances []float32
	others    []half // the second half of each row's code
	rows      []uint32
}

type half = [words / 2]uint64

// Enter adds a row to the nearest cell.
func (x *Index) Enter(all Rows, number uint32) {
	all.Sketch(number, &x.sketch)
	if len(x.cells) == 0 {
		x.addCell(&x.sketch)
	}
	n := x.nearest(x.sketch.head(), 0)
	x.put(all, n, number, &x.sketch)
	if len(x.cells[n].rows) > mostRows {
		x.split(all, n)
	}
}

// addCell adds an empty cell.
func (x *Index) addCell(center *Sketch) {
	x.cells = append(x.cells, &cell{center: *center})
	x.heads = append(rowids.Grow(x.heads, 1), *center.head())
}

func (s *Sketch) head() *[part]float32 { return (*[part]float32)(s[:]) }

// nearest returns the cell nearest to a sketch. A good guess makes it faster.
func (x *Index) nearest(head *[part]float32, guess uint32) uint32 {
	nearest, least := guess, distance2(head, &x.heads[guess])
	for i := range x.heads {
		if 2*quarter2(head, &x.heads[i]) >= least {
			continue // the full distance is about four times that of the first quarter
		}
		if d := distance2(head, &x.heads[i]); d < least {
			nearest, least = uint32(i), d
		}
	}
	return nearest
}

// Move moves a row to the nearest cell.
func (x *Index) Move(all Rows, number uint32) {
	r := all.Place(number)
	all.Sketch(number, &x.sketch)
	if x.nearest(x.sketch.head(), r.Cell) != r.Cell {
		x.Leave(all, number)
		x.Enter(all, number) // cells may have other numbers now
	}
}

// put adds a row to a cell.
func (x *Index) put(all Rows, n, number uint32, s *Sketch) {
	c := x.cells[n]
	if len(c.rows) == cap(c.rows) {
		c.grow()
	}
	code, distance := s.compare(&c.center)
	r := all.Place(number)
	r.Cell, r.At = n, uint32(len(c.rows))
	c.halves = append(c.halves, half(code[:words/2]))
	c.others = append(c.others, half(code[words/2:]))
	c.distances = append(c.distances, distance)
	c.rows = append(c.rows, number)
}

// grow makes room for a few more rows.
func (c *cell) grow() {
	const more = 64
	n := len(c.rows)
	c.halves = append(make([]half, 0, n+more), c.halves...)
	c.others = append(make([]half, 0, n+more), c.others...)
	c.distances = append(make([]float32, 0, n+more), c.distances...)
	c.rows = append(make([]uint32, 0, n+more), c.rows...)
}

// Leave removes a row from its cell.
func (x *Index) Leave(all Rows, number uint32) {
	r := all.Place(number)
	c := x.cells[r.Cell]
	last := len(c.rows) - 1
	i := r.At
	moved := c.rows[last]
	c.halves[i], c.others[i], c.distances[i], c.rows[i] = c.halves[last], c.others[last], c.distances[last], moved
	all.Place(moved).At = i
	c.truncate(last)
	switch {
	case len(x.cells) > 1 && last < leastRows:
		x.dissolve(all, r.Cell)
	case last == 0:
		x.cells, x.heads = nil, nil
	}
}

func (c *cell) truncate(n int) {
	c.halves, c.others, c.distances, c.rows = c.halves[:n], c.others[:n], c.distances[:n], c.rows[:n]
}

// dissolve moves the rows of a cell to the nearest other one and removes the cell.
// The last cell gets its number.
func (x *Index) dissolve(all Rows, n uint32) {
	c, last := x.cells[n], uint32(len(x.cells)-1)
	x.cells[n], x.heads[n] = x.cells[last], x.heads[last]
	for _, number := range x.cells[n].rows {
		all.Place(number).Cell = n
	}
	x.cells[last] = nil
	x.cells, x.heads = x.cells[:last], x.heads[:last]
	to := x.nearest(c.center.head(), 0)
	for _, number := range c.rows {
		all.Sketch(number, &x.sketch)
		x.put(all, to, number, &x.sketch)
	}
	if len(x.cells[to].rows) > mostRows {
		x.split(all, to)
	}
}

// splits contains memory for the sketches of a cell that is split.
var splits sync.Pool

// split divides a cell in two.
func (x *Index) split(all Rows, n uint32) {
	c := x.cells[n]
	rows := c.rows
	memory, ok := splits.Get().(*[mostRows + leastRows]Sketch)
	if !ok {
		memory = new([mostRows + leastRows]Sketch)
	}
	defer splits.Put(memory)
	sketches := memory[:len(rows)]
	for i, number := range rows {
		all.Sketch(number, &sketches[i])
	}
	second := divide(sketches)
	x.cells[n] = &cell{center: mean(sketches, second, false)}
	x.heads[n] = *x.cells[n].center.head()
	other := mean(sketches, second, true)
	x.addCell(&other)
	for i, number := range rows {
		to := n
		if second[i] {
			to = uint32(len(x.cells) - 1)
		}
		x.put(all, to, number, &sketches[i])
	}
}

// mean returns the mean of the sketches on one side.
func mean(sketches []Sketch, second []bool, side bool) (center Sketch) {
	n := float32(0)
	for i := range sketches {
		if second[i] != side {
			continue
		}
		n++
		for j, v := range &sketches[i] {
			center[j] += v
		}
	}
	for j := range center {
		center[j] /= n
	}
	return center
}

// divide divides sketches in two groups that are far from each other, by 2-means.
// Each has at least an eighth of them.
func divide(sketches []Sketch) (second []bool) {
	const rounds = 4
	n := len(sketches)
	second = make([]bool, n)
	nearer := make([]float32, n) // how much nearer the second center is
	centers := [2][part]float32{*sketches[0].head(), *sketches[n/2].head()}
	for round := range rounds {
		counts, sums := [2]int{}, [2][part]float32{}
		for i := range sketches {
			head := sketches[i].head()
			nearer[i] = distance2(head, &centers[0]) - distance2(head, &centers[1])
			second[i] = nearer[i] > 0
			side := 0
			if second[i] {
				side = 1
			}
			counts[side]++
			for j, v := range head {
				sums[side][j] += v
			}
		}
		for side, count := range counts {
			if count >= n/8 {
				for j, sum := range &sums[side] {
					centers[side][j] = sum / float32(count)
				}
				continue
			}
			if round < rounds-1 {
				// Start again from another row.
				centers[side] = *sketches[(2*round+1)*n/(2*rounds)].head()
				continue
			}
			// The rows are nearly equal, or some are far from all others.
			order := make([]int, n)
			for i := range order {
				order[i] = i
			}
			slices.SortFunc(order, func(i, j int) int { return cmp.Compare(nearer[i], nearer[j]) })
			for i, row := range order {
				second[row] = i >= n/2
			}
			break
		}
	}
	return second
}
