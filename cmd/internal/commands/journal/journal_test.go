package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const statistics = `{"window_size": 100000}`

// next returns the number of the next record, as the summary shows it.
func next(t *testing.T, dir string) uint64 {
	t.Helper()
	var x summary
	if err := json.Unmarshal([]byte(must(t, dir, "--format", "json")), &x); err != nil {
		t.Fatal(err)
	}
	return x.Records.Last + 1
}

// A server that starts from a copy has the model as it was at that point, whichever engine it
// runs and whether another server still writes the journal.
func TestGoBack(t *testing.T) {
	for typ, config := range map[string]string{
		"classifier":       `{"edition": 3, "method": "adaptive"}`,
		"nearest_neighbor": `{"method": "lsh", "parameter": {"hash_num": 64}, "converter": {"num_rules": [{"key": "*", "type": "num"}]}}`,
		"graph":            `{"method": "graph_wo_index", "parameter": {"damping_factor": 0.9, "landmark_num": 5}}`,
		"stat":             statistics,
	} {
		t.Run(typ, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "state")
			s, calls := serve(t, typ, config, dir), calltest.New(typ, 5)
			s.update(t, calls, 40)
			good, until := s.model(t), next(t, dir)
			s.update(t, calls, 40)
			bad := s.model(t)
			if bytes.Equal(good, bad) {
				t.Fatal("the later calls have no effect")
			}
			for number, want := range map[uint64][]byte{until: good, next(t, dir): bad} {
				copied := filepath.Join(t.TempDir(), "copy")
				must(t, dir, "--until", strconv.FormatUint(number, 10), "--output", copied)
				if got := serve(t, typ, config, copied).model(t); !bytes.Equal(got, want) {
					t.Errorf("the model before record %d differs", number)
				}
				must(t, dir, "--until", strconv.FormatUint(number, 10), "--output", copied+".jubatus")
				f, err := modelfile.Read(copied + ".jubatus")
				if err != nil {
					t.Fatal(err)
				}
				// Rows contain the name of the server that has learned them.
				got := bytes.ReplaceAll(f.User, []byte("\xa7journal"), []byte("\xae127.0.0.1_9199"))
				if f.System.Config != config || !bytes.Equal(got, want) {
					t.Errorf("the model file for record %d differs", number)
				}
			}
		})
	}
}

// The command works while the server learns, writes checkpoints and deletes old files.
func TestBusyServer(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statistics, dir)
	s.add(t, "x", 1)
	var sum atomic.Int64 // of the calls that were answered
	sum.Store(1)
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for i := 1; ; i++ {
			select {
			case <-stop:
				return
			default:
			}
			_, err := s.CallArgs(t.Context(), "push", "", "x", 1.0)
			sum.Add(1)
			if i%20 == 0 { // which makes the server write a checkpoint
				_, saved := s.CallArgs(t.Context(), "save", "", "same")
				_, loaded := s.CallArgs(t.Context(), "load", "", "same")
				err = errors.Join(err, saved, loaded)
			}
			if err != nil {
				t.Error(err)
				return
			}
		}
	}()
	for range 20 {
		before, copied := sum.Load(), filepath.Join(t.TempDir(), "copy")
		if _, err := execute(dir); err != nil {
			t.Error(err)
		}
		if _, err := execute("--output", copied, dir); err != nil {
			t.Error(err)
			continue
		}
		after := sum.Load() + 1 // there may be a call that is not answered yet
		if got := int64(serve(t, "stat", statistics, copied).sum(t, "x")); got < before || got > after {
			t.Errorf("the copy has %d numbers, but there were %d to %d", got, before, after)
		}
	}
	close(stop)
	<-stopped
}

// The list shows when each call was made, and with what, in a form that terminals can print.
func TestList(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statistics, dir)
	s.add(t, "a", 1)
	s.add(t, "\x1b[2J\xff", 2.5)
	if _, err := s.CallArgs(t.Context(), "clear", ""); err != nil {
		t.Fatal(err)
	}
	between := time.Now()
	s.add(t, strings.Repeat("long", 1000), 3)

	list := strings.Split(must(t, dir, "--from", "1"), "\n")
	if len(list) != 5 {
		t.Fatalf("%q", list)
	}
	for i, want := range []string{`push  "a",1.0`, `push  {"$base64":"G1sySv8="},2.5`, `clear  `, `push  "longlong`} {
		number, rest, _ := strings.Cut(strings.TrimLeft(list[i], " "), "  ")
		at, call, _ := strings.Cut(rest, "  ")
		if _, err := time.Parse(timeFormat, at); err != nil || number != strconv.Itoa(i+1) || !strings.HasPrefix(call, want) || len(list[i]) > defaultWidth+3 {
			t.Errorf("%q, want %q", list[i], want)
		}
	}
	point := between.Format(time.RFC3339Nano)
	for _, test := range []struct {
		options string
		want    []string
	}{
		{"--from 2", list[1:4]}, {"--until 2", list[:1]}, {"--from 2 --until 3", list[1:2]}, {"--method clear", list[2:3]},
		{"--until " + point, list[:3]}, {"--from " + point, list[3:4]}, {"--from 5", nil},
	} {
		if got := must(t, dir, strings.Fields(test.options)...); got != strings.Join(append(slices.Clone(test.want), ""), "\n") {
			t.Errorf("%s:\n%s", test.options, got)
		}
	}
	var last struct {
		Number    int
		Time      time.Time
		Method    string
		Arguments []any
	}
	if err := json.Unmarshal([]byte(must(t, dir, "--from", "4", "--format", "json")), &last); err != nil {
		t.Fatal(err)
	}
	if last.Number != 4 || last.Time.Before(between) || last.Method != "push" || fmt.Sprint(last.Arguments) != "["+strings.Repeat("long", 1000)+" 3]" {
		t.Errorf("%+v", last)
	}
}

