package membership

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

var rewrite = flag.Bool("rewrite", false, "replace the output in the scenarios")

// A scenario has comments, commands, which begin with "> ", and the indented output of each command.
// See world.run for the commands.
func TestScenarios(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatal("no scenarios", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			w := &world{t: t, now: manifest.Manifest{Legacy: true}, servers: map[string]*server{}, cluster: "first"}
			for line := range strings.Lines(string(text)) {
				if !strings.HasPrefix(line, "  ") {
					w.out.WriteString(line)
				}
				if command, ok := strings.CutPrefix(line, "> "); ok {
					w.run(strings.Fields(command))
				}
			}
			if *rewrite {
				if err := os.WriteFile(path, []byte(w.out.String()), 0o600); err != nil {
					t.Fatal(err)
				}
				return
			}
			got, want := strings.Split(w.out.String(), "\n"), strings.Split(string(text), "\n")
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					t.Fatalf("%s:%d:\ngot:  %s\nwant: %s", path, i+1, got[i], want[i])
				}
			}
		})
	}
}

// world has a manifest and servers, and executes the decisions of this package as package member does.
type world struct {
	t       *testing.T
	out     strings.Builder
	now     manifest.Manifest
	cluster string // the id of the next manifest that is founded
	servers map[string]*server
	awaited manifest.Servers // by a clear or a load
	count   uint64           // of sessions, names and markers
}

// server is a state directory, and its process if it has one. Its name is a letter, and so are its
// changes in a version vector. Numbers are markers.
type server struct {
	manifest.Server
	machine    Machine
	session    coord.Session
	registered bool
	config     string
	model      changes.ModelVersion
	updates    changes.VersionVector // in its journal
	cached     manifest.Manifest
	staged     uint64
}

const service = "service"

func (w *world) say(format string, args ...any) { fmt.Fprintf(&w.out, "  "+format+"\n", args...) }

func (w *world) fresh() uint64 { w.count++; return w.count }

func (w *world) all() (list []*server) {
	for _, name := range slices.Sorted(maps.Keys(w.servers)) {
		if s := w.servers[name]; s.registered {
			list = append(list, s)
		}
	}
	return list
}

func (w *world) registered() (list manifest.Servers) {
	for _, s := range w.all() {
		list = append(list, s.Server)
	}
	return list
}

func (w *world) run(words []string) {
	if words[0] == "show" {
		w.show()
		return
	}
	name := words[1]
	if w.servers[name] == nil {
		id := manifest.Server{Identity: coord.Identity{Host: name, Port: 1}, ID: name, Disk: !slices.Contains(words, "diskless")}
		w.servers[name] = &server{Server: id, cached: manifest.Manifest{Legacy: true}}
	}
	s := w.servers[name]
	var err error
	switch words[0] {
	case "start": // [diskless] [keys] [config=TEXT]
		err = w.start(s, words[2:])
	case "join": // start, catch-up and follow, without their output
		before := w.out.String()
		err = errors.Join(w.start(s, words[2:]), w.catchUp(s), w.pass(s, Follow))
		w.out.Reset()
		w.out.WriteString(before)
	case "kill":
		s.registered, s.machine = false, Machine{}
		w.confirm(nil)
	case "expire": // the session ends, and the process gets another
		s.registered, s.session = false, coord.Session{}
		w.step(s, Event{Kind: SessionChanged})
		w.confirm(nil)
	case "reconnect":
		s.session = coord.Session{ID: fmt.Sprint(w.fresh()), Valid: true}
		w.step(s, Event{Kind: SessionChanged})
	case "register":
		s.registered = true
	case "train":
		if _, err = s.machine.State().Phase(); err == nil {
			s.updates = s.updates.Union(changes.VersionVector{uint64(name[0]): s.updates[uint64(name[0])] + 1})
		}
	case "follow":
		if err = w.pass(s, Follow); err == nil {
			w.confirm(manifest.Servers{s.Server})
		}
	case "catch-up":
		err = w.catchUp(s)
	case "mix":
		w.mix(s, nil)
	case "commit", "leave":
		err = w.commit(s, words[0] == "leave")
	case "clear", "load": // load SERVER [OTHERS THAT HAVE THE FILE]
		err = w.replace(s, words)
	case "refound": // the cluster is deleted, and this server founds another with its name
		w.now, w.cluster = manifest.Manifest{Legacy: true}, "second"
	case "restore": // the coordination service goes back to the manifest that this server has cached
		w.now = s.cached
	default:
		w.step(s, Event{Kind: Kind(words[0])})
	}
	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), ", so ")
		w.say("%s fails: %s", name, reason)
	}
}

