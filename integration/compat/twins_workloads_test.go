package compat

// This file has what twins learn and are asked.

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/service"
)

// workload is a sequence of steps for a model.
type workload struct {
	name, engine string
	custom       string // the configuration, unless it is the recommended one

	stored  int // the number of steps in the stored model
	further int // the number of steps in its journal, and in each round of the twins

	setUp  []httpCall
	update func(s step) []httpCall
	datum  func(s step) object // for queries
	lacks  string              // the beginning of the names of methods that the configuration does not have
}

type object = map[string]any

// step is a position in a workload, with random numbers that depend only on it.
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

// minute returns a time that advances by a minute with each step.
func (s step) minute() string {
	return time.Date(2026, time.March, 1, 0, s.n, 0, 0, time.UTC).Format(time.RFC3339)
}

var workloads = []workload{
	{
		name: "classifier", engine: "classifier", stored: 3000, further: 300, datum: step.visit,
		update: func(s step) []httpCall {
			return []httpCall{post("train", []any{fmt.Sprint("class", s.n%3), s.visit()})}
		},
	},
	{
		name: "regression", engine: "regression", stored: 3000, further: 300, datum: step.visit,
		update: func(s step) []httpCall { return []httpCall{post("train", []any{10 + s.n%3, s.visit()})} },
	},
	{
		name: "ratings", engine: "recommender", stored: 9500, further: 150, datum: step.ratings, lacks: "get_columns",
		update: func(s step) []httpCall { return []httpCall{post("update_row", s.id(), s.ratings())} },
	},
	{
		name: "similar articles", engine: "recommender", custom: `{"edition": 3, "method": "cosine"}`,
		stored: 2000, further: 150, datum: step.embedding, lacks: "recommend_",
		update: func(s step) []httpCall { return []httpCall{post("update_row", s.id(), s.article())} },
	},
	{
		name: "nearest articles", engine: "nearest_neighbor", stored: 10_000, further: 300, datum: step.embedding,
		update: func(s step) []httpCall { return []httpCall{post("set_row", s.id(), s.article())} },
	},
	{
		name: "load", engine: "anomaly", stored: 1500, further: 300, datum: step.load,
		update: func(s step) []httpCall { return []httpCall{post("add", s.load())} },
	},
	{
		name: "machines", engine: "anomaly", stored: 4500, further: 1500, datum: step.sensors,
		update: func(s step) []httpCall { return []httpCall{post("add", s.sensors())} },
	},
	{
		name: "clustering", engine: "clustering", stored: 1500, further: 300, datum: step.point,
		update: func(s step) []httpCall { return []httpCall{post("push", []any{s.id(), s.point()})} },
	},
	{
		name: "stat", engine: "stat", stored: 4000, further: 300,
		update: func(s step) []httpCall { return []httpCall{post("push", newStep(s.n/2).id(), s.around(10, 1))} },
	},
	{
		name: "graph", engine: "graph", stored: 4000, further: 300,
		update: func(s step) []httpCall {
			return []httpCall{post("create_edge", s.id(), object{"source": s.id(), "target": newStep(s.n / 2).id()})}
		},
	},
	{
		name: "burst", engine: "burst", stored: 1000, further: 300,
		setUp: []httpCall{post("add_keyword", []any{"timeout", 2, 1})},
		update: func(s step) []httpCall {
			text := "ok"
			if s.n%50 == 0 || s.n >= 1280 {
				text = "timeout"
			}
			return []httpCall{post("add_documents", []any{s.n / 2, text})}
		},
	},
	{
		name: "bandit", engine: "bandit", stored: 2500, further: 300, datum: step.visit,
		setUp: []httpCall{post("register_arm", "arm0"), post("register_arm", "arm1"), post("register_arm", "arm2")},
		update: func(s step) []httpCall {
			arm, reward := s.IntN(3), 0
			if arm == s.n%3 {
				reward = 1
			}
			name := fmt.Sprint("arm", arm)
			return []httpCall{post("train", []any{name, reward, s.visit()}), post("register_reward", s.id(), name, reward)}
		},
	},
	{
		name: "weight", engine: "weight", stored: 3000, further: 300, datum: step.visit,
		update: func(s step) []httpCall { return []httpCall{post("update", s.visit())} },
	},
}

// point is in one of three groups.
func (s step) point() object { return object{"x": s.around(float64(s.n%3)*6, 1), "y": s.around(5, 1)} }

