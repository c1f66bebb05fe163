package machines

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file has the cluster and the oracle of TestCommandsDuringFaults.

// operator gives commands to a cluster.
type operator struct {
	*degradable
	models []*operated
	began  time.Time
	turn   int // selects the machine for the next command

	victim *harness.Machine // nil while all are healthy
	fault  machineFault
}

// withOperator runs a scenario with a classifier, a recommender and a graph, each named after its type.
func withOperator(t *testing.T, scenario func(*operator)) {
	onEmptyDegradable(t, []string{"--plain=" + harness.OutsideIP + "/32=admin"}, func(d *degradable) {
		o := &operator{degradable: d, began: time.Now()}
		for _, e := range ledgertest.Engines {
			if slices.Contains(survivorTypes, e.Type) {
				m := &operated{operator: o, Ledger: &ledgertest.Ledger{Engine: e}, remembered: map[string][]presence{}}
				o.must("model", "create", e.Type, "--type", e.Type, "--servers", "3", "--config", m.nextConfig())
				o.models = append(o.models, m)
				m.learn()
				m.verify()
			}
		}
		scenario(o)
	})
}

func (o *operator) note(format string, args ...any) {
	o.Helper()
	o.Logf("%5.1f s: %s", time.Since(o.began).Seconds(), fmt.Sprintf(format, args...))
}

func (o *operator) healthy() []*harness.Machine { return o.besides(o.victim) }

// next returns the healthy machines in turn.
func (o *operator) next() *harness.Machine {
	o.turn++
	healthy := o.healthy()
	return healthy[o.turn%len(healthy)]
}

// attempt runs a command of jubatus on a healthy machine.
func (o *operator) attempt(args ...string) (output string, err error) {
	ctx, cancel := context.WithTimeout(o.Context(), harness.Timeout)
	defer cancel()
	out, err := o.next().Command(ctx, "jubatus", args...).CombinedOutput()
	return string(out), err
}

func (o *operator) must(args ...string) (output string) {
	o.Helper()
	out, err := o.attempt(args...)
	if err != nil {
		o.Fatalf("jubatus %s: %v\n%s%s", strings.Join(args, " "), err, out, o.diagnosis())
	}
	return out
}

// diagnosis returns what the cluster says of itself, and the last events on its healthy machines. A command that is
// killed has not said what it waits for.
func (o *operator) diagnosis() string {
	list, _ := o.attempt("model", "list") // the output has the error
	problems, _ := o.attempt("cluster", "check")
	text := list + problems
	for _, m := range o.healthy() {
		text += m.IP + ":\n" + m.LastEvents(12)
	}
	return text
}

// awaitNotice waits until no model uses the victim. Idle servers notice a fault only when they are checked.
func (o *operator) awaitNotice() {
	o.Helper()
	harness.Until(o.TB, func() string {
		if !o.fault.absent {
			_, _ = o.attempt("cluster", "check") // which reports the fault
		}

		if all := o.list(); slices.ContainsFunc(all, func(m listed) bool { return m.uses(o.victim) }) {
			return fmt.Sprint("no model uses the victim; got ", all)
		}
		return ""
	})
}

// awaitRepair waits until the cluster is healthy, and every model has a server on each machine.
func (o *operator) awaitRepair() {
	o.Helper()
	harness.Until(o.TB, func() string {
		for _, m := range o.list() {
			unused := slices.ContainsFunc(o.machines, func(machine *harness.Machine) bool { return !m.uses(machine) })
			if m.State != "ready" || unused {
				return fmt.Sprint("the servers are spread evenly; got ", m)
			}
		}
		return ""
	})
	o.awaitHealth()
}

func (o *operator) list() (all []listed) {
	o.Helper()
	o.decode(&all, "model", "list")
	return all
}

// decode reads the JSON that a command prints. Its warnings are not part of that.
func (o *operator) decode(result any, args ...string) {
	o.Helper()
	out, err := o.next().Command(o.Context(), "jubatus", append(args, "--format", "json")...).Output()
	if err == nil {
		err = json.Unmarshal(out, result)
	}
	if err != nil {
		o.Fatalf("%s: %v\n%s", args, err, out)
	}
}

func (l listed) uses(m *harness.Machine) bool {
	return strings.Contains(strings.Join(l.Servers, " "), m.IP)
}

// presence says whether a model must have an update.
type presence uint8

const (
	missing presence = iota
	present
	unshared // the faulty machine has acknowledged it, so the others may lack it until the repair
	optional // a copy of the model may or may not have it
)

// operated is a model with what it should contain.
type operated struct {
	*operator
	*ledgertest.Ledger

	updates    []presence // of those in the ledger
	remembered map[string][]presence
	configs    int // how many it has had
}

// faultyLimit is the timeout of calls through the victim's gateway, which may fail.
const faultyLimit = 300 * time.Millisecond

// through returns the calls through a machine's gateway.
func (m *operated) through(machine *harness.Machine) ledgertest.Call {
	return func(method string, args ...any) (goldentest.Value, error) {
		// The victim's gateway may take seconds to give up the other machines, and then trains its own server. The oracle
		// must know of that update, which only the victim has.
		limit := harness.Timeout
		if machine == m.victim && method != "train" {
			limit = faultyLimit
		}

		gateway := rpc.NewClient(machine.IP+":9197", rpc.ClientOptions{Timeout: limit})
		defer gateway.Close()

		result, err := gateway.CallArgs(m.Context(), method, append([]any{m.Type}, args...)...)
		if err != nil {
			return nil, err
		}
		return goldentest.Decode(result)
	}
}

