package coord

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// eraShift is the position of the era in an id.
	eraShift = 32
	// maxFloor is the largest floor that IDs.Next heeds. No generator gets that far, and ids above it would soon overflow.
	maxFloor = 1 << 62
)

// IDs issues a server's ids, which stay unique in the cluster even if its generator is deleted, or restored from a backup.
//
// An id is the generator's number plus 2³² for each era. The first era is 0. A server begins the next one when the
// generator may have gone back. The era is stored at IDEraPath, and all servers remember it, so that they can store it again.
// The methods may be called concurrently.
type IDs struct {
	c         Coordinator
	typ, name string
	wary      bool
	stop      func()

	mu    sync.Mutex
	known idState
}

// idState is what a server knows about the generator.
type idState struct {
	read    bool   // Whether the era has been read.
	session string // The session in which it was last read.
	era     uint64
	number  uint64 // The highest number that the generator has returned in this era.
}

// FollowIDs returns the id source of a cluster. If wary is set, every new session begins an era, which is needed for
// services whose data can be restored without advancing the generators. The caller must close the result.
func FollowIDs(c Coordinator, typ, name string, wary bool) *IDs {
	g := &IDs{c: c, typ: typ, name: name, wary: wary}
	g.stop = wait.Go(context.Background(), g.follow)
	return g
}

// Close stops watching the era.
func (g *IDs) Close() { g.stop() }

// Next returns an id that is at least floor. floor must exceed all ids that the caller already has.
func (g *IDs) Next(ctx context.Context, floor uint64) (uint64, error) {
	for {
		// Read the state first, so that a number issued before the generator was lost is never paired with a later era.
		before := g.state()
		era := before.era
		if g.current(before) {
			number, err := NextID(ctx, g.c, g.typ, g.name)
			if errors.Is(err, ErrNoNode) {
				err = g.replaceGenerator(ctx, era+1)
			}
			if err != nil {
				return 0, err
			}

			era = before.eraFor(number, floor)
			if era == before.era && g.current(before) {
				g.issued(era, number)
				return era<<eraShift + number, nil
			}
		}
		if err := g.advance(ctx, era); err != nil {
			return 0, fmt.Errorf("Failed to create id: %w", err)
		}
	}
}

// eraFor returns the era in which a server must continue after the generator has returned a number, which is 0 if it was
// missing. That is a later era if the generator has gone back.
func (s idState) eraFor(number, floor uint64) uint64 {
	id := s.era<<eraShift + number
	switch {
	case id < floor && floor <= maxFloor:
		return s.era + floor>>eraShift - id>>eraShift + 1
	case number <= s.number:
		return s.era + 1
	}
	return s.era
}

// current reports whether a state may be used without reading the era again.
func (g *IDs) current(s idState) bool { return s.read && (!g.wary || s.session == g.c.Session().ID) }

// replaceGenerator creates a generator that is missing, after it has begun an era for its numbers.
func (g *IDs) replaceGenerator(ctx context.Context, era uint64) error {
	if err := g.advance(ctx, era); err != nil {
		return fmt.Errorf("Failed to create id: %w", err)
	}
	return CreateIDGenerator(ctx, g.c, g.typ, g.name)
}

func (g *IDs) state() idState {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.known
}

// issued records a number of the generator.
func (g *IDs) issued(era, number uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if era == g.known.era {
		g.known.number = max(g.known.number, number)
	}
}

// follow keeps the server's era and the stored one equal until ctx ends.
func (g *IDs) follow(ctx context.Context) {
	wait.Each(ctx, g.c.Watch(ctx, IDEraPath(g.typ, g.name)), func() {
		for g.advance(ctx, 0) != nil && wait.Sleep(ctx, retryPause) {
		}
	})
}

// advance makes both the server's era and the stored one at least era.
func (g *IDs) advance(ctx context.Context, era uint64) error {
	// This call waits while the service is unavailable, so the session is read after it.
	path := IDEraPath(g.typ, g.name)
	_, err := g.c.Get(ctx, path)
	if err != nil && !errors.Is(err, ErrNoNode) {
		return err
	}
	before, session := g.state(), g.c.Session().ID
	if g.wary && session == "" {
		return ErrNoSession
	}

	era = max(era, before.era)
	if g.wary && before.read && before.session != session {
		era = max(era, before.era+1)
	}
	if era, err = raiseEra(ctx, g.c, path, era); err != nil {
		return err
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.known.read, g.known.session = true, session
	if era > g.known.era {
		g.known.era, g.known.number = era, 0
	}
	return nil
}

// raiseEra stores an era unless the node has that or a later one, and returns the result. A missing or damaged node has era 0.
func raiseEra(ctx context.Context, c Coordinator, path string, era uint64) (uint64, error) {
	text := []byte(strconv.FormatUint(era, 10))
	for {
		node, err := c.Get(ctx, path)
		missing := errors.Is(err, ErrNoNode)
		if err != nil && !missing {
			return 0, err
		}
		stored, damage := strconv.ParseUint(string(node.Data), 10, 63-eraShift)
		if damage != nil {
			stored = 0
		}
		if stored >= era {
			return stored, nil
		}

		if !missing {
			_, err = c.Replace(ctx, path, text, node.Version)
		} else if err = CreateDirs(ctx, c, ancestorDirsFromRoot(path)...); err == nil {
			_, err = c.Create(ctx, path, text, Persistent)
		}
		overtaken := errors.Is(err, ErrExists) || errors.Is(err, ErrChanged) || errors.Is(err, ErrUncertain)
		if !overtaken {
			return era, err
		}
	}
}
