package overview

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// scene is what happens at one time: which servers are registered, and the answers.
type scene struct {
	registered string                      // names of servers
	answers    map[string]*activity.Report // nil: no answer
	want       string                      // names and states of the processes shown
	away       string                      // past periods without an answer
}

var here = activity.Cluster{Type: "classifier", Name: "test"}

// play updates a state every second, from second 1000, and returns the last view.
func play(t *testing.T, scenes []scene) (*state, *View) {
	t.Helper()
	s := newState(here)
	var view *View
	for i, now := range scenes {
		var members []activity.Process
		for _, name := range strings.Fields(now.registered) {
			members = append(members, activity.Process{Addr: name, Kind: activity.Server})
		}
		asked := s.questions(members)
		answers := make([]answer, len(asked))
		for i, q := range asked {
			answers[i] = answer{report: now.answers[q.Addr]}
			if answers[i].report == nil {
				answers[i].err = errors.New("refused")
			}
		}
		view = s.update(1000+float64(i), members, asked, answers)
		if got := states(view.Processes); got != now.want {
			t.Errorf("scene %d: %s, want %s", i, got, now.want)
		}
		if got := periods(view.Processes); got != now.away {
			t.Errorf("scene %d: away %s, want %s", i, got, now.away)
		}
	}
	return s, view
}

func states(all []Process) string {
	var texts []string
	for _, p := range all {
		texts = append(texts, p.Addr+" "+p.State)
	}
	return strings.Join(texts, ", ")
}

func periods(all []Process) string {
	var texts []string
	for _, p := range all {
		for _, a := range p.Away {
			texts = append(texts, fmt.Sprint(p.Addr, " ", a[0], "-", a[1]))
		}
	}
	return strings.Join(texts, ", ")
}

func started(at float64) *activity.Report { return &activity.Report{Started: at} }

type reports = map[string]*activity.Report

func TestStates(t *testing.T) {
	agent := func(state, reason string) *activity.Report {
		return &activity.Report{Metrics: activity.Metrics{Children: []activity.Child{
			{Server: "classifier/test", Addr: "b", State: state, Reason: reason}, {Server: "stat/x", Addr: "z", State: "failed", Reason: "other"},
		}}}
	}
	for name, scenes := range map[string][]scene{
		"killed, its session ends, and it is started again": {
			{"a b", reports{"a": started(1), "b": started(1)}, "a up, b up", ""},
			{"a b", reports{"a": started(1)}, "a up, b away", ""},
			{"a", reports{"a": started(1)}, "a up, b away", ""},
			{"a", reports{"a": started(1), "b": started(1003)}, "a up, b up", "b 1000-1003"},
		},
		"stopped and started again": {
			{"a b", reports{"a": started(1), "b": started(1)}, "a up, b up", ""},
			{"a", reports{"a": started(1), "b": started(1)}, "a up, b up", ""},
			{"a", reports{"a": started(1)}, "a up", ""},
			{"a b", reports{"a": started(1), "b": started(1003)}, "a up, b up", "b 1001-1003"},
		},
		"started again within a second": {
			{"a", reports{"a": started(1)}, "a up", ""},
			{"a", reports{"a": started(1000.5)}, "a up", "a 1000-1001"},
		},
		"killed shortly before": {
			{"a", nil, "a away", ""},
			{"", nil, "a away", ""},
		},
		"killed long before": {
			{"a", reports{"a": {Started: 1, Lost: []activity.Loss{{Addr: "b", At: 900}}}}, "a up, b away", ""},
			{"a", reports{"a": {Started: 1, Lost: []activity.Loss{{Addr: "b", At: 900}}}}, "a up, b away", ""},
			{"a", reports{"a": started(1), "b": started(1002)}, "a up, b up", ""},
		},
		"an agent has removed its registration and starts it again": {
			{"a b", reports{"a": agent("running", ""), "b": started(1)}, "a up, b up", ""},
			{"a", reports{"a": agent("backoff", "killed")}, "a up, b away", ""},
			{"a b", reports{"a": agent("running", ""), "b": started(1002)}, "a up, b up", "b 1000-1002"},
		},
		"stopped through an agent": {
			{"a b", reports{"a": agent("running", ""), "b": started(1)}, "a up, b up", ""},
			{"a", reports{"a": agent("stopping", "")}, "a up", ""},
		},
		"given up by an agent": {
			{"a", reports{"a": agent("failed", "out of memory")}, "a up, b away", ""},
		},
	} {
		t.Run(name, func(t *testing.T) { play(t, scenes) })
	}
}

