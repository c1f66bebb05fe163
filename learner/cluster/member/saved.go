package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/saverecord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// savedFiles records the files that the method save writes, and stages those of the latest save for the method load.
type savedFiles struct {
	*base
	follower *follower

	recording *wait.Mutex // serializes records, so that the last of concurrent saves wins
}

func (s savedFiles) store() saverecord.Store { return saverecord.Store(s.Member.Store) }

// recordLimit is how long a save waits for the coordination service.
const recordLimit = 3 * time.Second

// Save calls write. If the protocol follows a manifest, it then records the file at the path that write returns.
// number is as in saverecord.Call.
func Save(ctx context.Context, p Protocol, id string, number uint64, write func() (string, error)) (path string, err error) {
	if m, ok := p.(managed); ok {
		return m.save(ctx, id, number, write)
	}
	return write()
}

func (s savedFiles) save(ctx context.Context, id string, number uint64, write func() (string, error)) (string, error) {
	version := s.Replica.Current()
	call := saverecord.Call{
		Server: s.Member.Server().ID, Number: number, Epoch: version.Epoch, Mixes: version.Mixes, Model: version.Name,
		Manifest: s.Member.Cached(), Divided: s.Divided,
	}
	path, err := write()
	if err != nil || call.Manifest.Legacy {
		return path, err
	}

	if err := s.record(context.WithoutCancel(ctx), id, path, call); err != nil {
		s.log.Warn(fmt.Sprintf("the cluster has no record of %s, so load may prefer the files of other servers: %v", path, err))
	}
	return path, nil
}

// record fills in the rest of call, which has written the file at path, and adds it to the record of saves.
func (s savedFiles) record(ctx context.Context, id, path string, call saverecord.Call) error {
	if !s.coordinator.Session().Valid {
		return coord.ErrNoSession
	}
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()
	if err := s.recording.LockContext(ctx); err != nil {
		return err
	}
	defer s.recording.Unlock()

	var err error
	if call.File, err = identifyFile(path); err != nil {
		return err
	}
	if call.Running, err = s.registered(ctx); err != nil {
		return err
	}
	call.Running = slices.DeleteFunc(call.Running, func(x manifest.Server) bool { return !call.Manifest.Has(x.ID) })
	return s.store().Add(ctx, id, call)
}

// staging is a save whose files the servers have staged.
type staging struct {
	plan     saverecord.Plan
	failures map[string]error // of the plan's holders, by their ids
}

func (s staging) files() int { return len(s.plan.Holders) - len(s.failures) }

// check returns an error unless the files that the registered servers have staged make up the whole save.
func (s staging) check(registered manifest.Servers) error {
	return s.plan.Check(func(id string) error {
		if !registered.Has(id) {
			return saverecord.ErrAway
		}
		return s.failures[id]
	})
}

// stageLatest makes the servers stage their files of the latest save with an id. Those without one will get the model
// from the others. The caller has just read the manifest.
func (s savedFiles) stageLatest(ctx context.Context, marker uint64, id string, relayed bool) (staging, error) {
	call, hangUp := s.Dial()
	defer hangUp()
	load, err := s.survey(ctx, call, id, relayed)
	if err != nil {
		return staging{}, err
	}

	staged := staging{plan: load.Plan(), failures: map[string]error{}}
	check := func() error {
		err := staged.plan.Check(func(id string) error { return staged.failures[id] })
		return ownError(err, load, staged)
	}
	if err := check(); err != nil {
		return staging{}, err
	}

	for _, h := range staged.plan.Holders {
		request := stageRequest{Marker: marker, ID: id, File: h.File}
		if h.ID == s.Member.Server().ID {
			err = s.stage(ctx, request, len(load.Holders) == 1)
		} else {
			_, err = call(ctx, h.Identity.Addr(), "stage_saved", encode(request))
		}
		if err == nil {
			continue
		}

		staged.failures[h.ID] = err
		if err := check(); err != nil {
			return staging{}, err
		}
		s.log.Info(fmt.Sprintf("the server %s will get the loaded model from the others: %v", h.Identity.Addr(), err))
	}
	return staged, nil
}

// ownError returns the error that a standalone server would have returned, if the load fails for the same reason. Otherwise it
// returns err, the result of Plan.Check.
func ownError(err error, load saverecord.Load, staged staging) error {
	own := load.Holders[0]
	noFiles := !slices.ContainsFunc(load.Holders, func(h saverecord.Holder) bool { return h.File != saverecord.File{} })
	awaited := errors.Is(err, saverecord.ErrAway) && len(load.Save.Parts) > 0
	switch {
	case err == nil:
		return nil
	case staged.failures[own.ID] != nil:
		return staged.failures[own.ID]
	case noFiles && !awaited:
		return own.Err
	}
	return err
}

