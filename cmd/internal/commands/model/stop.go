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

// retirement rescues what only a challenger has, before the challenger is deleted.
type retirement struct {
	*run
	challenger recorded
}

// stopTrial deletes the challenger. If it has served clients and is not kept as a version, it is first written to a file.
func (r *run) stopTrial() error {
	m, err := r.find(r.args[0] + activity.ChallengerSuffix)
	if err != nil {
		return err
	}

	retiring := retirement{r, m}
	hasServed := m.Trial.Answered && !m.Trial.Empty
	if hasServed && !retiring.hasVersion() {
		if err := retiring.keepOnlyCopy(); err != nil {
			return err
		}
	}

	if err := retiring.handOver(); err != nil {
		return err
	}
	return r.deleteModel(m)
}

// keepOnlyCopy writes the challenger to a file before it is deleted. If that fails, only a user on a terminal can
// prevent the deletion: a script must be able to end a trial whose challenger is broken.
func (r retirement) keepOnlyCopy() error {
	name := r.args[0]
	loss := fmt.Sprintf("the challenger has answered for %s, and no version has it", name)
	if err := r.confirmOnTerminal(loss, "Write it to a file, and delete it?"); err != nil {
		return err
	}

	// A scheduled job often cannot write to its working directory.
	var failed error
	for _, dir := range []string{".", os.TempDir()} {
		path, err := r.exportChallenger(dir)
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

// exportChallenger writes the challenger to a new file in dir, and returns the file's absolute path.
func (r retirement) exportChallenger(dir string) (path string, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	f, err := os.CreateTemp(dir, r.args[0]+"-"+time.Now().Format(time.DateOnly)+"-*.jubatus")
	if err != nil {
		return "", err
	}
	f.Close()

	challenger := backup.Cluster{Type: r.challenger.Type, Name: r.challenger.name}
	err = r.withServers(func(s *backup.Servers) error { return s.Export(r.ctx, challenger, f.Name(), io.Discard) })
	if err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), nil
}

// hasVersion reports whether the version that was kept of the challenger before the promotion still exists. If the
// record lacks its number, any version that was kept before a promotion counts.
func (r retirement) hasVersion() bool {
	number := r.challenger.Trial.Version
	found, _ := r.agents().Find(r.ctx, r.args[0]) // a version that cannot be reached does not count
	return slices.ContainsFunc(found.Entries(), func(e versions.Entry) bool { return e.Number == number || number == 0 && e.Cause == versions.Promote })
}

// handOverLimit is how long a server may take to hand over its predictions.
const handOverLimit = 10 * time.Minute

// handOver moves the predictions that a challenger has made as the current model, and that still wait for labels, to the
// present one. If that fails, they are lost, unless a user on a terminal declines.
func (r retirement) handOver() error {
	if !hasMethod(r.challenger.Type, "predict") {
		return nil
	}
	all, err := diagnosis.Observe(r.ctx, r.c, r.network, r.challenger.cluster)
	for _, o := range all {
		if o.Model.ID != r.challenger.ID {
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
			_, failed := c.CallArgs(r.ctx, wire.MethodHandOver, r.challenger.cluster, wanted.Rival(r.challenger.cluster))
			c.Close()
			err = errors.Join(err, failed)
		}
	}
	if err == nil || r.ctx.Err() != nil || !r.challenger.Trial.Answered {
		return r.ctx.Err()
	}
	loss := "predictions from before the promotion may still wait for labels, and cannot move to the current model: " + err.Error()
	return r.confirmOnTerminal(loss, "Give them up?")
}