// step applies an event, and reports what it changes for clients and proxies.
func (w *world) step(s *server, e Event) Ready {
	before := s.machine.State()
	e.Session, e.Self, e.Own = s.session, s.Server, s.model
	r := s.machine.Step(e)
	var effects []string
	if was, now := describe(before), describe(s.machine.State()); was != now {
		effects = append(effects, "is "+now)
		if !r.Publish && s.machine.started {
			w.t.Errorf("%s: %s is not published", e.Kind, now)
		}
	}
	if r.Do != Done {
		effects = append(effects, "must "+string(r.Do))
	}
	if len(effects) > 0 {
		w.say("%s %s: %s", s.ID, e.Kind, strings.Join(effects, ", "))
	}
	return r
}

func describe(s State) string {
	name, err := s.Phase()
	if err == nil && !s.Listed() {
		name += " but unlisted"
	}
	return name
}

func (w *world) start(s *server, options []string) error {
	s.machine, s.config = New(Options{Epochs: true, Disk: s.Disk, Keys: slices.Contains(options, "keys")}), "usual"
	for _, o := range options {
		if text, ok := strings.CutPrefix(o, "config="); ok {
			s.config = text
		}
	}
	if !s.Disk {
		s.model, s.updates = changes.ModelVersion{}, nil
	}
	s.session = coord.Session{ID: fmt.Sprint(w.fresh()), Valid: true}
	w.step(s, Event{Kind: Opened})
	w.now = Configure(w.now, s.config, s.fits, time.Time{})
	if err := w.pass(s, Enter); err != nil {
		return err
	}
	s.registered = true
	w.step(s, Event{Kind: Restored})
	w.step(s, Event{Kind: Started})
	return nil
}

func (s *server) fits(config string) bool { return config == s.config }

func (w *world) write(s *server, next manifest.Manifest) {
	next.Revision = max(next.Revision, w.now.Revision) + 1
	w.now, s.cached = next, next
}

func (w *world) pass(s *server, begin Kind) (err error) {
	r := w.step(s, Event{Kind: begin})
	for r.Do != Done && err == nil {
		var e Event
		switch r.Do {
		case ReadRegistry:
			e = Event{Kind: RegistryRead, Registered: w.registered()}
		case ReadManifest:
			next, behind, foreign := Reconcile(w.now, s.cached, service)
			e.Kind = Foreign
			if foreign != nil {
				break
			}
			if behind {
				w.say("%s restores the manifest", s.ID)
				w.write(s, next)
			}
			s.cached, e = w.now, Event{Kind: ManifestRead, Manifest: w.now, Fits: s.fits(w.now.Epoch.Config)}
		case Search:
			e = Event{Kind: Searched, Staged: s.staged == w.now.Epoch.Marker}
		case Switch:
			epoch := w.now.Epoch
			if r.Away && len(s.updates)+len(s.model.Changes) > 0 {
				w.say("%s keeps its model until an operator deletes it", s.ID)
			}
			s.model, s.updates = changes.ModelVersion{Epoch: epoch.Number}, nil
			if e = (Event{Kind: Switched, Staged: epoch.Marker != 0 && s.staged == epoch.Marker}); e.Staged {
				s.model.Name, s.model.Changes = epoch.Marker, changes.VersionVector{epoch.Marker: 1}
			}
		case Admit:
			next, c := w.now, Candidate{Server: s.Server, Own: s.model}
			if next.Legacy {
				next = Upgrade(next, w.registered(), nil, c, w.cluster, s.config)
			} else if next, err = Enroll(next, w.registered(), c); err != nil {
				return err
			}
			w.write(s, next)
			e = Event{Kind: Admitted, Manifest: w.now}
		default:
			w.t.Fatalf("unexpected action %s", r.Do)
		}
		r = w.step(s, e)
	}
	return r.Err
}

func (w *world) admission(s *server) Admission {
	if w.now.Legacy {
		return Unmanaged{Record: w.now, Disk: s.Disk, Config: s.config}
	}
	return Managed{Manifest: w.now, Dormant: !w.now.Has(s.ID) && w.now.Dormant(w.registered())}
}