// survey reads the record, and asks all registered servers for their files with an id.
func (s savedFiles) survey(ctx context.Context, call Caller, id string, relayed bool) (load saverecord.Load, err error) {
	own := saverecord.Holder{Server: s.Member.Server()}
	own.File, own.Err = s.offer(ctx, id)
	if !relayed && s.hasBrokenFile(id, own) { // the client may have put the broken file there, and must not get another model
		return load, own.Err
	}

	load = saverecord.Load{Holders: []saverecord.Holder{own}, Manifest: s.Member.Cached(), Divided: s.Divided, Relayed: relayed}
	others, err := s.others(ctx)
	if err != nil {
		return load, err
	}
	for _, server := range others {
		h := saverecord.Holder{Server: server}
		h.File, h.Err = askFile(ctx, call, server, id)
		load.Holders = append(load.Holders, h)
	}

	// Read the record last, because a server writes its file before it records it.
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	load.Save, err = s.store().Latest(ctx, id)
	return load, err
}

// hasBrokenFile reports whether this server has a file with an id that it cannot identify.
func (s savedFiles) hasBrokenFile(id string, own saverecord.Holder) bool {
	path, err := s.Find(id)
	return err == nil && own.Err != nil && exists(path)
}

// offer returns this server's file for the save id. If that file is left over from an earlier save, it prefers a file of the
// latest save in the same folder. Promotions leave such files, because the ports of a model alternate.
func (s savedFiles) offer(ctx context.Context, id string) (saverecord.File, error) {
	path, err := s.Find(id)
	if err != nil {
		return saverecord.File{}, err
	}
	own, err := identifyFile(path)
	if err != nil {
		return own, err
	}

	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	latest, _ := s.store().Latest(ctx, id) // the master reads the record, too, and refuses a superseded file
	if !latest.Supersedes(own) {
		return own, nil
	}

	for _, part := range latest.Parts {
		if f, err := identifyFile(beside(path, part.File)); err == nil && f == part.File {
			return f, nil
		}
	}
	return own, nil
}

// beside returns the path that f has in the folder of path.
func beside(path string, f saverecord.File) string {
	return filepath.Join(filepath.Dir(path), filepath.Base(f.Name))
}

func askFile(ctx context.Context, call Caller, server manifest.Server, id string) (f saverecord.File, err error) {
	result, err := call(ctx, server.Identity.Addr(), "find_saved", []byte(id))
	if err == nil {
		err = json.Unmarshal(result, &f)
	}
	return f, err
}

var errStarting = errors.New("it is starting")

// findSaved handles the method find_saved, whose argument is an id. Its result is a saverecord.File as JSON.
func (s savedFiles) findSaved(id []byte, working func()) ([]byte, error) {
	if !s.Life.State().Admits(lifecycle.Control) {
		return nil, errStarting
	}
	working()
	f, err := s.offer(s.Context, string(id))
	return encode(f), err
}

// stageRequest is the argument of the method stage_saved, as JSON.
type stageRequest struct {
	Marker uint64          `json:"marker"`
	ID     string          `json:"id"`
	File   saverecord.File `json:"file"`
}

func encode(v any) []byte {
	text, _ := json.Marshal(v) // it has only plain values
	return text
}

// stageSaved handles the method stage_saved.
func (s savedFiles) stageSaved(argument []byte, working func()) ([]byte, error) {
	var request stageRequest
	if err := json.Unmarshal(argument, &request); err != nil {
		return nil, err
	}
	if !s.Life.State().Admits(lifecycle.Control) {
		return nil, errStarting
	}
	working()
	return nil, s.stage(s.Context, request, false)
}

// stage stages a file of this server, unless another save has replaced it. whole is as in follower.stage.
func (s savedFiles) stage(ctx context.Context, r stageRequest, whole bool) error {
	path, err := s.Find(r.ID)
	if err != nil {
		return err
	}
	if r.File.Name != filepath.Base(path) { // offer has chosen another file in the folder
		path = beside(path, r.File)
	}

	s.log.Info("starting load from " + path)
	file, err := modelfile.ReadSaved(path)
	if err != nil {
		return err
	}
	if now, _ := identifyFile(path); now != r.File {
		return errors.New("its file has changed during the load")
	}
	return s.follower.stage(ctx, r.Marker, file, path, whole)
}
