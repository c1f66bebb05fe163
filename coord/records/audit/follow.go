package audit

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/rpc/access"
)

const (
	// maxCopied is how many event IDs a Follower remembers. It exceeds maxEvents, because a restore brings older events back.
	maxCopied = 4 * maxEvents
	// retryPause is the time between two attempts to copy events.
	retryPause = 10 * time.Second
)

// Follower copies a cluster's events to an audit file. After a crash, it may repeat an event, but skips none.
type Follower struct {
	File  *access.Audit
	State string // the path of a file with the IDs of the copied events
	Log   *slog.Logger

	copied []string // the IDs of the copied events, oldest first
}

// Run copies events until ctx is done.
func (f *Follower) Run(ctx context.Context, c coord.Coordinator) {
	state, err := os.ReadFile(f.State)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Log.Warn("the audit file may get some commands twice", "error", err)
	}
	f.copied = strings.Fields(string(state))

	changes := c.Watch(ctx, eventsPath)
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-changes:
		case <-retry:
		}

		if err := f.copyNew(ctx, c); err != nil && ctx.Err() == nil {
			f.Log.Warn("cannot copy the cluster's commands to the audit file yet", "error", err)
			retry = time.After(retryPause)
		}
	}
}

// Enable makes commands record their events from now on.
func Enable(ctx context.Context, c coord.Coordinator) error {
	if enabled, err := Enabled(ctx, c); enabled || err != nil {
		return err
	}
	return coord.CreateDirs(ctx, c, coord.Root, eventsPath)
}

func (f *Follower) copyNew(ctx context.Context, c coord.Coordinator) error {
	if err := Enable(ctx, c); err != nil { // a restore can have removed the list
		return err
	}
	isCopied := func(id string) bool { return slices.Contains(f.copied, id) }
	entries, err := c.List(ctx, eventsPath, isCopied)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		if isCopied(entry.Name) {
			continue
		}

		var e access.Event
		if err := json.Unmarshal(entry.Data, &e); err != nil {
			e = access.Event{Time: time.Now().UTC(), ID: entry.Name, Error: "the event is damaged: " + err.Error()}
		}
		if err := f.File.Append(e); err != nil {
			return err
		}
		f.copied = append(f.copied, entry.Name)
	}
	return f.saveState()
}

func (f *Follower) saveState() error {
	f.copied = f.copied[max(0, len(f.copied)-maxCopied):]
	if err := files.MkdirAll(filepath.Dir(f.State)); err != nil {
		return err
	}
	return files.Replace(f.State, []byte(strings.Join(f.copied, "\n")))
}