// Where another model was loaded, one can go back to the point before that.
func TestLoadedModel(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statistics, dir)
	s.add(t, "x", 1)
	s.model(t) // saves it
	s.add(t, "x", 1)
	if _, err := s.CallArgs(t.Context(), "load", "", "test"); err != nil {
		t.Fatal(err)
	}
	s.add(t, "x", 5)
	if list := must(t, dir, "--method", load); !strings.HasPrefix(list, "       3  ") {
		t.Errorf("the list of loaded models: %q", list)
	}
	for _, test := range []struct {
		until, resume string
		want          float64
	}{{"1", "", -1}, {"3", "", 2}, {"4", "", 1}, {"5", "", 6}, {"3", "4", 7}, {"2", "4", 6}} {
		copied := filepath.Join(t.TempDir(), "copy")
		must(t, dir, "--until", test.until, "--resume", test.resume, "--output", copied)
		if sum := serve(t, "stat", statistics, copied).sum(t, "x"); sum != test.want {
			t.Errorf("until %s, resumed at %q: %v, want %v", test.until, test.resume, sum, test.want)
		}
	}
	copied := filepath.Join(t.TempDir(), "copy")
	if _, err := run(t, dir, "--until", "2", "--resume", "3", "--output", copied); err == nil || !strings.Contains(err.Error(), "another model") {
		t.Errorf("resumed before the load: %v", err)
	}
	if list, err := os.ReadDir(filepath.Dir(copied)); len(list) > 0 || err != nil {
		t.Errorf("an incomplete copy remains: %v, %v", list, err)
	}
}

// Servers delete old records, so one cannot go back before the oldest checkpoint.
func TestEarliestPoint(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	for range 3 { // each writes a checkpoint when it stops
		s := serve(t, "stat", statistics, dir)
		s.add(t, "x", 1)
		s.stop(t)
	}
	for _, until := range []string{"2", "2026-01-01"} {
		_, err := run(t, dir, "--until", until, "--output", filepath.Join(t.TempDir(), "copy"))
		if err == nil || !strings.Contains(err.Error(), "the earliest point is record 3, at ") {
			t.Errorf("until %s: %v", until, err)
		}
	}
	copied := filepath.Join(t.TempDir(), "copy")
	must(t, dir, "--until", "3", "--output", copied)
	if sum := serve(t, "stat", statistics, copied).sum(t, "x"); sum != 2 {
		t.Errorf("the sum is %v", sum)
	}
	// A copy goes back as far as the original.
	all, again := filepath.Join(t.TempDir(), "all"), filepath.Join(t.TempDir(), "again")
	must(t, dir, "--output", all)
	must(t, all, "--until", "3", "--output", again)
	if sum := serve(t, "stat", statistics, again).sum(t, "x"); sum != 2 {
		t.Errorf("from a copy, the sum is %v", sum)
	}
	if got := must(t, dir); strings.Count(got, "before record") != 2 || !strings.Contains(got, "Everything is intact.") {
		t.Error(got)
	}
}

