package overview

import (
	"slices"
	"testing"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

func TestTheLearningServerIsMarked(t *testing.T) {
	ranked := []string{"a:1", "b:1", "c:1"}
	slices.SortFunc(ranked, func(a, b string) int { return workload.CompareServers("m", a, b) })

	for name, test := range map[string]struct {
		change func(all []Process) []Process
		want   []string
	}{
		"all work":               {func(all []Process) []Process { return all }, ranked[:1]},
		"the first is away":      {func(all []Process) []Process { all[0].State = Away; return all }, ranked[1:2]},
		"the first is not ready": {func(all []Process) []Process { all[0].Active = false; return all }, ranked[1:2]},
		"one server":             {func(all []Process) []Process { return all[:1] }, nil},
		"a method of the original": {func(all []Process) []Process {
			for i := range all {
				all[i].LearnsIn = ""
			}
			return all
		}, nil},
	} {
		var all []Process
		for _, addr := range ranked {
			all = append(all, Process{Addr: addr, Kind: activity.Server, State: Up, Metrics: activity.Metrics{Active: true, LearnsIn: "m"}})
		}
		s := newState(activity.Cluster{})
		for _, p := range test.change(all) {
			s.processes[p.Addr] = &process{Process: p}
		}

		var marked []string
		for _, p := range s.shown() {
			if p.Learning {
				marked = append(marked, p.Addr)
			}
		}
		if !slices.Equal(marked, test.want) {
			t.Errorf("%s: %v are marked, want %v", name, marked, test.want)
		}
	}
}
