package compat

import (
	"slices"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// Servers of the latest release and of the working tree share a model of edition 3. Each copies it
// from the other, and each is the master of a MIX. All examples count once, and at each step, the errors are
// those of a cluster with only that release.
func TestRollingUpgradeMixes(t *testing.T) {
	t.Parallel()
	old, now := latest.program(t), current(t)
	for _, engine := range []string{"classifier", "regression"} {
		for name, config := range map[string]string{
			"network": `{"edition": 3, "method": "adaptive"}`,
			"linear":  `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}}`,
		} {
			s := sample{engine, name, config}
			t.Run(engine+"/"+name, func(t *testing.T) {
				if engine != "regression" || name != "network" { // which has a linear part, too
					need.Further(t)
				}

				want := mixReleases(t, s, old, old)
				if worst := slices.Max(want); !(worst <= learnedError[engine]) {
					t.Fatalf("the release has not learned a region: its error is %.3f", worst)
				}

				tolerance := learnedError[engine] / 10
				t.Run("old founder", func(t *testing.T) { expectNoWorse(t, mixReleases(t, s, old, now), want, tolerance) })
				t.Run("new founder", func(t *testing.T) { expectNoWorse(t, mixReleases(t, s, now, old), want, tolerance) })
			})
		}
	}
}

func expectNoWorse(t *testing.T, errors, want []float64, tolerance float64) {
	for i, got := range errors {
		if !(got <= want[i]+tolerance) {
			t.Errorf("error %d is %.3f, and %.3f with only the release", i, got, want[i])
		}
	}
}

// mixReleases returns the errors of each server for each region after each step.
func mixReleases(t *testing.T, s sample, founder, other program) []float64 {
	c := &mixedCluster{t: t, engine: s.engine, ensemble: founder.startEnsemble(t, porttest.Reserve(t, 2), t.TempDir())}
	c.ensemble.configure(t, s, t.TempDir())
	first := c.join(founder)
	c.learn(first)

	second := c.join(other, first)
	c.learn(first, second)
	c.learn(second, first)

	first.stop(t, syscall.SIGTERM)
	third := c.join(other, second)
	c.learn(second, third)

	// The founder's release returns to a cluster that has mixed without it.
	fourth := c.join(founder, second, third)
	c.learn(fourth, second, third)
	return c.errors
}

// mixedCluster is a cluster whose servers run different releases.
type mixedCluster struct {
	t        *testing.T
	engine   string
	ensemble *ensemble
	regions  []string // that it has learned
	errors   []float64
}

// join starts an empty server, which must get the model of its peers.
func (c *mixedCluster) join(p program, peers ...*process) *process {
	c.t.Helper()
	e := *c.ensemble
	e.program = p
	server := e.server(c.t, c.engine, clusterName, porttest.Reserve(c.t, 1), "--state", c.t.TempDir())
	mix(c.t, append(peers, server)...)
	if len(peers) > 0 {
		c.expectAll(server)
	}
	return server
}

// mixRounds is how often a region is trained and mixed. A single MIX dilutes what only one server has learned.
const mixRounds = 3

// learn sends a new region to each server, and makes the first the master of MIX. Then all must know all regions.
func (c *mixedCluster) learn(servers ...*process) {
	c.t.Helper()
	known := len(c.regions)
	for i := range servers {
		c.regions = append(c.regions, string(rune('a'+known+i)))
	}
	for range mixRounds {
		for i, s := range servers {
			c.modelOf(s).train(c.t, region(c.regions[known+i]), regionRows)
		}
		mix(c.t, servers...)
	}
	for _, s := range servers {
		c.expectAll(s)
	}
}

func (c *mixedCluster) expectAll(s *process) {
	c.t.Helper()
	m := c.modelOf(s)
	m.expectExamples(c.t, len(c.regions)*mixRounds*regionRows)
	for _, name := range c.regions {
		c.errors = append(c.errors, m.rmse(c.t, region(name)))
	}
	if c.t.Failed() {
		c.t.Fatalf("the server %s of %s lacks a part of the model", s.addr, s.cmd.Path)
	}
}

func (c *mixedCluster) modelOf(s *process) model {
	return model{dial(c.t, s.addr), c.engine, clusterName}
}
