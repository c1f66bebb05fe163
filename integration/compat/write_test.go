package compat

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/klauspost/compress/zstd"
)

var (
	writeCommit  = flag.String("release", "", "commit whose program writes new fixtures")
	writeFormat  = flag.Int("format", 0, "number of the directory for new fixtures")
	writeEdition = flag.Int("edition", 0, "edition to freeze, instead of a format")
)

// TestWriteFixtures writes the fixtures of a new release or edition, as testdata/README.md describes.
func TestWriteFixtures(t *testing.T) {
	if *writeCommit == "" || (*writeFormat == 0) == (*writeEdition == 0) {
		t.Skip("writes new fixtures, with -release COMMIT and either -format NUMBER or -edition NUMBER")
	}
	w := writer{released(t, *writeCommit), samples(t, checkout(t, *writeCommit))}
	folder, fixtures := fmt.Sprint("format", *writeFormat), map[string]func(t *testing.T, dir string){
		"models": w.models, "learned": w.learned, "states": w.states, "serve": w.serve, "coordination": w.coordination,
		"members": w.members, "cluster": w.cluster, "backup": w.backup, "up": w.up, "wanted": w.wanted,
		"checkpoints": w.checkpoints, "journals": w.journals, "mixed": w.mixed, "waiting": w.waiting,
		"versions": w.versions, "promoted": w.promoted,
		"kept": w.kept, "trends": w.trends, "positions": w.positions, "ancestors": w.ancestors,
		"supplements": w.supplements, "notes": w.notes, "machines": w.machines,
		"notations": w.notations, "series": w.series, "legacy": w.legacy, "tables": w.tables, "agent": w.agent,
		"ngrams": w.ngrams, "cleared": w.cleared, "saves": w.saves, "references": w.references,
		"rings": w.rings, "corrections": w.corrections, "fresh": w.fresh, "periods": w.periods,
		"superseded": w.superseded, "diverged": w.diverged,
		"numerals": w.numerals, "words": w.words, "histories": w.histories, "calibrated": w.calibrated, "delays": w.delays,
		"predictions": w.predictions, "epochs": w.epochs,
		"copies": w.copies, "mirrors": w.mirrors, "owners": w.owners, "tags": w.tags, "doubled": w.doubled, "eras": w.eras,
		"clients": w.clients, "continued": w.continued, "starters": w.starters, "unrecorded": w.unrecorded, "unlabeled": w.unlabeled,
	}
	if *writeFormat == 1 { // later releases refuse such numbers
		fixtures["numbers"] = w.numbers
	}
	if *writeEdition > 0 {
		w.samples = slices.DeleteFunc(w.samples, func(s sample) bool { return !strings.Contains(s.config, fmt.Sprint(`"edition": `, *writeEdition)) })
		folder = fmt.Sprint("edition", *writeEdition)
		fixtures = map[string]func(t *testing.T, dir string){"models": w.models, "states": w.states, "members": w.members}
	}
	for name, write := range fixtures {
		t.Run(name, func(t *testing.T) {
			path := "testdata/" + folder + "/" + name + extension
			_, err := os.Stat(path)
			if err == nil || strings.Contains(string(readFile(t, checksums)), strings.TrimPrefix(path, "testdata/")) {
				t.Fatalf("%s has been written before, and must never be replaced", path)
			}
			dir := t.TempDir()
			write(t, dir)
			if !t.Failed() {
				freeze(t, dir, path)
			}
		})
	}
}

// freeze writes the archive of a directory, and adds its checksum to the list.
func freeze(t *testing.T, dir, path string) {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	check(t, err)
	defer encoder.Close()
	writeFile(t, encoder.EncodeAll(tarOf(t, dir), nil), path)
	writeFile(t, append(readFile(t, checksums), checksumLine(t, path)+"\n"...), checksums)
}

// writer writes fixtures with the program of a release.
type writer struct {
	program
	samples []sample
}

// sample is a configuration.
type sample struct{ engine, name, config string }

// hasEdition reports whether the configuration has a later edition than the first.
func (s sample) hasEdition() bool { return strings.Contains(s.config, `"edition"`) }

// recommended returns the configuration of "jubatus config".
func (w writer) recommended(t testing.TB, engine string) sample {
	return sample{engine, "recommended", w.run(t, "config", engine)}
}

// smallSizes replace parameters of the sample configurations, so that a few calls fill
// buckets and make unlearners remove rows.
var smallSizes = map[string]int{
	"bucket_size": 20, "compressed_bucket_size": 10, "bicriteria_base_size": 2, "max_size": 8, "window_size": 24,
	"nearest_neighbor_num": 3, "reverse_nearest_neighbor_num": 6,
}

