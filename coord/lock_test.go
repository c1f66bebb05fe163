package coord_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// TestLockOrder: which nodes of others exclude a writer and a reader.
func TestLockOrder(t *testing.T) {
	tests := []struct {
		name   string
		others []string
		write  bool
		read   bool
	}{
		{"no others", nil, true, true},
		{"a reader before", []string{"rlock_0000000000"}, false, true},
		{"a writer before", []string{"wlock_0000000000"}, false, false},
		{"both before", []string{"rlock_0000000000", "wlock_0000000000"}, false, false},
		{"other nodes", []string{"0000000000", "lock", "xlock_0000000000"}, true, true},
	}
	for _, test := range tests {
		_, c := cluster(t)
		dir := coord.MasterLockPath("classifier", "c")
		if err := coord.CreateDirs(t.Context(), c, dir); err != nil {
			t.Fatal(err)
		}
		// Use up the first numbers, so that others can be before.
		for range 3 {
			path, err := c.Create(t.Context(), dir+"/used_", nil, coord.Sequential)
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Delete(t.Context(), path); err != nil {
				t.Fatal(err)
			}
		}
		for _, name := range test.others {
			if _, err := c.Create(t.Context(), dir+"/"+name, nil, coord.Ephemeral); err != nil {
				t.Fatal(err)
			}
		}
		lock := coord.NewLock(c, dir)
		for _, attempt := range []struct {
			kind string
			try  func(context.Context) (bool, error)
			want bool
		}{{"writing", lock.TryLock, test.write}, {"reading", lock.TryRLock, test.read}} {
			got, err := attempt.try(t.Context())
			if err != nil || got != attempt.want || lock.Held() != attempt.want {
				t.Errorf("%s with %s: %v, %v, held %v; want %v", attempt.kind, test.name, got, err, lock.Held(), attempt.want)
			}
			if err := lock.Unlock(t.Context()); err != nil {
				t.Fatal(err)
			}
			if names, _ := c.Children(t.Context(), dir); len(names) != len(test.others) {
				t.Errorf("%s with %s left %q", attempt.kind, test.name, names)
			}
		}
	}
}

// lossy is a coordinator whose answers are lost while it is broken. Calls are
// carried out all the same if done is set.
type lossy struct {
	coord.Coordinator
	broken, done bool
}

var errLost = errors.New("the answer was lost")

func (l *lossy) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if l.broken && !l.done {
		return "", errLost
	}
	made, err := l.Coordinator.Create(ctx, path, data, kind)
	if l.broken {
		return "", errLost
	}
	return made, err
}

func (l *lossy) Delete(ctx context.Context, path string) error {
	if l.broken && !l.done {
		return errLost
	}
	err := l.Coordinator.Delete(ctx, path)
	if l.broken {
		return errLost
	}
	return err
}

// TestLockAfterLostAnswers: an attempt or an unlocking whose answer is lost does
// not leave a node that excludes others.
func TestLockAfterLostAnswers(t *testing.T) {
	for _, done := range []bool{false, true} {
		f, other := cluster(t)
		dir := coord.ConfigLockPath("classifier", "c")
		c := &lossy{Coordinator: open(t, f), done: done}
		mine, theirs := coord.NewLock(c, dir), coord.NewLock(other, dir)

		c.broken = true
		if ok, err := mine.TryLock(t.Context()); ok || !errors.Is(err, errLost) || mine.Held() {
			t.Errorf("done %v: locked %v, %v", done, ok, err)
		}
		c.broken = false
		if ok, err := mine.TryLock(t.Context()); !ok || err != nil {
			t.Errorf("done %v: the next attempt: %v, %v", done, ok, err)
		}
		c.broken = true
		if err := mine.Unlock(t.Context()); !errors.Is(err, errLost) || mine.Held() {
			t.Errorf("done %v: unlocking: %v, held %v", done, err, mine.Held())
		}
		c.broken = false
		if ok, err := mine.TryRLock(t.Context()); !ok || err != nil {
			t.Errorf("done %v: locking again: %v, %v", done, ok, err)
		}
		if err := mine.Unlock(t.Context()); err != nil {
			t.Error(err)
		}
		if ok, err := theirs.TryLock(t.Context()); !ok || err != nil {
			t.Errorf("done %v: another client: %v, %v", done, ok, err)
		}
	}
}

