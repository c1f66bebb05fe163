package ensemble

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// A slot whose data is lost or damaged, or whose disk is full, heals by itself.
func TestHealing(t *testing.T) {
	need.System(t)
	if need.Thorough() {
		heal(t, damages)
	} else {
		heal(t, damages[:1])
	}
}

func BenchmarkGoalHealing(b *testing.B) { heal(b, damages) }

func heal(t testing.TB, damages []damage) {
	onSite(t, 3, func(x *site) {
		x.scenario("deleted", func(t testing.TB) { x.deleted(t, x.Machines[1]) })
		x.scenario("full disk", func(t testing.TB) { x.fullDisk(t, x.Machines[2]) })
		for i, d := range damages {
			x.scenario("damaged "+d.name, func(t testing.TB) { x.damaged(t, x.Machines[i%2], d) })
		}
	})
}

// deleted deletes a slot's folder before the machine is killed.
func (x *site) deleted(t testing.TB, m *harness.Machine) {
	// Standbys may write to it at the same time.
	poll.Until(t, "the folder is deleted", func() bool { return os.RemoveAll(m.Folder()) == nil })
	x.crash(t, m)
	x.restart(t, m)
}

// fullDisk moves a slot to a small disk and fills that while the slot is in
// use, and again before the machine starts.
func (x *site) fullDisk(t testing.TB, m *harness.Machine) {
	x.crash(t, m)
	disk := filepath.Dir(m.Folder())
	if err := os.RemoveAll(disk); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(disk, 0o700); err != nil {
		t.Fatal(err)
	}
	disktest.MountSmall(x.t, disk, 96)
	x.restart(t, m)
	ballast := filepath.Join(disk, "ballast")
	for _, running := range []bool{true, false} {
		before := strings.Count(m.Logs(), "the disk is full")
		if running {
			fill(t, ballast) // the next write to the ensemble fails
		} else {
			x.crash(t, m)
			fill(t, ballast)
			x.boot(m)
		}
		poll.Until(t, "the log has the cause", func() bool { return strings.Count(m.Logs(), "the disk is full") > before })
		began := time.Now()
		if err := os.Remove(ballast); err != nil {
			t.Fatal(err)
		}
		x.vote(t, began, x.Machines...)
		if !running {
			x.back(t, m)
		}
		x.verify(t)
	}
}

// fill writes a file until its disk is full.
func fill(t testing.TB, path string) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = f.Write(make([]byte, 64<<10))
	}
	if closed := f.Close(); !strings.Contains(err.Error(), "no space left") || closed != nil {
		t.Fatal(err, closed)
	}
}

// damage damages a file of a stopped member. used is the length of the written
// part of the file.
type damage struct {
	name    string
	pattern string // of the file, in the slot's folder
	inflict func(f *os.File, used int64) error
}

// overwrite writes over a part of a file.
func overwrite(f *os.File, from, to int64) error {
	_, err := f.WriteAt(bytes.Repeat([]byte("damaged "), int(to-from)/8+1), from)
	return err
}

var damages = func() (all []damage) {
	for _, file := range []struct{ name, pattern string }{
		{"database", "etcd/member/snap/db"},
		{"log", "etcd/member/wal/*.wal"},
	} {
		all = append(all,
			damage{"start of the " + file.name, file.pattern, func(f *os.File, _ int64) error { return overwrite(f, 0, 8<<10) }},
			damage{"middle of the " + file.name, file.pattern, func(f *os.File, used int64) error { return overwrite(f, used/4, 3*used/4) }},
			damage{"end of the " + file.name, file.pattern, func(f *os.File, used int64) error { return f.Truncate(used / 2) }},
		)
	}
	return all
}()

// damaged damages a slot's file while its machine is down.
func (x *site) damaged(t testing.TB, m *harness.Machine, d damage) {
	x.crash(t, m)
	files, err := filepath.Glob(filepath.Join(m.Folder(), d.pattern))
	if err != nil || len(files) == 0 {
		t.Fatal("no file of this kind; ", err)
	}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		f, err := os.OpenFile(file, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		err = d.inflict(f, int64(len(bytes.TrimRight(content, "\x00"))))
		if closed := f.Close(); err != nil || closed != nil {
			t.Fatal(err, closed)
		}
	}
	before := strings.Count(m.Logs(), "the coordination data is damaged")
	x.restart(t, m)
	if n := strings.Count(m.Logs(), "the coordination data is damaged") - before; n != 1 {
		t.Errorf("the log has %d times that the data is damaged", n)
	}
}
