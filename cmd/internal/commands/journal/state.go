package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// state is a state directory at one moment.
type state struct {
	dir         string
	journal     *journal.View
	checkpoints []checkpoint.Info // the oldest first; there is at least one
	damaged     []error           // the errors of the checkpoints that cannot be read
	service     *service.Service
}

// open opens a state directory. The journal must be closed.
func open(dir string) (*state, error) {
	// The server deletes checkpoints before the records after them, so the journal is opened first.
	view, err := journal.Look(dir)
	if err != nil {
		return nil, err
	}
	s := &state{dir: dir, journal: view}
	if err = s.findCheckpoints(); err != nil {
		view.Close()
		if errors.Is(err, errReplaced) {
			return open(dir)
		}
		return nil, err
	}
	return s, nil
}

var errReplaced = errors.New("the server has replaced all checkpoints meanwhile")

func (s *state) findCheckpoints() error {
	numbers, err := checkpoint.List(s.dir)
	if err != nil {
		return err
	}
	slices.Sort(numbers)
	for _, next := range numbers {
		c, err := checkpoint.Describe(s.dir, next)
		switch {
		case err == nil:
			s.checkpoints = append(s.checkpoints, c)
		case !errors.Is(err, fs.ErrNotExist): // the server may have deleted it
			s.damaged = append(s.damaged, err)
		}
	}
	if len(s.checkpoints) == 0 {
		if now, _ := checkpoint.List(s.dir); len(now) > 0 && !slices.Contains(numbers, slices.Max(now)) {
			return errReplaced
		}
		return errors.Join(append(s.damaged, fmt.Errorf("%s has no checkpoint that can be read, so it is not the state directory of a server", s.dir))...)
	}
	typ := s.last().Type
	var ok bool
	if s.service, ok = service.Lookup(typ); !ok {
		return fmt.Errorf("%s belongs to a server of the unknown type %q", s.dir, typ)
	}
	return nil
}

func (s *state) last() *checkpoint.Info { return &s.checkpoints[len(s.checkpoints)-1] }

type record struct {
	number  uint64
	time    time.Time
	content []byte
	engine.Change
}

// load is the method of a synthetic record for a loaded model. A load is not in the journal, but leaves a gap in
// the numbers before a checkpoint. A disk error leaves such a gap, too.
const load = "load"

// errDone ends reading early. It is no failure.
var errDone = errors.New("done")

// read calls do for each record, starting at the number from, until do returns an error.
func (s *state) read(from uint64, do func(*record) error) (journal.End, error) {
	for {
		end, err := s.journal.Read(from, func(number uint64, content []byte, _ journal.Progress) error {
			c, err := durable.ReadRecord(content)
			if err != nil {
				return fmt.Errorf("read record %d: %w", number, err)
			}
			return do(&record{number, time.Unix(0, c.Time), content, c})
		})
		if errors.Is(err, errDone) {
			return end, nil
		}
		var damaged *journal.DamagedError
		if !errors.As(err, &damaged) {
			return end, err
		}
		from = end.Next + 1
		i := slices.IndexFunc(s.checkpoints, func(c checkpoint.Info) bool { return c.Next == from })
		if damaged.Offset > 0 || i < 0 {
			return end, &damage{damaged, s.after(end.Next)}
		}
		loaded := &record{number: end.Next, time: written(&s.checkpoints[i]), Change: engine.Change{Method: load}}
		if err := do(loaded); err != nil {
			if errors.Is(err, errDone) {
				err = nil
			}
			return end, err
		}
	}
}

// readAll is like read for all records that can be read. Where some are damaged, it continues
// with the next checkpoint.
func (s *state) readAll(do func(*record) error) (journal.End, error) {
	var all []error
	for from := s.checkpoints[0].Next; ; {
		end, err := s.read(from, do)
		if err != nil {
			all = append(all, err)
		}
		later := s.after(end.Next)
		if damaged := (*damage)(nil); later == 0 || !errors.As(err, &damaged) {
			return end, errors.Join(all...)
		}
		from = later
	}
}

// after returns the number of the next checkpoint after a record, or 0 if there is none.
func (s *state) after(number uint64) uint64 {
	for _, c := range s.checkpoints {
		if c.Next > number {
			return c.Next
		}
	}
	return 0
}

// damage is the error for damage in the journal.
type damage struct {
	*journal.DamagedError
	later uint64 // the next checkpoint, which does not need the damaged records, or 0
}

func (d *damage) Error() string {
	text := fmt.Sprintf("the journal is damaged at byte %d of %s, where record %d should begin: %s. ", d.Offset, d.Path, d.Number, d.Reason)
	if d.later > 0 {
		return text + fmt.Sprintf("A server needs this record only if checkpoint %d cannot be loaded", d.later)
	}
	return text + fmt.Sprintf("To copy everything before it, for a server to start with, use --until %d --output NEWDIR", d.Number)
}
