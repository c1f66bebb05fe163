// Package audit carries the records of commands to the audit files of a cluster's machines.
//
// Most commands change a cluster by writing to its coordination service, so no server sees who has run them. A command
// therefore appends an event to a list in that service, and each agent with an audit file copies the list to it.
package audit

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/rpc/access"
)

const (
	// eventsPath has a node for each event, named by its ID. The first agent with an audit file creates it.
	eventsPath = coord.Root + "/audit"
	// maxEvents is how many events are kept for agents that are offline.
	maxEvents = 1000
	// idLayout is the layout of the time with which an ID begins.
	idLayout = "20060102T150405.000000-"
)

// Stamp returns e with the current time and a new ID. IDs sort by time.
func Stamp(e access.Event) access.Event {
	e.Time = time.Now().UTC()
	e.ID = e.Time.Format(idLayout) + rand.Text()[:8]
	return e
}

// Enabled reports whether any agent of the cluster has had an audit file.
func Enabled(ctx context.Context, c coord.Coordinator) (bool, error) {
	_, err := c.Get(ctx, eventsPath)
	if errors.Is(err, coord.ErrNoNode) {
		return false, nil
	}
	return err == nil, err
}

// Append adds a stamped event to the cluster's event list, unless it is already there. It drops old events to make room.
func Append(ctx context.Context, c coord.Coordinator, e access.Event) error {
	text, err := json.Marshal(e.Printable())
	if err != nil {
		return err
	}
	if err := coord.CreateDirs(ctx, c, coord.Root, eventsPath); err != nil {
		return err
	}

	// Make room before adding: if the sender's clock is slow, the new event could be the oldest and be dropped at once.
	ids, err := c.Children(ctx, eventsPath)
	if err != nil {
		return err
	}
	for len(ids) >= maxEvents {
		i := nextDropped(ids, time.Now())
		if err := c.Delete(ctx, eventsPath+"/"+ids[i]); err != nil {
			return err
		}
		ids = slices.Delete(ids, i, i+1)
	}

	_, err = c.Create(ctx, eventsPath+"/"+e.ID, text, coord.Persistent)
	if errors.Is(err, coord.ErrExists) {
		return nil
	}
	return err
}

// nextDropped returns the index in the sorted ids of the event to drop next, normally the oldest. Events dated in the future
// never become the oldest, so they are dropped first once they fill half of the list.
func nextDropped(ids []string, now time.Time) int {
	firstFuture, _ := slices.BinarySearch(ids, now.Add(clock.Tolerance).UTC().Format(idLayout))
	if firstFuture < len(ids)/2 {
		return firstFuture
	}
	return 0
}
