package saverecord

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// cluster executes the steps of a test. Its servers are named by letters.
type cluster struct {
	divided  bool
	manifest manifest.Manifest
	running  string
	files    map[string]File
	days     map[File]string // on which they were written
	archived File
	save     Save

	day                  string
	now                  int64
	number, epoch, mixes uint64
	apart                string // the servers that have mixed only among themselves
}

func newCluster(copies int, divided bool) *cluster {
	c := &cluster{divided: divided, running: "abc", files: map[string]File{}, days: map[File]string{}, now: 1000}
	for _, s := range c.servers(c.running) {
		c.manifest = c.manifest.Admit(s, c.servers(c.running))
	}
	if copies > 0 {
		c.manifest = c.manifest.Found(copies)
	}
	return c
}

func (c *cluster) servers(names string) (list manifest.Servers) {
	for _, id := range strings.Split(names, "") {
		identity := coord.Identity{Host: id, Port: 1}
		list = append(list, manifest.Server{Identity: identity, ID: id, Disk: true})
	}
	return list
}

func (c *cluster) write(server string, time int64) File {
	f := File{Name: server + ".jubatus", Time: time, Sum: crc32.ChecksumIEEE(fmt.Append(nil, server, len(c.days)))}
	c.files[server], c.days[f] = f, c.day
	return f
}

func (c *cluster) saveOn(servers string, number uint64) {
	for _, s := range c.servers(servers) {
		f := c.write(s.ID, c.now)
		model := c.mixes + 1
		if strings.Contains(c.apart, s.ID) {
			model += 1000
		}
		c.save = c.save.Add(Call{
			Server: s.ID, File: f, Number: number, Epoch: c.epoch, Mixes: c.mixes, Model: model,
			Manifest: c.manifest, Running: c.servers(c.running), Divided: c.divided,
		})
	}
}

func (c *cluster) step(verb, argument string) {
	switch verb {
	case "day": // a day passes, in which the model learns
		c.day = argument
		c.now += 86400
		c.mixes++
	case "soon": // the same within a second
		c.day = argument
		c.mixes++
	case "wait":
		seconds, _ := strconv.ParseInt(argument, 10, 64)
		c.now += seconds
	case "mix":
		c.mixes++
	case "split": // these servers and the others mix separately, and equally often
		c.apart = argument
		c.mixes++
	case "clear":
		c.epoch++
		c.mixes = 0
	case "running":
		c.running = argument
	case "fileless": // the record has parts without files for these servers, whose release recorded no saves
		for _, id := range strings.Split(argument, "") {
			c.save.Parts = append(c.save.Parts, Part{Server: id, Layout: c.manifest.Ring.Layout().Since})
		}
	case "leave":
		c.running = strings.ReplaceAll(c.running, argument, "")
		c.manifest = c.manifest.Forget(argument)
	case "join":
		c.running += argument
		c.manifest = c.manifest.Admit(c.servers(argument)[0], c.servers(c.running))
	case "own":
		if c.manifest.Ring.Copies > 0 {
			c.manifest = c.manifest.Own(argument)
		}
	case "share": // the server finds the file of a in their common folder
		c.files[argument] = c.files["a"]
	case "all": // a proxy saves all servers, and these execute the call
		c.number++
		c.saveOn(argument, c.number)
	case "late": // they execute the call before the last one
		c.saveOn(argument, c.number-1)
	case "direct":
		c.saveOn(argument, 0)
	case "unrecorded":
		for _, id := range strings.Split(argument, "") {
			c.write(id, c.now)
		}
	case "put": // a user puts old files there
		c.day = "Old"
		for _, id := range strings.Split(argument, "") {
			c.write(id, 5)
		}
	case "archive": // a user keeps a copy of this server's file
		c.archived = c.files[argument]
	case "unarchive": // and gives it the name of this server's
		f := c.archived
		f.Name = argument + ".jubatus"
		c.files[argument], c.days[f] = f, c.days[c.archived]
	case "rename": // the file gets the name of a server in another cluster
		f := c.files[argument]
		f.Name = "staging.jubatus"
		c.files[argument], c.days[f] = f, c.days[c.files[argument]]
	case "delete":
		for _, id := range strings.Split(argument, "") {
			delete(c.files, id)
		}
	case "swap":
		c.files["a"], c.files["b"] = c.files["b"], c.files["a"]
	default:
		panic(verb)
	}
}

