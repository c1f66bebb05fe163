package learner

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
)

// modelFile returns the content of a file with a packed model.
func modelFile(t *testing.T, s modelfile.System, packed ...byte) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "model")
	if err := modelfile.Write(path, files.Private, s, packed); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSaveAndLoad(t *testing.T) {
	r := start(t)
	r.must(t, "push", "", "k", 1.5)

	const id = "a b..~"
	path := filepath.Join(r.opts.DataDir, r.opts.serverID()+"_stat_"+id+".jubatus")
	want := goldentest.Map{{Key: r.opts.serverID(), Value: path}}
	if diff := cmp.Diff(goldentest.Value(want), r.must(t, "save", "", id)); diff != "" {
		t.Errorf("save (-want +got):\n%s", diff)
	}
	f, err := modelfile.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if f.System.Type != "stat" || f.System.ID != id || f.System.Config != configText || f.System.Time == 0 {
		t.Errorf("system data = %+v", f.System)
	}

	r.must(t, "push", "", "k", 1)
	r.must(t, "push", "", "other", 1)
	if v := r.must(t, "load", "", id); v != true {
		t.Errorf("load = %v", v)
	}
	if v := r.must(t, "sum", "", "k"); v != 1.5 {
		t.Errorf("sum(k) = %v", v)
	}
	if _, failure := r.call(t, "sum", "", "other"); failure != "sum: key other not found" {
		t.Errorf("sum(other): %s", failure)
	}
	r.log.inOrder(t, "INFO starting save to "+path, "INFO saved to "+path,
		"INFO starting load from "+path, "INFO loaded from "+path)

	status := r.status(t)
	for _, what := range []string{"saved", "loaded"} {
		if status["last_"+what] == "0" || status["last_"+what+"_path"] != path {
			t.Errorf("last_%s = %s, %s", what, status["last_"+what], status["last_"+what+"_path"])
		}
	}

	// An existing file is overwritten.
	r.must(t, "clear", "")
	r.must(t, "save", "", id)
	r.must(t, "load", "", id)
	if _, failure := r.call(t, "sum", "", "k"); failure == "" {
		t.Error("the first save is still there")
	}
}

