package backup

import (
	"bytes"
	"io"
	"maps"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// savedModels returns the models of three servers that have learned and mixed.
func savedModels(t *testing.T, example string) (c Cluster, models []model) {
	x := newTrio(t, example)
	x.learn(60)
	x.Mix()

	for _, p := range x.save() {
		models = append(models, p.model())
	}
	return Cluster{x.system.Type, "x"}, models
}

// storedIn returns the number of rows or values in some models of a cluster.
func storedIn(t *testing.T, c Cluster, models ...model) int {
	t.Helper()
	_, e, err := unpackAll(models, c.Type, &place{})
	if err != nil {
		t.Fatal(err)
	}

	stored, _ := e.Engine.(engine.Coverer).Coverage()
	return stored
}

// partOf returns the model file that a load sends to the server at a place.
func partOf(t *testing.T, c Cluster, models []model, p place) []byte {
	t.Helper()
	file, _, err := partFor(c, models, p)
	if err != nil {
		t.Fatal(err)
	}

	content, err := io.ReadAll(file)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// A load into other servers gives each value of stat to exactly one of them.
func TestLoadDividesAllValues(t *testing.T) {
	c, models := savedModels(t, "stat/keys.json")
	servers := manifest.Servers{srvA, srvB}

	loaded := 0
	for _, self := range servers {
		part := partOf(t, c, models, place{ring: table(byAddress(servers)), self: self})
		loaded += storedIn(t, c, model{SectionReader: section(part)})
	}
	if want := storedIn(t, c, models...); loaded != want || want == 0 {
		t.Errorf("the servers get %d of %d values", loaded, want)
	}
}

// A load gives each server of a classifier the saved file unchanged.
func TestLoadSendsAWholeModel(t *testing.T) {
	saved := modelFileOf("classifier", "\x91\x01")
	got := partOf(t, Cluster{"classifier", "x"}, []model{saved}, place{})

	if want, err := io.ReadAll(saved); !bytes.Equal(got, want) {
		t.Errorf("got %q, want %q: %v", got, want, err)
	}
}

// An extracted model has every row, also those that only a server which did not own them had.
func TestExtractKeepsStrayRows(t *testing.T) {
	c, models := savedModels(t, "recommender/inverted_index.json")
	want := storedIn(t, c, models...)

	// The recorded ring has two owners without files, so all saved rows are strays.
	formerOwners := byAddress(manifest.Servers{srvA, srvB}).Tokens
	a := &Archive{models: map[Cluster][]model{c: models}, described: map[string]description{c.String(): {Tokens: formerOwners}}}
	name := filepath.Join(t.TempDir(), "model")
	if err := a.Extract(c, name); err != nil {
		t.Fatal(err)
	}

	extracted, err := open(t, name).Whole(c)
	if err != nil {
		t.Fatal(err)
	}
	if got := storedIn(t, c, model{SectionReader: section(extracted.Content)}); got != want || want == 0 {
		t.Errorf("the file has %d of %d rows", got, want)
	}
}

// A model is not combined from files of another type, or from damaged ones.
func TestCombineRefusesOtherFiles(t *testing.T) {
	c, models := savedModels(t, "stat/stat.json")
	f, err := read(models[0])
	if err != nil {
		t.Fatal(err)
	}
	packed, err := f.Model()
	if err != nil {
		t.Fatal(err)
	}

	f.System.Type = "graph"
	file, _ := modelFile(f.System, packed.Rest())
	foreign, err := io.ReadAll(file)
	if err != nil {
		t.Fatal(err)
	}

	for name, content := range map[string][]byte{"another type": foreign, "truncated": foreign[:len(foreign)-1]} {
		if _, _, err := combine([]model{models[1], {SectionReader: section(content)}}, c.Type, &place{}); err == nil {
			t.Errorf("%s: the file is accepted", name)
		}
	}
}

// Merge counts a copy of a file once, and two servers' files twice, even if they have equal content.
func TestDistinctParts(t *testing.T) {
	part := func(name string, from manifest.Server, content string) Part {
		return Part{name: name, server: from.Identity, system: modelfile.System{Type: "graph", Config: graphConfig}, content: []byte(content)}
	}
	var unknown manifest.Server
	first := part("first", srvA, "1")
	otherSave := part("second", srvB, "2")
	otherSave.system.ID = "yesterday"
	reformatted := part("second", srvB, "2")
	reformatted.system.Config += " "

	for name, test := range map[string]struct {
		parts []Part
		want  int
	}{
		"equal files of two servers":  {[]Part{first, part("second", srvB, "1")}, 2},
		"a renamed copy":              {[]Part{first, part("copy", unknown, "1")}, 1},
		"the copy comes first":        {[]Part{part("copy", unknown, "1"), first}, 1},
		"a copy among others":         {[]Part{first, part("second", srvB, "2"), part("copy", unknown, "1")}, 2},
		"two renamed files":           {[]Part{part("a", unknown, "1"), part("b", unknown, "2")}, 2},
		"rows from different saves":   {[]Part{first, otherSave}, 2},
		"an equivalent configuration": {[]Part{first, reformatted}, 2},
	} {
		if kept, err := distinct(test.parts); len(kept) != test.want {
			t.Errorf("%s: %d parts remain, want %d: %v", name, len(kept), test.want, err)
		}
	}
}

// The merged file of a divided model has the values of all parts.
func TestMergedFileHasAllParts(t *testing.T) {
	x := newTrio(t, "stat/keys.json")
	x.learn(60)
	parts := x.save()
	merged, err := Merge(parts)
	if err != nil {
		t.Fatal(err)
	}

	c := Cluster{Type: "stat"}
	want := storedIn(t, c, parts[0].model(), parts[1].model(), parts[2].model())
	if got := storedIn(t, c, model{SectionReader: section(merged.Content)}); got != want {
		t.Errorf("the file has %d of %d values", got, want)
	}
}

// A model file stores changed positions in topics, so that a consumer neither skips nor repeats records.
func TestChangePositions(t *testing.T) {
	c, models := savedModels(t, "stat/stat.json")
	file, err := (&Archive{models: map[Cluster][]model{c: models}}).Whole(c)
	if err != nil {
		t.Fatal(err)
	}

	var stored positions.Map
	for _, step := range []struct {
		offset  int64
		changed bool
	}{{5, true}, {5, false}, {7, true}, {7, false}} {
		next := positions.Map{"clicks": {Offset: step.offset}}
		var changed bool
		file, changed, err = file.ChangePositions(func(before positions.Map) positions.Map {
			if !maps.Equal(before, stored) {
				t.Errorf("the file has the positions %v, want %v", before, stored)
			}
			return next
		})
		if err != nil || changed != step.changed {
			t.Errorf("offset %d: the file has changed: %t: %v", step.offset, changed, err)
		}
		stored = next
	}
}

// The merged file of a classifier has each example of its servers once, although they have not mixed.
func TestMergeCountsEachExampleOnce(t *testing.T) {
	x := newTrio(t, "classifier/pa.json")
	x.learn(30)
	parts := x.save()

	var want uint64
	for _, p := range parts {
		alone, err := Merge([]Part{p})
		if err != nil {
			t.Fatal(err)
		}
		want += alone.Examples
	}
	if merged, err := Merge(parts); merged.Examples != want || want == 0 {
		t.Errorf("the file has %d of %d examples: %v", merged.Examples, want, err)
	}
}

// Rows can be merged even if their servers have mixed between their saves.
func TestMergeRowsAcrossAMix(t *testing.T) {
	x := newTrio(t, "recommender/inverted_index.json")
	x.learn(30)
	before := x.save()
	x.Mix()

	if _, err := Merge([]Part{before[0], x.save()[1]}); err != nil {
		t.Error(err)
	}
}