// load returns the files that a call on a server loads, or its error.
func (c *cluster) load(on string, relayed bool) string {
	l := Load{Save: c.save, Manifest: c.manifest, Divided: c.divided, Relayed: relayed}
	for _, s := range c.servers(on + strings.ReplaceAll(c.running, on, "")) {
		h := Holder{Server: s, File: c.files[s.ID]}
		if !h.hasFile() {
			h.Err = errors.New("no such file")
		}
		l.Holders = append(l.Holders, h)
	}

	plan := l.Plan()
	if err := plan.Check(func(string) error { return nil }); err != nil {
		missing, _ := errors.AsType[*MissingError](err)
		return fmt.Sprint(missing.Address, " ", missing.Cause)
	}
	var loaded []string
	for _, h := range plan.Holders {
		loaded = append(loaded, h.ID+c.days[c.files[h.ID]])
	}
	slices.Sort(loaded)
	return strings.Join(loaded, " ")
}

const (
	otherSave = ":1 it has no file of the latest save with this id"
	away      = ":1 it is away"
	otherKeys = ":1 it would own keys that are in the files of others"
)

// Each case begins with "day Mon". whole, rows and single are the results of a proxy's call for a model that each server
// has, one with two copies of each row, and one with one. They must not depend on which server acts first.
func TestPlan(t *testing.T) {
	for name, test := range map[string]struct{ steps, whole, rows, single string }{
		"all servers":          {"all abc", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"one was away":         {"all abc, day Tue, running ab, all ab, running abc", "aTue bTue", "aTue bTue", "c" + otherSave},
		"a moment later":       {"all abc, soon Tue, running ab, all ab, running abc", "aTue bTue", "aTue bTue", "c" + otherSave},
		"clocks go back":       {"all abc, soon Tue, wait -500, all ab", "aTue bTue", "aTue bTue", "c" + otherSave},
		"a new id":             {"running ab, all ab, running abc", "aMon bMon", "aMon bMon", "c:1 no such file"},
		"two have failed":      {"all abc, day Tue, all a", "aTue", "b" + otherSave, "b" + otherSave},
		"one is away now":      {"all abc, running ab", "aMon bMon", "aMon bMon", "c" + away},
		"the latest is away":   {"all abc, day Tue, all c, running ab", "c" + away, "c" + away, "c" + away},
		"a delayed call":       {"all ab, day Tue, all ab, day Wed, late c", "aTue bTue", "aTue bTue", "c" + otherSave},
		"a split cluster":      {"split c, all abc", "aMon bMon", "aMon bMon cMon", "aMon bMon cMon"},
		"its smaller side":     {"split a, all abc", "bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"equal sides":          {"leave c, split a, all ab", "aMon", "aMon bMon", "aMon bMon"},
		"concurrent saves":     {"all a, all abc, late bc", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"a late, unknown file": {"all ab, day Tue, unrecorded c", "aMon bMon", "aMon bMon", "c" + otherSave},
		"files have moved":     {"all abc, swap", "aMon bMon cMon", "aMon bMon cMon", "a" + otherKeys},
		"files were deleted":   {"all abc, day Tue, all ab, delete ab", "b:1 no such file", "a:1 no such file", "a:1 no such file"},
		"servers have left":    {"all abc, leave b, leave c", "aMon", "b" + away, "b" + away},
		"one has joined":       {"all abc, join d", "aMon bMon cMon", "aMon bMon cMon", "d" + otherKeys},
		"it owned none then":   {"join d, all abcd, own d", "aMon bMon cMon dMon", "aMon bMon cMon dMon", "d" + otherKeys},
		"a sole one has moved": {"leave b, leave c, all a, join d, own d, leave a, share d", "dMon", "dMon", "dMon"},
		"and owns keys":        {"all abc, join d, own d", "aMon bMon cMon", "aMon bMon cMon", "d:1 no such file"},

		"a slow script":            {"direct a, wait 60, direct b, wait 60, direct c", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"a script during updates":  {"direct a, mix, direct b, mix, direct c", "cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"its last server is away":  {"direct a, mix, direct b, mix, direct c, running ab", "bMon", "aMon bMon", "c" + away},
		"a script omits one":       {"direct abc, day Tue, running ab, direct ab, running abc", "aTue bTue", "aTue bTue", "aTue bTue cMon"},
		"and another is away":      {"direct abc, day Tue, running ab, direct ab, running ac", "aTue", "b" + away, "b" + away},
		"a script stops each":      {"direct a, running bc, direct b, running c, direct c, running abc", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"a script completes":       {"all abc, day Tue, all ab, direct c", "aTue bTue cTue", "aTue bTue cTue", "aTue bTue cTue"},
		"one is saved again":       {"all abc, day Tue, direct c, running ab", "c" + away, "aMon bMon", "c" + away},
		"after a script":           {"direct abc, day Tue, direct c, running ab", "c" + away, "aMon bMon", "c" + away},
		"one is saved after clear": {"all abc, clear, soon Tue, direct c", "cTue", "a" + otherSave, "a" + otherSave},

		"an earlier release":        {"unrecorded abc", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"its script":                {"unrecorded a, day Tue, unrecorded bc", "bTue cTue", "aMon bTue cTue", "aMon bTue cTue"},
		"and a server is away":      {"unrecorded abc, running ab", "aMon bMon", "c" + away, "c" + away},
		"its file is outdated":      {"unrecorded abc, day Tue, running ab, all ab, running abc", "aTue bTue", "aTue bTue", "c" + otherSave},
		"upgraded since":            {"unrecorded bc, all a, fileless bc", "aMon bMon cMon", "aMon bMon cMon", "aMon bMon cMon"},
		"an earlier one was away":   {"unrecorded c, all ab, fileless c, day Tue, running ab, all ab, running abc", "aTue bTue", "aTue bTue", "c" + otherSave},
		"an earlier one has failed": {"unrecorded c, day Tue, all ab, fileless c", "aTue bTue", "aTue bTue cMon", "aTue bTue cMon"},
		"coordination was down":     {"all abc, day Tue, unrecorded abc", "aTue bTue cTue", "aTue bTue cTue", "aTue bTue cTue"},
		"and a server was, too":     {"all abc, day Tue, unrecorded ab", "aTue bTue", "c" + otherSave, "c" + otherSave},
		"a user puts files back":    {"all abc, put abc", "aOld bOld cOld", "aOld bOld cOld", "aOld bOld cOld"},
		"a disk is restored":        {"all abc, put a", "bMon cMon", "bMon cMon", "aOld bMon cMon"},
		"a user puts a newer there": {"all abc, day Tue, unrecorded a", "aTue", "aTue bMon cMon", "aTue bMon cMon"},
	} {
		for copies, want := range map[int]string{0: test.whole, 2: test.rows, 1: test.single} {
			c := newCluster(copies, copies > 0)
			c.run("day Mon, " + test.steps)
			for _, s := range c.servers(c.running) {
				if got := c.load(s.ID, true); got != want {
					t.Errorf("%s, %d copies, on %s: %q, want %q", name, copies, s.ID, got, want)
				}
			}
		}
	}
}

func (c *cluster) run(steps string) {
	for step := range strings.SplitSeq(steps, ", ") {
		verb, argument, _ := strings.Cut(step, " ")
		c.step(verb, argument)
	}
}

// A client that calls one server gets a file that it has put there, but not one that the server has kept from an earlier save.
func TestDirectLoad(t *testing.T) {
	for steps, want := range map[string]string{
		"all abc, put a":                         "aOld",
		"unrecorded a, day Tue, unrecorded bc":   "aMon",
		"all abc, day Tue, all bc":               "bTue cTue",
		"unrecorded ac, share b":                 "aMon cMon",
		"unrecorded bc":                          "bMon cMon",
		"all abc, day Tue, direct b, running ac": "b" + away,

		"all abc, put a, rename a":         "aOld",
		"all abc, day Tue, all bc, put a":  "aOld",
		"leave a, all bc, join a, put a":   "aOld",
		"unrecorded abc, day Tue, all bc":  "bTue cTue",
		"unrecorded a, all bc, fileless a": "aMon bMon cMon",
		"all abc, day Tue, all bc, late a": "bTue cTue",

		"all abc, day Tue, leave a, all bc, join a":                        "bTue cTue",
		"all abc, day Tue, leave a, all bc, day Wed, all bc, join a":       "bWed cWed",
		"leave a, all bc, archive b, day Tue, all bc, join a, unarchive a": "aMon",
		"unrecorded a, day Tue, all bc, fileless a":                        "bTue cTue",
		"all abc, archive a, day Tue, all abc, unarchive a":                "aMon",
		"all abc, day Tue, unrecorded a, all bc, fileless a":               "aTue bTue cTue",
	} {
		c := newCluster(0, false)
		c.run("day Mon, " + steps)
		if got := c.load("a", false); got != want {
			t.Errorf("%s: %q, want %q", steps, got, want)
		}
	}
}

// The ring of the last file says nothing about the rows in files from before keys have moved.
func TestFilesOfDifferentLayouts(t *testing.T) {
	c := newCluster(2, true)
	c.run("day Mon, direct a")
	c.manifest = c.manifest.Resign("c").Own("c")
	for id := range c.manifest.Roster {
		c.manifest = c.manifest.Collect(id, c.manifest.Ring.Version)
	}
	c.run("direct b")
	if got := c.load("a", true); got != "c:1 no such file" {
		t.Errorf("got %q", got)
	}
}

func TestSupersededFilesAreLimited(t *testing.T) {
	var s Save
	file := func(n int) File { return File{Name: strconv.Itoa(n), Time: 1} }
	const last = 2 * maxSuperseded
	for n := 1; n <= last; n++ {
		s = s.Add(Call{Server: "a", File: file(n), Number: uint64(n)})
	}

	if len(s.Superseded) != maxSuperseded || !s.Supersedes(file(last-1)) {
		t.Errorf("superseded are %v", s.Superseded)
	}
}
