package compat

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/service"
)

// starters is like states, for the configurations of "jubatus config".
func (w writer) starters(t *testing.T, dir string) {
	w.samples = nil
	for _, table := range service.Services() {
		w.samples = append(w.samples, w.recommended(t, table.Type))
	}
	w.states(t, dir)
}

// continued writes models with parts that small ones lack: indexes of vectors, many users, and many series.
func (w writer) continued(t *testing.T, dir string) {
	const journaled, reads = 100, 6
	embedding := func(s step) []any { return datum(s.grouped(100, 32)) }

	for _, m := range []struct {
		sample
		rows         int
		update, read func(s step) exchange
	}{
		{
			sample{"nearest_neighbor", "articles", w.recommended(t, "nearest_neighbor").config}, 2500,
			func(s step) exchange { return newExchange(t, "set_row", "", s.id(), embedding(s)) },
			func(s step) exchange { return newExchange(t, "neighbor_row_from_id", "", s.id(), 3) },
		},
		{
			sample{"recommender", "articles", `{"edition": 3, "method": "cosine"}`}, 1200,
			func(s step) exchange { return newExchange(t, "update_row", "", s.id(), embedding(s)) },
			func(s step) exchange { return newExchange(t, "similar_row_from_id", "", s.id(), 3) },
		},
		{
			sample{"recommender", "ratings", w.recommended(t, "recommender").config}, 1000,
			func(s step) exchange { return newExchange(t, "update_row", "", s.id(), s.ratings()) },
			func(s step) exchange { return newExchange(t, "recommend_from_id", "", s.id(), 3) },
		},
		{
			sample{"anomaly", "machines", w.recommended(t, "anomaly").config}, 1500,
			func(s step) exchange { return newExchange(t, "add", "", s.sensors(0)) },
			func(s step) exchange { return newExchange(t, "calc_score", "", s.sensors(float64(s.n%7))) },
		},
	} {
		a := addition{sample: m.sample}
		for n := range m.rows - journaled {
			a.checkpointed = append(a.checkpointed, m.update(newStep(n)))
		}
		for n := m.rows - journaled; n < m.rows; n++ {
			a.journaled = append(a.journaled, m.update(newStep(n)))
		}
		for i := range reads {
			a.reads = append(a.reads, m.read(newStep(i*(m.rows-1)/(reads-1))))
		}
		w.writeAddition(t, a, dir)
	}
}

// ratings are those of a user who likes one genre.
func (s step) ratings() []any {
	row := object{}
	for range 15 {
		row[fmt.Sprintf("film%d-%d", s.n%10, s.IntN(1+s.IntN(100)))] = float64(3+s.IntN(3)) + 0.5
	}
	return datum(row)
}

// sensors are the readings of one of ten machines, which a fault has raised by some amount.
func (s step) sensors(fault float64) []any {
	row := object{"machine": fmt.Sprint("machine", s.n%10)}
	for i := range 8 {
		row[fmt.Sprint("sensor", i)] = s.around(float64(s.n%10*i)+fault, 0.5) + 0.0001
	}
	return datum(row)
}
