package learner

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
)

// startDefault starts a member whose user has not chosen the state directory.
func startDefault(t *testing.T, service *coordtest.Fake, dir string) *running {
	t.Helper()
	return startMember(t, service, defaultState(dir))
}

func defaultState(dir string) func(*Options) {
	return func(o *Options) {
		o.State, o.DefaultState = dir, true
		o.CheckpointPeriod, o.LowWaterMarkPeriod = 20*time.Millisecond, time.Millisecond
	}
}

// If the cluster's configuration is replaced, the servers begin with an empty model. None that
// returns later brings back an old one, not even if the old configuration is used again.
func TestReplacedConfiguration(t *testing.T) {
	t.Parallel()
	service := newService(t, perceptron)
	c := service.Open()
	defer c.Close()
	folder := t.TempDir()
	states := []string{"a", "b", "c", "d"}
	for i, name := range states {
		states[i] = filepath.Join(folder, name)
	}
	var nodes []*running
	for _, state := range states {
		nodes = append(nodes, startDefault(t, service, state))
	}
	poll.Until(t, "all have a change on disk", func() bool {
		nodes[0].train(t, "old", "x", 1)
		nodes[0].mix(t)
		f, _, err := mix.ReadLowWaterMark(t.Context(), c, "classifier", "test")
		return err == nil && len(f.Changes) > 0
	})
	replace := func(text string) {
		t.Helper()
		for _, r := range nodes {
			r.stop(t)
		}
		nodes = nil
		if err := coord.WriteConfig(t.Context(), c, "classifier", "test", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	labels := func(want string) {
		t.Helper()
		for _, r := range nodes {
			if got := r.labels(t); got != want {
				t.Errorf("labels %s, want %s", got, want)
			}
		}
	}

	replace(strings.Replace(perceptron, "perceptron", "PA", 1))
	for _, state := range states[:2] {
		nodes = append(nodes, startDefault(t, service, state))
	}
	labels("[]")
	if nodes[0].log.count("WARN this server begins with an empty model") != 1 {
		t.Errorf("the log does not say what happened:\n%s", nodes[0].log)
	}
	if _, err := os.Stat(states[0] + ".old/lock"); err != nil {
		t.Error(err)
	}
	nodes[1].train(t, "new", "x", 1)
	shared(t, nodes)
	nodes = append(nodes, startDefault(t, service, states[2]))
	labels("[{new 1}]")

	replace(perceptron)
	nodes = append(nodes, startDefault(t, service, states[0]))
	labels("[]")
	if nodes[0].log.count("with this configuration is in "+states[0]+".old.") != 1 {
		t.Errorf("the log does not name the earlier model:\n%s", nodes[0].log)
	}
	nodes[0].train(t, "again", "x", 1)
	nodes = append(nodes, startDefault(t, service, states[3]), startDefault(t, service, states[1]))
	shared(t, nodes)
	labels("[{again 1}]")
}

// A server that returns with another port continues with its state, or with that of another
// server that does not run.
func TestStateOfOtherPort(t *testing.T) {
	service := newService(t, perceptron)
	folder := t.TempDir()
	state := func(name string) string { return filepath.Join(folder, name) }
	first := startDefault(t, service, state("1"))
	second := startDefault(t, service, state("2"))
	first.train(t, "yes", "x", 1)
	shared(t, []*running{first, second})
	second.stop(t)
	third := startDefault(t, service, state("3"))
	first.stop(t)
	third.stop(t)

	fourth := startDefault(t, service, state("4"))
	if got := fourth.labels(t); got != "[{yes 1}]" {
		t.Errorf("labels %s after the return with another port", got)
	}
	startDefault(t, service, state("1"))
	startDefault(t, service, state("5"))
	for name, want := range map[string]bool{"1": true, "2": false, "3": false, "4": true, "5": true} {
		if _, err := os.Stat(state(name)); errors.Is(err, fs.ErrNotExist) == want {
			t.Errorf("directory %s: %v, want it to exist: %t", name, err, want)
		}
	}
}

// A server waits for an earlier process with its address that is still writing to its directory.
func TestStateInUse(t *testing.T) {
	service := newService(t, perceptron)
	state := filepath.Join(t.TempDir(), "state")
	first := startDefault(t, service, state)
	first.train(t, "yes", "x", 1)
	second := prepareMember(t, service, defaultState(state))
	var stopping sync.WaitGroup
	stopping.Go(func() {
		for second.log.count("waiting for the state directory") == 0 && t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
		}
		first.cancel()
	})
	second.run(t)
	stopping.Wait()
	second.waitActive(t, service)
	if got := second.labels(t); got != "[{yes 1}]" {
		t.Errorf("labels %s", got)
	}
}

// The results of MIX in the journal are also repeated if the configuration has changed since.
func TestChangedConfigurationAfterMix(t *testing.T) {
	weight := func(w string) string {
		return `{"method":"AROW","parameter":{"regularization_weight":` + w + `},"converter":{"num_rules":[{"key":"*","type":"num"}]}}`
	}
	service := newService(t, weight("1.0"))
	var nodes []*running
	for range 2 {
		nodes = append(nodes, startMember(t, service, func(o *Options) { o.State = filepath.Join(t.TempDir(), "state") }))
	}
	nodes[0].train(t, "own", "x", 1)
	nodes[1].train(t, "other", "x", -1)
	shared(t, nodes)
	state := nodes[0].kill(t)
	nodes[1].stop(t)
	c := service.Open()
	defer c.Close()
	if err := coord.WriteConfig(t.Context(), c, "classifier", "test", []byte(weight("0.1"))); err != nil {
		t.Fatal(err)
	}
	r := startMember(t, service, func(o *Options) { o.State = state })
	if got := r.labels(t); got != "[{other 1} {own 1}]" {
		t.Errorf("labels %s after a restart", got)
	}
}

// A server that cannot write its directory learns nothing, says why, and continues when it can.
func TestUnusableState(t *testing.T) {
	t.Parallel()
	for cause, spoil := range map[string]func(folder string) (mend func()){
		"no space left": disktest.Fill,
		"not a directory": func(folder string) func() {
			if err := os.WriteFile(folder, nil, 0o600); err != nil {
				t.Fatal(err)
			}
			return func() { os.Remove(folder) }
		},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) {
				folder := filepath.Join(t.TempDir(), "folder")
				mend := spoil(folder)
				service := newService(t, perceptron)
				r := prepareMember(t, service, defaultState(filepath.Join(folder, "1")))
				ctx, cancel := context.WithCancel(context.Background())
				r.cancel = cancel
				go func() { r.result <- r.Run(ctx) }()
				defer r.stop(t)
				poll.Until(t, "it waits", func() bool { return r.log.count("cannot write its state directory") > 0 })
				r.client = r.dial(t)
				if got := r.status(t)["state_error"]; !strings.Contains(got, cause) {
					t.Errorf("state_error %q", got)
				}
				if _, failure := r.call(t, "set_label", "lost"); !strings.Contains(failure, cause) {
					t.Errorf("an update: %q", failure)
				}
				mend()
				r.waitActive(t, service)
				r.train(t, "kept", "x", 1)
				r.stop(t)
				if got := startDefault(t, service, filepath.Join(folder, "1")).labels(t); got != "[{kept 1}]" {
					t.Errorf("labels %s", got)
				}
			})
		})
	}
}
