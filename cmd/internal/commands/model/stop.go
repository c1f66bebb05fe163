package model

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/diagnosis"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/backup"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// This file ends a trial.

// stopTrial deletes the challenger. If that has answered clients and no version has it, a file keeps it.
func (r *run) stopTrial() error {
	name := r.args[0]
	m, err := r.find(name + activity.ChallengerSuffix)
	if err != nil {
		return err
	}

	hasServed := m.Trial.Answered && !m.Trial.Empty
	if hasServed && !r.hasVersion(name, m.Trial.Version) {
		if err := r.keepOnlyCopy(m.Type, name); err != nil {
			return err
		}
	}

	if err := r.handOver(m); err != nil {
		return err
	}
	return r.deleteModel(m)
}

// keepOnlyCopy writes the challenger of a name to a file before it is deleted. If that fails, only a user on a terminal can
// prevent the deletion: a script must be able to end a trial whose challenger is broken.
func (r *run) keepOnlyCopy(typ, name string) error {
	loss := fmt.Sprintf("the challenger has answered for %s, and no version has it", name)
	if err := r.confirmOnTerminal(loss, "Write it to a file, and delete it?"); err != nil {
		return err
	}

	// A scheduled job often cannot write to its working directory.
	var failed error
	for _, dir := range []string{".", os.TempDir()} {
		path, err := r.exportChallenger(typ, name, dir)
		if err == nil {
			r.printf("The earlier model of %s is kept in %s\n", name, path)
			return nil
		}
		failed = err
	}

	if r.ctx.Err() != nil {
		return r.ctx.Err()
	}
	return r.confirmOnTerminal("it cannot be written to a file: "+failed.Error(), "Delete it all the same?")
}

// exportChallenger writes the challenger of a name to a new file in a directory, and returns its absolute path.
func (r *run) exportChallenger(typ, name, dir string) (path string, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	f, err := os.CreateTemp(dir, name+"-"+time.Now().Format(time.DateOnly)+"-*.jubatus")
	if err != nil {
		return "", err
	}
	f.Close()

	challenger := backup.Cluster{Type: typ, Name: name + activity.ChallengerSuffix}
	err = r.withServers(func(s *backup.Servers) error { return s.Export(r.ctx, challenger, f.Name(), io.Discard) })
	if err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// hasVersion reports whether the model with a name has a version. Release 1.4.0 has recorded the number 0, and then any
// from before a promotion counts.
func (r *run) hasVersion(name string, number uint64) bool {
	found, _ := r.agents().Find(r.ctx, name) // a version that cannot be reached does not count
	return slices.ContainsFunc(found.Entries(), func(e versions.Entry) bool { return e.Number == number || number == 0 && e.Cause == versions.Promote })
}

// handOverLimit is how long a server may take to hand over its predictions.
const handOverLimit = 10 * time.Minute

// handOver moves the predictions that a challenger has made as the current model, and that still wait for labels, to the
// present one. If that fails, they are lost, unless a user on a terminal declines.
func (r *run) handOver(challenger recorded) error {
	if !hasMethod(challenger.Type, "predict") {
		return nil
	}
	all, err := diagnosis.Observe(r.ctx, r.c, r.network, challenger.cluster)
	for _, o := range all {
		if o.Model.ID != challenger.ID {
			continue
		}
		if state := o.State(); state != diagnosis.Ready {
			err = errors.New(state)
			break
		}
		if len(o.Withdrawn()) > 0 { // their predictions cannot be moved
			err = errors.New(o.Causes())
		}
		for _, server := range o.Active() {
			c := r.network.Client(server.Addr(), handOverLimit)
			_, failed := c.CallArgs(r.ctx, wire.MethodHandOver, challenger.cluster, wanted.Rival(challenger.cluster))
			c.Close()
			err = errors.Join(err, failed)
		}
	}
	if err == nil || r.ctx.Err() != nil || !challenger.Trial.Answered {
		return r.ctx.Err()
	}
	loss := "predictions from before the promotion may still wait for labels, and cannot move to the current model: " + err.Error()
	return r.confirmOnTerminal(loss, "Give them up?")
}
