package score

import (
	"fmt"
	"html"
	"math"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

// Sizes of the picture.
const (
	plotLeft, plotTop     = 56, 48
	plotWidth, plotHeight = 624, 240
)

const style = `
    svg { font: 13px system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif; --paper: #fff; --ink: #14171c; --dim: #666d7b; --line: #e3e5ea; --model: #2b50bd; }
    @media (prefers-color-scheme: dark) { svg { --paper: #101216; --ink: #eceef2; --dim: #8d94a2; --line: #292e36; --model: #8fa8ff; } }
    text { fill: var(--dim); } .title { fill: var(--ink); font-size: 16px; font-weight: 600; }
    path { fill: none; stroke: var(--line); } .model { stroke: var(--model); stroke-width: 2; stroke-linejoin: round; } .baseline { stroke: var(--dim); stroke-dasharray: 5 4; }`

// SVG draws how good the answers were while the model learned.
func (s *Score) SVG(title string) string {
	_, baseline := s.Results()
	points := s.smooth()
	top := 1.0
	name, constant := "right answers", "always the most frequent label"
	tick := func(v float64) string { return display.Number(display.Round(100*v)) + " %" }
	if s.typ != "classifier" {
		// The first errors can be very large.
		name, constant = "RMSE", "always the mean"
		tick = func(v float64) string { return display.Number(display.Round(v)) }
		top = baseline.Main
		for _, p := range points[len(points)/10:] {
			top = max(top, p[1])
		}
		top = roundUp(1.1 * min(top, 3*baseline.Main))
	}
	x := func(row float64) float64 { return plotLeft + plotWidth*row/float64(max(s.Rows, 1)) }
	y := func(v float64) float64 { return plotTop + plotHeight*(1-min(v, top)/top) }

	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 336" width="720" height="336" id="jubatus-learn" role="img" aria-label="%s">
  <style>%s
  </style>
  <rect width="720" height="336" style="fill: var(--paper)"/>
  <text class="title" x="%d" y="26">%s</text>
`, html.EscapeString(title+": "+name), style, plotLeft, html.EscapeString(display.Cut(title, 50)))
	fmt.Fprintf(&b, `  <text x="%d" y="26" text-anchor="end">%s, each time for the latest %s rows</text>`+"\n",
		plotLeft+plotWidth, name, display.Count(s.window()))
	for i := range 5 {
		v := top * float64(i) / 4
		fmt.Fprintf(&b, `  <path d="M%d %.1fh%d"/><text x="%d" y="%.1f" text-anchor="end">%s</text>`+"\n",
			plotLeft, y(v), plotWidth, plotLeft-8, y(v)+4, tick(v))
	}
	step := roundUp(float64(s.Rows) / 6)
	for row := step; row <= float64(s.Rows)*0.85; row += step {
		fmt.Fprintf(&b, `  <text x="%.1f" y="%d" text-anchor="middle">%s</text>`+"\n", x(row), plotTop+plotHeight+20, display.Count(int(row)))
	}
	fmt.Fprintf(&b, `  <text x="%d" y="%d" text-anchor="end">%s rows</text>`+"\n", plotLeft+plotWidth, plotTop+plotHeight+20, display.Count(s.Rows))
	beside := 17.0 // an offset for the label, on the side away from the curve's end
	if y(points[len(points)-1][1]) > y(baseline.Main) {
		beside = -7
	}
	fmt.Fprintf(&b, `  <path class="baseline" d="M%d %.1fh%d"/><text x="%d" y="%.1f" text-anchor="end">%s: %s</text>`+"\n",
		plotLeft, y(baseline.Main), plotWidth, plotLeft+plotWidth, y(baseline.Main)+beside, constant, Format(s.typ, baseline.Main))
	b.WriteString(`  <path class="model" d="`)
	for i, p := range points {
		fmt.Fprintf(&b, "%c%.1f %.1f", "ML"[min(i, 1)], x(p[0]), y(p[1]))
	}
	b.WriteString("\"/>\n</svg>\n")
	return b.String()
}

// window returns how many rows a point of the curve is the average of.
func (s *Score) window() int { return max(s.Rows/10, min(s.Rows, 20)) }

// smooth returns points of the curve: the number of rows so far, and the metric for the latest rows.
func (s *Score) smooth() (points [][2]float64) {
	window := s.window()
	from, rows, sum, total := 0, 0, 0.0, 0
	for _, p := range s.curve {
		total += p.rows
		rows += p.rows
		sum += p.sum
		for rows-s.curve[from].rows >= window {
			rows -= s.curve[from].rows
			sum -= s.curve[from].sum
			from++
		}
		// Skip points that are based on too few answers.
		if rows >= min(window, 10) {
			points = append(points, [2]float64{float64(total), s.metric(max(sum, 0), rows)})
		}
	}
	return points
}

// roundUp rounds up to the next number in the series 1, 2, 5, 10, 20, 50 and so on.
func roundUp(x float64) float64 {
	if !(x > 0) {
		return 1
	}
	power := math.Pow(10, math.Floor(math.Log10(x)))
	for _, n := range []float64{1, 2, 5} {
		if n*power >= x {
			return n * power
		}
	}
	return 10 * power
}