// samples returns the configurations in a release's documentation, and variants that it lacks:
// with the unlearner "random", and without the network.
func samples(t *testing.T, source string) (all []sample) {
	sticky := regexp.MustCompile(`,\s*"sticky_pattern":\s*"[^"]*"`)
	for _, path := range glob(t, source, "docs/examples/*/*.json") {
		s := sample{filepath.Base(filepath.Dir(path)), strings.TrimSuffix(filepath.Base(path), ".json"), string(readFile(t, path))}
		for key, size := range smallSizes {
			s.config = regexp.MustCompile(`"`+key+`":\s*\d+`).ReplaceAllString(s.config, fmt.Sprintf("%q: %d", key, size))
		}
		all = append(all, s)
		if strings.Contains(s.config, `"lru"`) {
			config := strings.NewReplacer(`"lru"`, `"random"`, `"max_size"`, `"seed": 1, "max_size"`).Replace(s.config)
			all = append(all, sample{s.engine, s.name + "_random", sticky.ReplaceAllString(config, "")})
		}
		if s.name == "adaptive" && s.hasEdition() && (s.engine == "classifier" || s.engine == "regression") {
			config := strings.Replace(s.config, `"adaptive"`, `"adaptive", "parameter": {"linear": true}`, 1)
			all = append(all, sample{s.engine, s.name + "_linear", config})
		}
	}
	return all
}

// sendAll makes calls, and returns them with their results. Random calls may fail.
func sendAll(t testing.TB, c caller, calls []exchange) []exchange {
	calls = slices.Clone(calls)
	for i, e := range calls {
		calls[i].Result, _ = e.send(t.Context(), c)
	}
	return calls
}

// record opens the data three times, and writes the calls to dir with the results that
// were the same each time. The others depend on the clock or on chance.
func record(t *testing.T, dir string, calls []exchange, open func(t *testing.T) caller) {
	var stable []exchange
	for range 3 {
		t.Run("record", func(t *testing.T) {
			answered := sendAll(t, open(t), calls)
			for i := range stable {
				if string(stable[i].Result) != string(answered[i].Result) {
					answered[i].Result = nil
				}
			}
			stable = answered
		})
	}
	if !slices.ContainsFunc(stable, func(e exchange) bool { return e.Result != nil }) {
		t.Fatal("no call has a stable result")
	}
	var lines []string
	for _, e := range stable {
		line, err := json.Marshal(e)
		check(t, err)
		lines = append(lines, string(line))
	}
	writeFile(t, []byte("[\n"+strings.Join(lines, ",\n")+"\n]\n"), dir, callsFile)
}

// eachSample runs a subtest for each configuration, with the directory ENGINE/NAME in dir.
func (w writer) eachSample(t *testing.T, dir string, write func(t *testing.T, s sample, dir string)) {
	for _, s := range w.samples {
		t.Run(s.engine+"/"+s.name, func(t *testing.T) { write(t, s, filepath.Join(dir, s.engine, s.name)) })
	}
}

// standalone starts a server, and waits until it can save its model. Old releases have
// no /readyz.
func (w writer) standalone(t testing.TB, engine string, args ...any) (*process, caller) {
	s := w.listen(t, "juba"+engine, porttest.Reserve(t, 1), append(args, "-d", t.TempDir(), "--timeout", 600)...)
	return s, s.awaitSave(t)
}

func (s *process) awaitSave(t testing.TB) caller {
	s.await(t, s.addr+" is open", func() bool { return isOpen(s.addr) })
	c := dial(t, s.addr)
	s.await(t, s.addr+" saves its model", func() bool {
		_, err := newExchange(t, "save", "", "probe").send(t.Context(), c)
		return err == nil
	})
	return c
}

// saveModel trains a new server, and saves its model in dir.
func (w writer) saveModel(t testing.TB, s sample, updates []exchange, dir string) (path string) {
	_, c := w.standalone(t, s.engine, "-f", writeFile(t, []byte(s.config), t.TempDir(), configFile))
	sendAll(t, c, updates)
	return saveTo(t, c, dir)
}

// recordModel records the answers of the release for a model file.
func (w writer) recordModel(t *testing.T, engine, model, dir string, calls []exchange) {
	record(t, dir, calls, w.modelOpener(engine, model))
}

// modelOpener returns a function that opens a model file.
func (w writer) modelOpener(engine, path string) func(t *testing.T) caller {
	return func(t *testing.T) caller {
		_, c := w.standalone(t, engine, "-m", path)
		return c
	}
}

func (w writer) models(t *testing.T, dir string) {
	w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
		calls := newScript(t, s)
		model := w.saveModel(t, s, calls.updates("", 30), dir)
		_, c := w.standalone(t, s.engine, "-m", model)
		calls.expectTable(c, "")
		w.recordModel(t, s.engine, model, dir, calls.reads(""))
	})
}

func (w writer) states(t *testing.T, dir string) {
	w.eachSample(t, dir, func(t *testing.T, s sample, dir string) {
		calls := newScript(t, s)
		// SIGTERM leaves a checkpoint, and SIGKILL a journal.
		for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
			server, c := w.withState(t, s, dir)
			sendAll(t, c, calls.updates("", 20))
			server.stop(t, signal)
		}
		evaluation := []exchange{newExchange(t, "get_evaluation", "")}
		recordRelearned(t, s, dir, slices.Concat(calls.reads(""), evaluation, calls.updates("", 8), calls.reads("")), w.stateOpener(s, dir))
	})
}