// catchUp copies a model or starts alone, and then mixes.
func (w *world) catchUp(s *server) (err error) {
	a, donors := w.admission(s), slices.DeleteFunc(w.all(), func(x *server) bool { return x == s })
	if len(donors) == 0 {
		if _, err = a.Start(s.model); err == nil {
			w.step(s, Event{Kind: Alone})
		}
	}
	for _, donor := range donors {
		var plan Adoption
		if plan, err = a.Adopt(s.model, s.machine.State().Joined, &donor.model); err == nil {
			if plan.Aside {
				w.say("%s sets its model aside", s.ID)
			}
			w.step(s, Event{Kind: Copying})
			s.model = donor.model
			w.step(s, Event{Kind: Copied})
		}
		if err == nil || errors.Is(err, ErrNotNewer) {
			err = nil
			break
		}
	}
	if errors.Is(err, ErrLowWaterMark) {
		w.step(s, Event{Kind: BelowLowWaterMark})
	}
	if err == nil {
		w.mix(s, nil)
	}
	return err
}

// mix combines the updates of the servers that have the master's model, if that is admissible.
func (w *world) mix(master *server, marker changes.VersionVector) (from []coord.Identity) {
	base := master.model
	if err := w.admission(master).Check(base); err != nil {
		w.say("no diff is usable")
		return nil
	}
	result := changes.ModelVersion{Name: w.fresh(), Epoch: base.Epoch, Mixes: base.Mixes + 1, Changes: base.Changes.Union(marker)}
	for _, s := range w.all() {
		if s.model.Same(base) {
			from, result.Changes = append(from, s.Identity), result.Changes.Union(s.updates)
		}
	}
	for _, s := range w.all() {
		e := Event{Kind: Rejected}
		if slices.Contains(from, s.Identity) {
			s.model, e.Kind = result, Accepted
		}
		w.step(s, e)
	}
	return from
}

func (w *world) commit(s *server, leave bool) error {
	c := Commit{Manifest: w.now, Master: s.Server, Leave: leave, Redundant: w.now.Demands(s.updates)}
	c.From = w.mix(s, changes.VersionVector{w.fresh(): 1})
	c.Result = s.model.Changes
	members, err := c.Members(w.registered())
	if err != nil {
		return err
	}
	next, err := c.Confirmed(members)
	if err == nil {
		w.write(s, next)
		s.registered = !leave
	}
	return err
}

func (w *world) replace(s *server, words []string) error {
	r := Replacement{Epoch: manifest.Epoch{Cause: words[0], Config: s.config}, Before: w.now.Epoch.Number, Disk: s.Disk, Fits: s.fits}
	if words[0] == "load" {
		r.Epoch.Marker = w.fresh()
		for _, name := range words[1:] {
			w.servers[name].staged = r.Epoch.Marker
		}
	}
	next, err := r.Begin(w.now, w.registered())
	if err == nil {
		w.write(s, next)
		w.awaited = w.registered()
		w.confirm(nil)
	}
	return err
}

// confirm reports whether a clear or a load still waits.
func (w *world) confirm(entered manifest.Servers) {
	if len(w.awaited) == 0 {
		return
	}
	var names []string
	w.awaited = Awaited(w.awaited, entered, w.registered())
	for _, s := range w.awaited {
		names = append(names, s.ID)
	}
	if len(names) == 0 {
		w.say("%s answers", w.now.Epoch.Cause)
	} else {
		w.say("%s waits for %s", w.now.Epoch.Cause, strings.Join(names, " "))
	}
}

func (w *world) show() {
	w.say("manifest: epoch %d, floor %s, roster %v", w.now.Epoch.Number, vector(w.now.LowWaterMark), slices.Sorted(maps.Keys(w.now.Roster)))
	for _, s := range w.all() {
		w.say("%s: %s, epoch %d, model %s", s.ID, describe(s.machine.State()), s.model.Epoch, vector(s.model.Changes))
	}
}

func vector(set changes.VersionVector) string {
	var parts []string
	for _, run := range slices.Sorted(maps.Keys(set)) {
		if run < 'a' {
			parts = append(parts, "marker")
		} else {
			parts = append(parts, fmt.Sprintf("%c%d", rune(run), set[run]))
		}
	}
	return fmt.Sprint(parts)
}
