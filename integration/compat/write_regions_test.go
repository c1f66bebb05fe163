package compat

import (
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// reads returns calls for the counts of a model, and for its answers in some regions.
func (m model) reads(t testing.TB, regions ...string) []exchange {
	calls := []exchange{newExchange(t, "get_columns", m.name)}
	if m.engine == "classifier" {
		calls = append(calls, newExchange(t, "get_labels", m.name))
	}
	for _, name := range regions {
		query, _ := m.query(t, region(name), 8)
		calls = append(calls, query)
	}
	return calls
}

// predict calls predict for the first n rows of a table, and returns the calls that label them.
func (m model) predict(t testing.TB, table rows, n int) (labels []exchange) {
	for i := range n {
		row, y := table(i)
		id := call[[]any](t, m, "predict", m.name, datum(row))[0]
		labels = append(labels, newExchange(t, "label", m.name, id, target(m.engine, y)))
	}
	return labels
}

// recordRelearned is record for the fixtures that expectRelearned reads. It adds the errors for some
// regions, or for tableRow if there are none.
func recordRelearned(t *testing.T, s sample, dir string, calls []exchange, open func(t *testing.T) caller, regions ...string) {
	record(t, dir, calls, open)
	if !learnsDifferently(t, s.engine, s.config) {
		return
	}
	m := model{open(t), s.engine, ""}
	sendAll(t, m, calls)
	m.expectRegions(t, regions...)
	errors := map[string]float64{}
	for _, name := range regions {
		errors[name] = m.rmse(t, region(name))
	}
	if len(regions) == 0 {
		errors[""] = m.rmse(t, tableRow)
	}
	writeJSON(t, errors, dir, errorsFile)
}

// eachAdaptive is eachSample for the recommended classifier and regression, with and without the network.
func (w writer) eachAdaptive(t *testing.T, dir string, write func(t *testing.T, s sample, dir string)) {
	w.samples = slices.DeleteFunc(slices.Clone(w.samples), func(s sample) bool { return !learnsDifferently(t, s.engine, s.config) })
	w.eachSample(t, dir, write)
}

// withState starts a server with the state directory of a fixture.
func (w writer) withState(t testing.TB, s sample, dir string) (*process, model) {
	config := writeFile(t, []byte(s.config), dir, configFile)
	server, c := w.standalone(t, s.engine, "-f", config, "--state", filepath.Join(dir, stateDir))
	return server, model{c, s.engine, ""}
}

// stateOpener returns a function that opens a copy of a fixture's state directory.
func (w writer) stateOpener(s sample, dir string) func(t *testing.T) caller {
	return func(t *testing.T) caller {
		_, m := w.withState(t, s, copyDir(t, dir))
		return m
	}
}

// expectOnlyInJournal checks that the last checkpoint of a fixture lacks some regions.
func (w writer) expectOnlyInJournal(t testing.TB, engine, dir string, regions ...string) {
	_, c := w.standalone(t, engine, "-m", lastCheckpoint(t, dir))
	for _, name := range regions {
		if got := (model{c, engine, ""}).rmse(t, region(name)); got < 1.8*learnedError[engine] {
			t.Errorf("the checkpoint has an error of only %.3f for the region %s", got, name)
		}
	}
}

// checkpoints writes the state directories of servers that were stopped.
func (w writer) checkpoints(t *testing.T, dir string) {
	w.eachAdaptive(t, dir, func(t *testing.T, s sample, dir string) {
		calls := newScript(t, s)
		server, m := w.withState(t, s, dir)
		sendAll(t, m, calls.updates("", 30))
		calls.expectTable(m, "")
		server.stop(t, syscall.SIGTERM)
		record(t, dir, calls.reads(""), w.stateOpener(s, dir))
	})
}

// journals writes the state directories of servers that were killed after calls of train and label.
func (w writer) journals(t *testing.T, dir string) {
	w.eachAdaptive(t, dir, func(t *testing.T, s sample, dir string) {
		server, m := w.withState(t, s, dir)
		m.train(t, region("north"), regionRows)
		server.stop(t, syscall.SIGTERM)
		server, m = w.withState(t, s, dir)
		m.train(t, region("south"), 4*regionRows) // which the journal has in several parts
		for range 2 {
			sendAll(t, m, m.predict(t, region("east"), regionRows))
		}
		m.expectExamples(t, 7*regionRows)
		server.stop(t, syscall.SIGKILL)
		w.expectOnlyInJournal(t, s.engine, dir, "south", "east")
		recordRelearned(t, s, dir, m.reads(t), w.stateOpener(s, dir), "north", "south", "east")
	})
}

// mixed writes the state directory of one of two servers that have learned different regions.
func (w writer) mixed(t *testing.T, dir string) {
	w.eachAdaptive(t, dir, func(t *testing.T, s sample, dir string) {
		e := w.found(t, t.TempDir())
		e.configure(t, s, dir)
		p := pair{script: newScript(t, s)}
		var models []model
		for i := range 2 {
			p.servers = append(p.servers, e.server(t, s.engine, clusterName, storedServer+i))
			mix(t, p.servers...)
			models = append(models, model{dial(t, p.servers[i].addr), s.engine, ""})
		}
		models[0].train(t, region("north"), regionRows)
		mix(t, p.servers...)
		models[1].train(t, region("south"), regionRows)
		mix(t, p.servers...)
		models[0].train(t, region("east"), regionRows)
		p.kill()
		check(t, os.CopyFS(filepath.Join(dir, stateDir), os.DirFS(glob(t, e.dir, "servers", "*", host+"_*")[0])))
		w.expectOnlyInJournal(t, s.engine, dir, "north", "south", "east")
		recordRelearned(t, s, dir, models[0].reads(t), w.modelOpener(s.engine, w.replay(t, dir)), "north", "south", "east")
	})
}

// waiting writes state directories with predictions that wait for labels, and choices that wait for rewards.
func (w writer) waiting(t *testing.T, dir string) {
	w.eachAdaptive(t, dir, func(t *testing.T, s sample, dir string) {
		server, m := w.withState(t, s, dir)
		m.train(t, region("north"), regionRows)
		labels := takeFirst(t, m, dir, m.predict(t, region("south"), regionRows))
		server.stop(t, syscall.SIGTERM)
		recordRelearned(t, s, dir, append(labels, m.reads(t)...), w.stateOpener(s, dir), "north", "south")
	})

	s := w.sample(t, "bandit/adaptive")
	dir = filepath.Join(dir, s.engine, s.name)
	server, c := w.withState(t, s, dir)
	call[bool](t, c, "register_arm", "", "left")
	call[bool](t, c, "register_arm", "", "right")
	var rewards []exchange
	for i := range 20 {
		row, y := tableRow(i)
		rewards = append(rewards, newExchange(t, "reward", "", call[[]any](t, c, "choose", "", datum(row))[0], y))
	}
	rewards = takeFirst(t, c, dir, rewards)
	server.stop(t, syscall.SIGTERM)
	record(t, dir, append(rewards, newScript(t, s).reads("")...), w.stateOpener(s, dir))
}

// takeFirst makes the first call, writes it to takenFile, and returns the others.
func takeFirst(t testing.TB, c caller, dir string, calls []exchange) []exchange {
	result[any](t, c, calls[0])
	writeJSON(t, calls[0], dir, takenFile)
	return calls[1:]
}