func (m *operated) mustCall(method string, args ...any) {
	m.Helper()
	if result, err := m.through(m.next())(method, args...); err != nil || result == false {
		m.Fatalf("%s: %s returns %v, %v", m.Type, method, result, err)
	}
}

// callsVictim reports whether a faulty machine has a gateway that may answer.
func (m *operated) callsVictim() bool { return m.victim != nil && !m.fault.absent }

// learn makes an update through every gateway.
func (m *operated) learn() {
	m.Helper()
	for _, machine := range m.healthy() {
		harness.Until(m.TB, func() string {
			if err := m.Update(m.through(machine)); err != nil {
				m.note("an update through %s fails: %v", machine.IP, err)
				return fmt.Sprintf("the %s learns through %s; got %v", m.Type, machine.IP, err)
			}
			return ""
		})
		m.updates = append(m.updates, present)
	}

	if m.callsVictim() && m.Update(m.through(m.victim)) == nil {
		state := unshared
		if m.Keyed {
			state = present
		}
		m.updates = append(m.updates, state)
	}
}

// verify reads the model through every gateway. Healthy ones must soon have all updates, and none may have a replaced one.
func (m *operated) verify() {
	m.Helper()
	for _, machine := range m.healthy() {
		harness.Until(m.TB, func() string { return m.compare(machine) })
	}
	if m.callsVictim() {
		m.compare(m.victim)
	}
}

// compare fails if a gateway gives a wrong answer. It describes an error, or updates that MIX has yet to share.
func (m *operated) compare(machine *harness.Machine) (incomplete string) {
	m.Helper()
	for i, want := range m.updates {
		wrong, err := m.Wrong(m.through(machine), i, i+1)
		if err != nil {
			return fmt.Sprintf("the %s answers through %s; got %v", m.Type, machine.IP, err)
		}

		once := len(wrong) == 0
		never := !once && strings.HasSuffix(wrong[0], " × 0")
		switch {
		case once && want != missing, never && want != present:
		case never && !m.Keyed:
			incomplete = fmt.Sprintf("the %s has update %d through %s", m.Type, i, machine.IP)
		case once:
			m.Fatalf("through %s, the %s has update %d, which was replaced", machine.IP, m.Type, i)
		default:
			m.Fatalf("through %s, the %s counts update %d wrongly: %v", machine.IP, m.Type, i, wrong)
		}
	}
	return incomplete
}

// awaitSharing waits until the servers have shared their updates by themselves. A gateway asks any server, so verify can
// succeed while only one has an update, and a fault would then hide it.
func (m *operated) awaitSharing() {
	m.Helper()
	all := m.list()
	own := all[slices.IndexFunc(all, func(l listed) bool { return l.Name == m.Type })]

	for _, addr := range own.Servers {
		server := rpc.NewClient(addr, rpc.ClientOptions{Timeout: harness.Timeout})
		defer server.Close()
		harness.Until(m.TB, func() string {
			result, err := server.CallArgs(m.Context(), "get_status", "")
			var statuses map[string]map[string]string
			if err := cmp.Or(err, msgpack.Unmarshal(result, &statuses)); err != nil {
				return fmt.Sprintf("the status of %s; got %v", addr, err)
			}
			for _, status := range statuses {
				if status["linear_mixer.count"] != "0" || status["missed_last_mix"] != "" {
					return fmt.Sprintf("the %s at %s has shared its updates", m.Type, addr)
				}
			}
			return ""
		})
	}
}

func (m *operated) hasUnshared() bool { return slices.Contains(m.updates, unshared) }

// settle demands the updates of the repaired machine.
func (m *operated) settle() { m.updates = replaced(m.updates, unshared, present) }

// remember notes what a copy of the model has.
func (m *operated) remember(name string) {
	m.remembered[name] = replaced(m.updates, unshared, optional)
}

func (m *operated) empty() { clear(m.updates) }

// returnTo expects what was remembered.
func (m *operated) returnTo(name string) {
	m.empty()
	copy(m.updates, m.remembered[name])
}

func replaced(all []presence, from, to presence) []presence {
	all = slices.Clone(all)
	for i := range all {
		if all[i] == from {
			all[i] = to
		}
	}
	return all
}

func (m *operated) file(extension string) string {
	return filepath.Join(m.application.Dir, m.Type+extension)
}

// nextConfig returns a file with a configuration that the model has not had yet. Only the classifier keeps its data.
func (m *operated) nextConfig() string {
	m.configs++
	text := strings.NewReplacer(
		`"regularization_weight":1.0`, fmt.Sprint(`"regularization_weight":`, m.configs),
		`"landmark_num":1`, fmt.Sprint(`"landmark_num":`, m.configs),
		`"inverted_index","converter":{`, fmt.Sprintf(`"inverted_index","converter":{"string_rules":[`+
			`{"key":"k%d","type":"str","sample_weight":"bin","global_weight":"bin"}],`, m.configs),
	).Replace(m.Config)
	return harness.WriteFile(m.TB, "config.json", text)
}

// versionBefore returns the number of the last version that a command has kept.
func (m *operated) versionBefore(cause string) string {
	m.Helper()
	var versions []struct {
		Version int
		Cause   string
	}
	m.decode(&versions, "model", "history", m.Type)

	for _, v := range slices.Backward(versions) {
		if v.Cause == cause {
			return fmt.Sprint(v.Version)
		}
	}
	m.Fatalf("no version of the %s is from before %s: %v", m.Type, cause, versions)
	return ""
}