// TestLockClean: Clean deletes a node that could not be deleted when its owner
// stopped waiting.
func TestLockClean(t *testing.T) {
	f, other := cluster(t)
	dir := coord.ConfigLockPath("classifier", "c")
	if ok, err := coord.NewLock(other, dir).TryLock(t.Context()); !ok || err != nil {
		t.Fatal(ok, err)
	}
	c := &lossy{Coordinator: open(t, f)}
	lock := coord.NewLock(c, dir)
	ctx, cancel := context.WithCancel(t.Context())
	lock.Waiting = func() {
		c.broken = true
		cancel()
	}
	if ok, err := lock.Lock(ctx, coord.NoLimit); ok || !errors.Is(err, context.Canceled) {
		t.Errorf("locked %v, %v", ok, err)
	}
	for _, left := range []int{2, 1, 1} {
		if names, err := other.Children(t.Context(), dir); len(names) != left || err != nil {
			t.Errorf("nodes of the lock: %q, %v; want %d", names, err, left)
		}
		c.broken = false
		if err := lock.Clean(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

func TestLockWithoutValidSession(t *testing.T) {
	f, other := cluster(t)
	dir := coord.ConfigLockPath("classifier", "c")
	c := open(t, f)
	lock := coord.NewLock(c, dir)
	if ok, err := lock.TryLock(t.Context()); !ok || err != nil {
		t.Fatal(ok, err)
	}
	c.Cut()
	if lock.Held() {
		t.Error("held without a valid session")
	}
	if ok, err := lock.TryLock(t.Context()); ok || !errors.Is(err, coord.ErrNoSession) {
		t.Errorf("locked without a valid session: %v, %v", ok, err)
	}
	c.Heal()
	if !lock.Held() {
		t.Error("not held although the session still exists")
	}
	c.Expire()
	if lock.Held() {
		t.Error("held in a new session")
	}
	if ok, err := coord.NewLock(other, dir).TryLock(t.Context()); !ok || err != nil {
		t.Errorf("another client: %v, %v", ok, err)
	}
	if ok, err := coord.NewLock(other, "/missing").TryLock(t.Context()); ok || !errors.Is(err, coord.ErrNoNode) {
		t.Errorf("a lock without a directory: %v, %v", ok, err)
	}
}

// expiring is a coordinator that gets a new session just before it creates a node.
type expiring struct {
	coord.Coordinator
	expire func()
}

func (c expiring) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	c.expire()
	return c.Coordinator.Create(ctx, path, data, kind)
}

// An attempt whose node is created in a later session than it began in fails, and does not
// exclude others for as long as that session lasts.
func TestLockInNewSession(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	const dir = "/lock"
	if err := coord.CreateDirs(t.Context(), c, dir); err != nil {
		t.Fatal(err)
	}
	lock := coord.NewLock(expiring{c, func() {
		before := c.Session().ID
		c.Expire()
		poll.Until(t, "a new session", func() bool { return c.Session().Valid && c.Session().ID != before })
	}}, dir)
	if got, err := lock.Lock(t.Context(), coord.NoLimit); got || !errors.Is(err, coord.ErrNoSession) {
		t.Errorf("Lock = %v, %v", got, err)
	}
	if names, err := c.Children(t.Context(), dir); len(names) > 0 || err != nil {
		t.Errorf("nodes %q are left, error %v", names, err)
	}
}

func TestLockAwaitsSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		defer c.Close()
		if err := coord.CreateDirs(t.Context(), c, "/lock"); err != nil {
			t.Fatal(err)
		}
		lock := coord.NewLock(c, "/lock")
		lock.AwaitSession = true
		c.Cut()
		c.Expire()
		if _, err := lock.TryRLock(t.Context()); !errors.Is(err, coord.ErrNoSession) {
			t.Errorf("TryRLock: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if _, err := lock.Lock(ctx, time.Second); !errors.Is(err, coord.ErrNoSession) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Lock until the context ends: %v", err)
		}
		time.AfterFunc(time.Minute, c.Heal)
		if got, err := lock.Lock(t.Context(), time.Second); !got || err != nil || !lock.Held() {
			t.Errorf("Lock in the next session: %v, %v", got, err)
		}
	})
}

// unanswered loses the answer to its first Create.
type unanswered struct {
	coord.Coordinator
	lost bool
}

func (u *unanswered) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	made, err := u.Coordinator.Create(ctx, path, data, kind)
	if !u.lost {
		u.lost = true
		return "", coord.ErrUncertain
	}
	return made, err
}

func TestLockRetriesAfterALostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := cluster(t)
		dir := coord.ConfigLockPath("classifier", "c")
		locked, err := coord.NewLock(&unanswered{Coordinator: c}, dir).RLock(t.Context(), coord.ConfigLockLimit)
		if nodes, _ := c.Children(t.Context(), dir); !locked || len(nodes) != 1 {
			t.Errorf("locked %v with the nodes %q, error %v", locked, nodes, err)
		}
	})
}
