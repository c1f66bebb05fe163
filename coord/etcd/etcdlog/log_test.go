package etcdlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"go.uber.org/zap"
)

func TestLog(t *testing.T) {
	var out bytes.Buffer
	log := New(slog.New(slog.NewTextHandler(&out, nil))).With(zap.String("member", "a"))

	log.Info("quiet")
	log.Warn("slow", zap.Int("took", 3), zap.Error(errors.New("why")))
	log.Warn("simple token is not cryptographically signed")
	for range 5 {
		log.Warn("again")
	}
	log.Error("disk full")
	log.Error("unexpected error during readonly txn", zap.Error(fmt.Errorf("range: %w", context.Canceled)))
	log.Error("unexpected error during readonly txn", zap.Error(errors.New("corrupt")))

	got := out.String()
	for text, want := range map[string]int{
		"quiet": 0, "signed": 0, "again": 2, "canceled": 0, "corrupt": 1,
		`level=WARN msg="etcd: slow" member=a took=3 error=why`: 1,
		`level=ERROR msg="etcd: disk full"`:                     1,
	} {
		if n := strings.Count(got, text); n != want {
			t.Errorf("%q is there %d times, want %d:\n%s", text, n, want, got)
		}
	}
}