// A server loads the model that it saved with another address, if there is no doubt which one.
func TestLoadFromOtherAddress(t *testing.T) {
	r := start(t)
	r.must(t, "push", "", "k", 1.5)
	r.must(t, "save", "", "x")
	r.must(t, "clear", "")
	file := func(id string) string { return filepath.Join(r.opts.DataDir, id+"_stat_x.jubatus") }
	own, other := file(r.opts.serverID()), file("10.0.0.1_9199")
	if err := os.Rename(own, other); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"10.0.0.1_9199_stat_y", "old"} { // the ids are others: y_stat_x, and none
		if err := os.WriteFile(file(name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.must(t, "load", "", "x")
	if v := r.must(t, "sum", "", "k"); v != 1.5 {
		t.Errorf("sum(k) = %v", v)
	}
	if err := os.Link(other, file("10.0.0.2_9199")); err != nil {
		t.Fatal(err)
	}
	if _, got := r.call(t, "load", "", "x"); !strings.HasPrefix(got, "2 other servers ") || !strings.HasSuffix(got, " to "+own) {
		t.Errorf("load with two files: %s", got)
	}
}

func TestModelIDs(t *testing.T) {
	r := start(t)
	tests := map[string]string{
		"":           "empty id is not allowed",
		"a/b":        "model ID contains invalid character",
		"a\x1fb":     "model ID contains invalid character",
		"a\x7f":      "model ID contains invalid character",
		"caf\u00e9":  "model ID contains invalid character",
		"\x00":       "model ID contains invalid character",
		"../..":      "model ID contains invalid character",
		"..":         "",
		" ~!\"#$%&'": "",
	}
	for id, want := range tests {
		if _, got := r.call(t, "save", "", id); got != want {
			t.Errorf("save(%q): %q, want %q", id, got, want)
		}
		if _, got := r.call(t, "load", "", id); got != want {
			t.Errorf("load(%q): %q, want %q", id, got, want)
		}
	}
	if _, got := r.call(t, "load", "", "absent"); got != "cannot open input file" {
		t.Errorf("load(absent): %q", got)
	}
}

// A save that fails leaves the file of the one before, and nothing else.
func TestFailedSave(t *testing.T) {
	r := start(t)
	r.must(t, "push", "", "k", 1)
	r.must(t, "save", "", "m")
	path, _ := r.files.pathFor("m")
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	saved := r.status(t)["last_saved_path"]

	// The folder is missing for a while.
	dir := r.opts.DataDir
	if err := os.Rename(dir, dir+"-away"); err != nil {
		t.Fatal(err)
	}
	if _, failure := r.call(t, "save", "", "m"); failure != "cannot open output file" {
		t.Errorf("save: %q", failure)
	}
	if err := os.Rename(dir+"-away", dir); err != nil {
		t.Fatal(err)
	}
	after, err := os.ReadFile(path)
	if err != nil || !bytes.Equal(before, after) {
		t.Errorf("the file has changed or was removed: %v", err)
	}
	if got := r.status(t)["last_saved_path"]; got != saved {
		t.Errorf("last_saved_path = %s, want %s", got, saved)
	}
}

func TestMaxModels(t *testing.T) {
	r := start(t, func(o *Options) { o.MaxModels = 1 })
	r.must(t, "save", "", "a")
	if _, failure := r.call(t, "save", "", "b"); !strings.Contains(failure, "--max_models allows 1") {
		t.Errorf("save: %q", failure)
	}
	r.must(t, "save", "", "a")
}

// A saved model fits every configuration that would have kept it.
func TestLoadAfterTuning(t *testing.T) {
	dir := t.TempDir()
	classifier := func(method, weight string) *running {
		text := `{"method": "` + method + `", "parameter": {"regularization_weight": ` + weight + `}, "converter": {}}`
		return start(t, configFile(t, text), func(o *Options) { o.Type, o.DataDir = "classifier", dir })
	}
	before := classifier("AROW", "1.0")
	before.train(t, "a", "x", 1)
	before.must(t, "save", "", "m")
	tuned := classifier("AROW", "0.5")
	tuned.must(t, "load", "", "m")
	if tuned.labels(t) != "[{a 1}]" {
		t.Errorf("labels %s", tuned.labels(t))
	}
	other := classifier("CW", "1.0")
	if _, failure := other.call(t, "load", "", "m"); !strings.Contains(failure, "server config mismatched") {
		t.Errorf("load: %q", failure)
	}
}

func TestLoadWithOtherZone(t *testing.T) {
	dir := t.TempDir()
	classifier := func(zone string) *running {
		text := `{"edition": 3, "method": "adaptive", "columns": {"at": {"kind": "time"` + zone + `}}}`
		return start(t, configFile(t, text), func(o *Options) { o.Type, o.DataDir = "classifier", dir })
	}
	classifier(`, "zone": "America/New_York"`).must(t, "save", "", "m")

	classifier("").must(t, "load", "", "m")
	classifier(`, "zone": "-04:00"`).must(t, "load", "", "m")
	classifier(`, "zone": "UTC"`).must(t, "load", "", "m")
}

// A nightly learn begins to declare a notation after an upgrade, or once its file proves the order.
func TestLoadWithOtherNotation(t *testing.T) {
	dir := t.TempDir()
	classifier := func(columns string) *running {
		text := `{"edition": 3, "method": "adaptive", "columns": {` + columns + `}}`
		return start(t, configFile(t, text), func(o *Options) { o.Type, o.DataDir = "classifier", dir })
	}
	classifier(`"at": {"kind": "time", "notation": "dmy", "guessed": true}`).must(t, "save", "", "m")

	classifier(`"at": {"kind": "text", "guessed": true}`).must(t, "load", "", "m")
	classifier(`"at": "time"`).must(t, "load", "", "m")
	classifier("").must(t, "load", "", "m")
}

func TestRestartWithOtherZone(t *testing.T) {
	dir := t.TempDir()
	for i, zone := range []string{"", `, "zone": "Asia/Tokyo"`, `, "zone": "UTC"`} {
		t.Run(zone, func(t *testing.T) { // whose end stops the server
			text := `{"edition": 3, "method": "adaptive", "columns": {"at": {"kind": "time"` + zone + `}}}`
			r := start(t, configFile(t, text), func(o *Options) { o.Type, o.State = "classifier", dir })
			if isNew := r.must(t, "set_label", "", "open"); isNew != (i == 0) {
				t.Errorf("set_label returns %v", isNew)
			}
		})
	}
}

// If servers have different data, a load without the files of two members would lose some.
func TestLoadNeedsACopyOfEveryRow(t *testing.T) {
	member := durableCluster(t, "recommender", rowsConfig("inverted_index"))
	a, b, c := member(""), member(""), member("")
	refused := func(why string) {
		t.Helper()
		if _, failure := a.call(t, "load", "", "m"); !strings.Contains(failure, why) || !strings.Contains(failure, "jubatus cluster load") {
			t.Errorf("load: %q", failure)
		}
	}
	a.must(t, "save", "", "m")
	refused("cannot open")
	b.must(t, "save", "", "m")
	c.must(t, "save", "", "m")
	a.must(t, "load", "", "m")
	b.kill(t)
	c.kill(t)
	refused("it is away")
}

// A load that fails changes nothing.
func TestFailedLoad(t *testing.T) {
	r := start(t)
	r.must(t, "push", "", "k", 1)
	good := modelfile.System{Type: "stat", ID: "m", Config: `{"window_size":128}`}
	other := good
	other.Type = "classifier"
	window := good
	window.Config = `{"window_size":129}`
	broken := modelFile(t, good, 0x80)
	broken[len(broken)-1]++
	tests := []struct {
		name string
		file []byte
		want string
	}{
		{"empty", nil, "cannot read input file"},
		{"text", []byte(strings.Repeat("text", 20)), "invalid file format"},
		{"bad checksum", broken, "invalid crc32 checksum: "},
		{"another type", modelFile(t, other, 0x80), "server type mismatched: classifier, expected stat"},
		{"another configuration", modelFile(t, window, 0x80),
			`server config mismatched: {"window_size":129}, expected ` + configText},
		{"not the engine's model", modelFile(t, good, 0x93, 1, 2, 3), "user data is broken"},
		{"half a model", modelFile(t, good, 0x82, 0xa1, 'k', 5, 0xa1, 'j', 0xc0), "user data is broken"},
		{"cut model", modelFile(t, good, 0x82, 0xa1, 'k'), "insufficient bytes"},
	}
	path, err := r.files.pathFor("bad")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range tests {
		if err := os.WriteFile(path, tt.file, 0o600); err != nil {
			t.Fatal(err)
		}
		_, failure := r.call(t, "load", "", "bad")
		if !strings.HasPrefix(failure, tt.want) {
			t.Errorf("%s: %q, want %q", tt.name, failure, tt.want)
		}
		if v := r.must(t, "sum", "", "k"); v != 1.0 {
			t.Errorf("%s: the model has changed: %v", tt.name, v)
		}
	}
	status := r.status(t)
	if diff := cmp.Diff([]string{"0", ""}, []string{status["last_loaded"], status["last_loaded_path"]}); diff != "" {
		t.Errorf("last_loaded (-want +got):\n%s", diff)
	}

	// White space and the like do not matter.
	if err := os.WriteFile(path, modelFile(t, good, 0x81, 0xa1, 'k', 7), 0o600); err != nil {
		t.Fatal(err)
	}
	r.must(t, "load", "", "bad")
	if v := r.must(t, "sum", "", "k"); v != 7.0 {
		t.Errorf("sum = %v, want 7", v)
	}
}

func TestStartFromModel(t *testing.T) {
	path := filepath.Join(t.TempDir(), "any name")
	const text = `{"window_size": 5}`
	b := modelFile(t, modelfile.System{Type: "stat", ID: "m", Config: text}, 0x81, 0xa1, 'k', 7)
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	r := start(t, func(o *Options) { o.ModelPath = path })
	if v := r.must(t, "sum", "", "k"); v != 7.0 {
		t.Errorf("sum = %v", v)
	}
	if got := r.must(t, "get_config", ""); got != text {
		t.Errorf("get_config = %s", got)
	}
	status := r.status(t)
	if status["last_loaded"] == "0" || status["last_loaded_path"] != path ||
		status["update_count"] != "0" || status["configpath"] != r.opts.ConfigPath {
		t.Errorf("status = %v", status)
	}
	r.log.inOrder(t, "INFO both model file and configuration are specified; using configuration from model file",
		"INFO starting load from "+path, "INFO loaded from "+path, "INFO start listening")
}
