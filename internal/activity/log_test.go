package activity

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestLog(t *testing.T) {
	var written strings.Builder
	l := &Log{}
	logger := l.Logger(slog.New(slog.NewTextHandler(&written, nil)))
	logger.Debug("too detailed")
	logger.Info("hello")
	logger.With("a", 1).WithGroup("g").Warn("careful", "b", errors.New("bad"), slog.Attr{})
	logger.InfoContext(Routine, "mixed")
	logger.InfoContext(Copied, "of a child")
	logger.Log(context.Background(), slog.LevelError+4, "the\n   end")
	lines, now := l.Since(0)
	var got []string
	for i, line := range lines {
		got = append(got, fmt.Sprint(line.Level, " ", line.Text, " ", line.Routine))
		if i > 0 && line.At <= lines[i-1].At {
			t.Errorf("line %d has the time of the one before", i)
		}
	}
	want := `INFO hello false, WARN careful a=1 g.b=bad false, INFO mixed true, FATAL the end false`
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
	if n := strings.Count(written.String(), "\n"); n != 5 {
		t.Errorf("%d lines were written:\n%s", n, &written)
	}

	if lines, _ := l.Since(now); len(lines) != 0 {
		t.Errorf("%v are not new", lines)
	}
	for i := range 2*keptLines + 1 {
		logger.Info(fmt.Sprint(i))
	}
	lines, _ = l.Since(now)
	if len(lines) != keptLines || lines[0].Text != fmt.Sprint(keptLines+1) || lines[keptLines-1].Text != fmt.Sprint(2*keptLines) {
		t.Errorf("%d lines, from %v to %v", len(lines), lines[0], lines[len(lines)-1])
	}
}

func TestLockIsNotNamedAfterZooKeeper(t *testing.T) {
	const original = "failed to get ZooKeeper lock, waiting"
	var written strings.Builder
	l := &Log{}
	l.Logger(slog.New(slog.NewTextHandler(&written, nil))).Info(original)

	if lines, _ := l.Since(0); lines[0].Text != "failed to get the MIX lock, waiting" {
		t.Errorf("the kept line is %q", lines[0].Text)
	}
	if !strings.Contains(written.String(), original) {
		t.Errorf("the log has %q", &written)
	}
}
