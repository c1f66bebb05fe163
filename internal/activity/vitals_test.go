package activity

import (
	"slices"
	"testing"
)

func TestFaults(t *testing.T) {
	clock := func(addr string, offset, took float64) Reading {
		return Reading{Process{Addr: addr}, Vitals{Clock: 1000 + offset}, 1000, 1000 + took}
	}
	files := func(kind, addr string, open uint64) Reading {
		return Reading{Process: Process{Addr: addr, Kind: kind}, Vitals: Vitals{PID: 7, Files: open, MaxFiles: 100}}
	}
	a, b := clock("a:1", 0, 0), clock("b:1", 0.01, 0)
	ahead := []string{"the clock of c is 600 s ahead of that of a"}

	for name, test := range map[string]struct {
		readings []Reading
		want     []string
	}{
		"no answers":            {},
		"a small difference":    {[]Reading{a, b, clock("c:1", 1.9, 0)}, nil},
		"a slow answer":         {[]Reading{a, b, clock("c:1", 8, 8)}, nil},
		"an earlier release":    {[]Reading{a, b, {Process{Addr: "c:1"}, Vitals{}, 1000, 1000}}, nil},
		"ahead":                 {[]Reading{a, b, clock("c:1", 604, 4), clock("c:2", 600, 0), clock("c:3", 600, 0)}, ahead},
		"the caller's is ahead": {[]Reading{clock("a:1", -600, 0), clock("b:1", -600, 0), clock("c:1", 0, 0)}, ahead},
		"one of two is ahead":   {[]Reading{a, clock("c:1", 600, 0)}, ahead},
		"one of two is behind":  {[]Reading{a, clock("c:1", -3, 0)}, []string{"the clock of c is 3 s behind that of a"}},
		"enough files":          {[]Reading{files(Server, "a:1", 89)}, nil},
		"a server's files": {
			[]Reading{files(Server, "a:1", 90)},
			[]string{"the server a:1 (pid 7) is at or near its limit of 100 open files"},
		},
		"one process with two ports": {
			[]Reading{files(Proxy, "a:1", 99), files(Agent, "a:2", 100)},
			[]string{"the gateway or agent on a (pid 7) is at or near its limit of 100 open files"},
		},
	} {
		var got []string
		for _, fault := range Faults(test.readings) {
			got = append(got, fault.What)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
