package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/shell"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/durable"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
)

// attempts is how often a copy is tried if its files vanish. The count restarts whenever there is a newer checkpoint.
const attempts = 3

// copyState writes everything before a point to a new state directory, or the model that results from it to a
// model file. If resume is not zero, the records from resume on are included as well.
func copyState(ctx context.Context, out, warnings io.Writer, dir, to string, until, resume point) error {
	for i, latest := 1, uint64(0); ; i++ {
		s, err := open(dir)
		if err == nil {
			if s.last().Next > latest {
				i, latest = 1, s.last().Next
			}
			err = s.copy(ctx, out, warnings, to, until, resume)
			s.journal.Close()
		}
		// The server may have written new checkpoints and deleted the one to copy.
		if i == attempts || !errors.Is(err, fs.ErrNotExist) || ctx.Err() != nil {
			return err
		}
	}
}

// copy is copyState for an open state directory.
func (s *state) copy(ctx context.Context, out, warnings io.Writer, to string, until, resume point) error {
	to, err := filepath.Abs(to)
	if err != nil {
		return err
	}
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("%s exists already", to)
	}
	// The directory gets its name when it is complete.
	temporary, err := os.MkdirTemp(filepath.Dir(to), "."+filepath.Base(to)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temporary) //nolint:errcheck // what remains there is of no use
	model := filepath.Ext(to) == extension
	if o, err := durable.ReadOrigin(s.dir, s.last().Next); err == nil && o.Cluster != "" && !model {
		return fmt.Errorf("%s belongs to a server of the cluster %q, whose other servers would replace the copy's model by theirs: write a model file (--output NAME%s), and load it",
			s.dir, o.Cluster, extension)
	}
	dir, result, err := s.copyTo(temporary, model, until, resume)
	if err != nil {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if model {
		if err := saveModel(ctx, warnings, dir, to); err != nil {
			return err
		}
		_, err = fmt.Fprintf(out, "%s has the model with %s\n", to, result)
		return err
	}
	if err := files.Give(dir, s.dir, filepath.Dir(to)); err != nil {
		return err
	}
	if err := errors.Join(os.Rename(dir, to), files.SyncDir(filepath.Dir(to))); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%s has %s. To continue from there, start the server with --state %s\n", to, result, shell.Quote(to))
	return err
}

// copyTo writes a state directory in a temporary one, and describes its content. It begins with
// the oldest checkpoint from which that is possible, or the newest if only the model is needed.
func (s *state) copyTo(temporary string, model bool, until, resume point) (dir, result string, err error) {
	n := 0
	for n < len(s.checkpoints) && until.after(&s.checkpoints[n]) {
		n++
	}
	if n == 0 {
		first := s.checkpoints[0]
		return "", "", fmt.Errorf("%s does not go back that far: the earliest point is record %d, at %s", s.dir, first.Next, written(&first).Format(timeFormat))
	}
	for i := range n {
		if model {
			i = n - 1 - i
		}
		dir = filepath.Join(temporary, strconv.Itoa(i))
		if err := os.Mkdir(dir, 0o700); err != nil {
			return "", "", err
		}
		result, failed := s.copyFrom(s.checkpoints[i:n], dir, until, resume)
		if failed == nil {
			return dir, result, nil
		}
		if err == nil || err.Error() != failed.Error() {
			err = errors.Join(err, failed)
		}
	}
	return "", "", err
}

// copyFrom copies checkpoints and the records since the first of them, and describes the
// result. It leaves out later checkpoints that are damaged.
func (s *state) copyFrom(checkpoints []checkpoint.Info, to string, until, resume point) (result string, err error) {
	size := s.journal.Size
	for _, c := range checkpoints {
		size += c.Size
	}
	if err := saves.CheckSpace(to, size); err != nil { // leaves space for the running server, too
		return "", err
	}
	var copied []uint64
	for i, c := range checkpoints {
		err := checkpoint.Copy(s.dir, c.Next, to)
		if err == nil {
			copied = append(copied, c.Next)
		} else if i == 0 {
			return "", err
		}
	}
	l, err := journal.Open(to, copied[0], journal.Process)
	if err != nil {
		return "", err
	}
	if err := l.Err(); err != nil { // the disk is full
		return "", errors.Join(err, l.Close())
	}
	var stopped, omitted uint64 // the first record that was left out, and how many were
	resumed := false
	end, err := s.read(copied[0], func(r *record) error {
		if stopped == 0 && until.reached(r) {
			stopped = r.number
		}
		if stopped > 0 && !resumed {
			if resume.zero() {
				return errDone
			}
			if resumed = resume.reached(r); !resumed {
				omitted++
				return nil
			}
		}
		if r.Method == load {
			if stopped > 0 || !slices.Contains(copied, r.number+1) {
				return fmt.Errorf("another model was loaded at record %d: what was learned after that cannot be combined with what was learned before", r.number)
			}
			return l.Skip()
		}
		l.Append(r.content)
		return l.Commit()
	})
	if damaged, ok := errors.AsType[*damage](err); ok && resume.zero() && until.number > 0 && until.number <= damaged.Number {
		err, stopped = nil, until.number // only later records are damaged
	}
	if err = errors.Join(err, l.Close()); err != nil {
		return "", err
	}
	switch {
	case stopped == 0 && until.number > end.Next:
		return "", fmt.Errorf("there is no record %d: the next one will be %d", until.number, end.Next)
	case stopped == 0:
		return fmt.Sprintf("everything before record %d, which is all", end.Next), nil
	case resume.zero():
		return fmt.Sprintf("everything before record %d", stopped), nil
	case omitted == 1:
		return fmt.Sprintf("everything except record %d", stopped), nil
	default:
		return fmt.Sprintf("everything except records %d to %d", stopped, stopped+omitted-1), nil
	}
}