// visit is a point with a category and with rare words, which make a model grow.
func (s step) visit() object {
	words := make([]string, 24)
	for i := range words {
		words[i] = fmt.Sprint("w", s.IntN(1_000_000))
	}

	row := s.point()
	row["device"] = fmt.Sprint("device", s.n%3)
	row["search"] = strings.Join(words, " ")
	return row
}

// ratings are those of a user who likes one genre.
func (s step) ratings() object {
	row := object{}
	for range 30 {
		row[fmt.Sprintf("film%d-%d", s.n%25, s.IntN(1+s.IntN(400)))] = 3 + s.IntN(3)
	}
	return row
}

// embedding is near one of 100 topics.
func (s step) embedding() object {
	topic, vector := newStep(-1-s.n%100), make([]float64, 48)
	for i := range vector {
		vector[i] = s.around(topic.NormFloat64(), 0.5)
	}
	return object{"embedding": vector}
}

// article is an embedding with a language.
func (s step) article() object {
	row := s.embedding()
	row["language"] = []string{"ja", "en", "de"}[s.n%3]
	return row
}

// load is a point of a series with rare spikes.
func (s step) load() object {
	mean := 30.0
	if s.n == 1650 || s.n == 1950 {
		mean = 95
	}
	return object{"at": s.minute(), "load": s.around(mean, 2)}
}

// sensors are the related readings of one of 60 machines.
func (s step) sensors() object {
	row, speed := object{"machine": fmt.Sprint("machine", s.n%60)}, s.NormFloat64()
	for i := range 80 {
		row[fmt.Sprint("sensor", i)] = s.around(speed*float64(1+i%4), 0.5)
	}
	return row
}

// configOf returns the configuration that a start script gives a program.
func (w workload) configOf(t testing.TB, p program) string {
	if w.custom != "" {
		return w.custom
	}
	return p.run(t, "config", w.engine)
}

// updates returns the calls of some steps, grouped by method.
func (w workload) updates(first, end int) (calls []httpCall) {
	for n := first; n < end; n++ {
		calls = append(calls, w.update(newStep(n))...)
	}
	slices.SortStableFunc(calls, func(a, b httpCall) int { return strings.Compare(a.method, b.method) })
	return calls
}

// queries returns calls of all methods of a release that read the model or choose an arm.
func (w workload) queries(t testing.TB, api *openAPI) (calls []httpCall) {
	const each, draws = 12, 150
	table, _ := service.Lookup(w.engine)
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		m, _ := table.Method(strings.TrimPrefix(path, "/v1/"))
		isQuery := m.Role == service.Read || m.Name == "choose"
		isLacking := w.lacks != "" && strings.HasPrefix(m.Name, w.lacks)
		if !isQuery || isLacking {
			continue
		}
		if len(m.Args) == 0 {
			calls = append(calls, post(m.Name))
			continue
		}

		var own []httpCall
		for i := range each {
			own = append(own, query(t, m, newStep(i*w.stored/each/2+i), w.datum))
		}
		if m.Args[0].Type.Kind == service.Datum {
			empty := query(t, m, newStep(0), func(step) object { return object{} })
			empty.unlike = "of an empty datum"
			own = append(own, empty)
		}

		// A choice is random, so only the means of many can be compared.
		if m.Name == "choose" {
			own = slices.Repeat(own, draws)
		}
		calls = append(calls, own...)
	}
	return calls
}

// query returns a call of a method about the id or the datum of a step.
func query(t testing.TB, m *service.Method, s step, datum func(step) object) httpCall {
	values := object{
		"id": s.id(), "key": s.id(), "node_id": s.id(), "player_id": s.id(), "edge_id": s.n, "keyword": "timeout", "pos": 645,
		"size": 5, "ret_num": 5, "score": 0.5, "rate": 0.002, "items": []string{"film0-0", "film1-1"},
		"degree": 2, "center": 0, "probability": 0.5, "centrality_type": 0,
		"preset_query": object{}, "shortest_path_query": object{"source": s.id(), "target": "id0", "max_hop": 20, "query": object{}},
	}

	var args []any
	for _, a := range m.Args {
		switch {
		case a.Type.Kind == service.Datum:
			args = append(args, datum(s))
		case a.Type.Elem != nil && a.Type.Elem.Kind == service.Datum:
			args = append(args, []any{datum(s)})
		case a.Type.Kind == service.Struct:
			args = append(args, values[a.Type.Name])
		default:
			args = append(args, values[a.Name])
		}
	}
	if slices.Contains(args, nil) {
		t.Fatalf("there is no value for an argument of %s: %v", m.Name, args)
	}
	return post(m.Name, args...)
}
