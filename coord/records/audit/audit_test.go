package audit

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/rpc/access"
)

func appendEvent(t *testing.T, c coord.Coordinator, subject string) access.Event {
	t.Helper()
	e := Stamp(access.Event{Method: "model delete", Subject: subject})
	if err := Append(t.Context(), c, e); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second)
	return e
}

func TestEachEventIsCopiedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		defer c.Close()
		path := filepath.Join(t.TempDir(), "audit")
		file, err := access.OpenAudit(path)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		follow := func(ctx context.Context) {
			f := Follower{File: file, State: path + ".state", Log: slog.New(slog.DiscardHandler)}
			go f.Run(ctx, c)
			synctest.Wait()
		}

		before, _ := Enabled(t.Context(), c)
		ctx, stop := context.WithCancel(t.Context())
		follow(ctx)
		if after, err := Enabled(t.Context(), c); before || !after {
			t.Errorf("enabled before the first follower: %v; after it: %v, %v", before, after, err)
		}

		first := appendEvent(t, c, "while_running")
		stop()
		synctest.Wait()
		appendEvent(t, c, "while_away")
		follow(t.Context())

		// A restore removes its own event, and then appends it again.
		if err := c.Delete(t.Context(), eventsPath+"/"+first.ID); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if err := Append(t.Context(), c, first); err != nil {
			t.Fatal(err)
		}
		appendEvent(t, c, "while_back")

		text, err := os.ReadFile(path)
		subjects := regexp.MustCompile(`while_\w+`).FindAllString(string(text), -1)
		if strings.Join(subjects, " ") != "while_running while_away while_back" {
			t.Errorf("the file has %s, %v", text, err)
		}
	})
}

func TestOldestEventsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		defer c.Close()

		oldest := appendEvent(t, c, "oldest")
		for range maxEvents {
			appendEvent(t, c, "later")
		}

		ids, err := c.Children(t.Context(), eventsPath)
		if len(ids) != maxEvents || ids[0] == oldest.ID {
			t.Errorf("%d events remain, %v", len(ids), err)
		}
	})
}

func TestEventsFromTheFutureMakeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := coordtest.NewFake().Open()
		defer c.Close()

		for i := range maxEvents {
			id := time.Now().AddDate(1, 0, i).UTC().Format(idLayout)
			if err := Append(t.Context(), c, access.Event{ID: id}); err != nil {
				t.Fatal(err)
			}
		}
		first := appendEvent(t, c, "first")
		appendEvent(t, c, "second")

		ids, err := c.Children(t.Context(), eventsPath)
		if len(ids) != maxEvents || ids[0] != first.ID {
			t.Errorf("%d events remain, from %s on, %v", len(ids), ids[0], err)
		}
	})
}