// The processes of a removed machine stay registered until their sessions end.
func TestRemovedMachine(t *testing.T) {
	s := newState(here)
	members := []activity.Process{{Addr: "a", Kind: activity.Agent}, {Addr: "p", Kind: activity.Proxy}, {Addr: "s", Kind: activity.Server}}
	for i, step := range []struct {
		what   string
		answer answer
		want   string
	}{
		{"running", answer{report: started(1)}, "s up, p up, a up"},
		{"disconnected", answer{err: errors.New("closed")}, "s away, p away, a away"},
		{"removed", answer{err: fmt.Errorf("handshake: %w", cert.ErrRevoked)}, "s away"},
		{"stopped", answer{err: errors.New("refused")}, "s away"},
		{"joined again", answer{report: started(1004)}, "s up, p up, a up"},
		{"killed", answer{err: errors.New("refused")}, "s away, p away, a away"},
	} {
		view := s.update(1000+float64(i), members, s.questions(members), slices.Repeat([]answer{step.answer}, len(members)))
		if got := states(view.Processes); got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
}

func TestForgotten(t *testing.T) {
	scenes := []scene{{"a b", reports{"a": started(1), "b": started(1)}, "a up, b up", ""}}
	for range int(memory) + 1 {
		scenes = append(scenes, scene{"a b", reports{"a": started(1)}, "a up, b away", ""})
	}
	play(t, append(scenes, scene{"a", reports{"a": started(1)}, "a up", ""}))
}

// A view has what is new, and the full one everything.
func TestNews(t *testing.T) {
	report := func(at float64) *activity.Report {
		return &activity.Report{
			Until: at, Samples: []activity.Sample{{at, 1, 2}},
			Log: []activity.Line{{At: at, Text: fmt.Sprint("at ", at)}},
		}
	}
	s, view := play(t, []scene{
		{"a b", reports{"a": report(7), "b": report(6)}, "a up, b up", ""},
		{"a b", reports{"a": report(9), "b": report(8)}, "a up, b up", ""},
	})
	check := func(v *View, samples, lines int) {
		t.Helper()
		if len(v.Processes[0].Samples) != samples || len(v.Log) != lines ||
			!slices.IsSortedFunc(v.Log, func(a, b Line) int { return int(a.At - b.At) }) {
			t.Errorf("samples %v, log %v", v.Processes[0].Samples, v.Log)
		}
	}
	check(view, 1, 2)
	check(s.full(), 2, 4)
	for _, q := range s.questions(nil) {
		if want := map[string]float64{"a": 9, "b": 8}[q.Addr]; q.since != want {
			t.Errorf("%s is asked since %v, want %v", q.Addr, q.since, want)
		}
	}
}

func TestRounds(t *testing.T) {
	took := func(all ...activity.Round) *activity.Report { return &activity.Report{Rounds: all} }
	round := func(id uint32, at float64, version, examples uint64) activity.Round {
		return activity.Round{ID: id, At: at, Took: at - 998, Bytes: 10, Version: version, Examples: examples}
	}
	s := newState(here)
	asked := []question{{Process: activity.Process{Addr: "a"}}, {Process: activity.Process{Addr: "b"}}}
	update := func(now float64, a, b *activity.Report) []Round {
		return s.update(now, nil, asked, []answer{{report: a}, {report: b}}).Rounds
	}
	if got := update(1000, took(round(5, 999.75, 1, 3)), took()); len(got) != 0 {
		t.Errorf("shown before the other server has reported it: %v", got)
	}
	// Equal diffs of different versions are different rounds.
	got := update(1002, took(round(5, 1001.75, 2, 0)), took(round(5, 999.5, 1, 4), round(5, 1001.5, 2, 0)))
	want := []Round{{At: 999.5, Took: 999.75 - 998, Bytes: 10, Version: 1, Examples: 7, Servers: []string{"a", "b"}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	got = update(1004, took(round(5, 999.75, 1, 3)), took())
	if len(got) != 1 || got[0].Version != 2 || len(got[0].Servers) != 2 {
		t.Errorf("%+v, want the second round", got)
	}
	if full := s.full().Rounds; len(full) != 2 {
		t.Errorf("%+v, want both rounds", full)
	}
	// Rounds without a common result belong to one server each.
	update(1006, took(round(0, 1005, 1, 3)), took(round(0, 1005, 1, 4)))
	if got = update(1008, took(), took()); len(got) != 2 {
		t.Errorf("%+v, want two rounds", got)
	}
}

// In a large cluster, all processes are asked within a few turns, and each once.
func TestParts(t *testing.T) {
	for n, turns := range map[int]int{1: 1, atOnce: 1, atOnce + 1: 2, 1000: 5} {
		all := make([]question, n)
		for i := range all {
			all[i].since = float64(i)
		}
		asked := make(map[float64]int)
		for turn := range turns {
			some := part(all, turn+turns)
			if len(some) > atOnce {
				t.Errorf("%d of %d processes are asked at once", len(some), n)
			}
			for _, q := range some {
				asked[q.since]++
			}
		}
		for i := range all {
			if asked[float64(i)] != 1 {
				t.Errorf("process %d of %d is asked %d times in %d turns", i, n, asked[float64(i)], turns)
			}
		}
	}
}

func TestChoose(t *testing.T) {
	all := []activity.Cluster{{Type: "stat", Name: "a"}, {Type: "classifier", Name: "b"}, {Type: "classifier", Name: "a"}}
	for _, test := range []struct {
		typ, name string
		want      activity.Cluster
		err       error
	}{
		{"", "", all[0], nil},
		{"classifier", "", all[1], nil},
		{"classifier", "a", all[2], nil},
		{"", "b", all[1], nil},
		{"", "c", activity.Cluster{}, ErrNoCluster},
		{"graph", "", activity.Cluster{}, ErrNoCluster},
	} {
		if got, err := choose(all, here, test.typ, test.name); got != test.want || !errors.Is(err, test.err) {
			t.Errorf("%q, %q: %v, %v", test.typ, test.name, got, err)
		}
	}
	if got, err := choose(nil, here, "", ""); got != here || err != nil {
		t.Errorf("no clusters: %v, %v", got, err)
	}
}

// After a promotion, the former servers still answer, but are no longer shown.
func TestPromotion(t *testing.T) {
	s := newState(here)
	for i, step := range []struct{ cluster, server, want string }{
		{"test", "a", "a up"},
		{"test", "b", "a up, b up"}, // a has withdrawn
		{"test@2", "c", "c up"},
	} {
		members := []activity.Process{{Addr: step.server, Kind: activity.Server, Cluster: activity.Cluster{Type: here.Type, Name: step.cluster}}}
		s.followPromotion(members)
		asked := s.questions(members)
		answers := slices.Repeat([]answer{{report: started(1)}}, len(asked))
		if got := states(s.update(1000+float64(i), members, asked, answers).Processes); got != step.want {
			t.Errorf("with %s in %s: %s, want %s", step.server, step.cluster, got, step.want)
		}
	}
}