func TestDamage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	s := serve(t, "stat", statistics, dir)
	for range 2 {
		s.add(t, "x", 1)
	}
	first := filepath.Join(dir, "journal-0000000000000001")
	end, err := os.Stat(first)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		s.add(t, "x", 1)
	}
	s.stop(t)
	s = serve(t, "stat", statistics, dir)
	s.add(t, "x", 1)
	change := func(path string, offset int64) {
		content, err := os.ReadFile(path)
		if err == nil {
			content[offset] ^= 1
			err = os.WriteFile(path, content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	fails := func(want string, options ...string) string {
		t.Helper()
		out, err := run(t, dir, options...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", options, err, want)
		}
		return out
	}

	change(first, end.Size()+5)
	place := fmt.Sprintf("damaged at byte %d of %s, where record 3 should begin", end.Size(), first)
	if out := fails(place); !strings.Contains(out, "records:      1 to 5") || strings.Contains(out, "intact") {
		t.Error(out)
	}
	fails("only if checkpoint 5 cannot be loaded")
	if list := fails(place, "--from", "1"); strings.Count(list, "push") != 3 { // and those after the next checkpoint
		t.Error(list)
	}
	copied := func() string { return filepath.Join(t.TempDir(), "copy") }
	must(t, dir, "--until", "3", "--output", copied())
	fails(place, "--until", "4", "--output", copied())
	must(t, dir, "--output", copied()) // from the next checkpoint

	newest := filepath.Join(dir, "checkpoint-0000000000000005.jubatus")
	for offset, want := range map[int64]string{60: "system data is broken", 100: "invalid crc32 checksum"} {
		change(newest, offset)
		fails("read " + newest + ": " + want)
		fails(place, "--output", copied()) // the first checkpoint needs all records
		change(first, end.Size()+5)
		must(t, dir, "--output", copied())
		change(first, end.Size()+5)
		change(newest, offset)
	}
	if err := os.Remove(strings.TrimSuffix(newest, "jubatus") + "state"); err != nil {
		t.Fatal(err)
	}
	fails("checkpoint-0000000000000005.state: no such file")
}

// A record that is being written, or that a killed server has left, is no damage.
func TestIncompleteRecord(t *testing.T) {
	dir := t.TempDir()
	// Only a record that has not been synced can be incomplete.
	s := serve(t, "stat", statistics, dir, func(o *learner.Options) { o.Sync = durable.Process })
	s.add(t, "x", 1)
	s.add(t, "x", 1)
	killed := t.TempDir()
	if err := os.CopyFS(killed, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(killed, "journal-0000000000000001")
	info, err := os.Stat(path)
	if err = errors.Join(err, os.Truncate(path, info.Size()-1)); err != nil {
		t.Fatal(err)
	}
	if got := must(t, killed); !strings.Contains(got, "records:      1 to 1") || !strings.Contains(got, "incomplete") {
		t.Error(got)
	}
	copied := filepath.Join(t.TempDir(), "copy")
	must(t, killed, "--output", copied)
	if sum := serve(t, "stat", statistics, copied).sum(t, "x"); sum != 1 {
		t.Errorf("the sum is %v", sum)
	}
}

func TestUsage(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	serve(t, "stat", statistics, dir).add(t, "x", 1)
	for options, want := range map[string]string{
		"--from yesterday":                "a point is the number",
		"--format xml":                    "text or json",
		"--resume 1 --output x":           "needs --output and --until",
		"--from 1 --output x":             "cannot be combined",
		"--until 3 --output " + dir + "2": "there is no record 3",
		"--output " + dir:                 "exists already",
		"surplus":                         "unexpected argument",
	} {
		if _, err := run(t, dir, strings.Fields(options)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
		if _, err := execute(append([]string{dir}, strings.Fields(options)...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s after the directory: %v, want %q", options, err, want)
		}
	}
	if _, err := run(t, t.TempDir()); err == nil || !strings.Contains(err.Error(), "not the state directory") {
		t.Errorf("an empty directory: %v", err)
	}
}

func TestParsePoint(t *testing.T) {
	now := time.Date(2026, 3, 4, 15, 16, 17, 0, time.FixedZone("", 3600))
	at := func(day, hour, minute, second, millis int) point {
		return point{time: time.Date(2026, 3, day, hour, minute, second, millis*1e6, now.Location())}
	}
	for text, want := range map[string]point{
		"": {}, "12": {number: 12}, "2026": {number: 2026},
		"2026-03-02": at(2, 0, 0, 0, 0), "2026-03-02 10:11": at(2, 10, 11, 0, 0), "2026-03-02 10:11:12.345": at(2, 10, 11, 12, 345),
		"2026-03-02T09:11:12Z": at(2, 10, 11, 12, 0), "14:05": at(4, 14, 5, 0, 0), "14:05:06.5": at(4, 14, 5, 6, 500),
	} {
		if got, err := parsePoint(text, now); got.number != want.number || !got.time.Equal(want.time) || err != nil {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"0", "-1", "x", "25:00", "2026-02-30", "12 "} {
		if got, err := parsePoint(text, now); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

// Whatever the journal has as arguments, they are printed as JSON.
func FuzzArguments(f *testing.F) {
	stat, _ := service.Lookup("stat")
	f.Add("push", 2, []byte("\xa1x\xcb\x40\x10\x00\x00\x00\x00\x00\x00"))
	f.Add("clear", 1, []byte("\xc1"))
	f.Fuzz(func(t *testing.T, method string, n int, args []byte) {
		l, r := lister{service: stat}, &record{}
		r.Method, r.N, r.Args = method, min(max(n, 0), len(args)), args
		if text := fmt.Sprintf("[%s]", l.arguments(r)); !json.Valid([]byte(text)) {
			t.Errorf("%s", text)
		}
	})
}
