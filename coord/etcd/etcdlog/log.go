// Package etcdlog forwards etcd's log, which uses zap, to a slog.Logger.
package etcdlog

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

const (
	period  = 10 * time.Second
	repeats = 2
)

// expected are messages that say nothing new to an operator: they follow from
// how the ensemble is set up, or from its being new.
var expected = map[string]bool{
	"Running http and grpc server on single port. This is not recommended for production.":             true,
	"simple token is not cryptographically signed":                                                     true,
	"Failed to detect schema version":                                                                  true,
	"Failed to detect storage schema version. Please wait till wal snapshot before upgrading cluster.": true,
	"failed to update storage version":                                                                 true,
	"retrying of unary invoker failed":                                                                 true, // the caller reports it
	"bootstrap failed":                                                                                 true, // reported too
	"failed to lock file":                                                                              true, // a part of the log that is still needed

	// For an unresponsive member, the message that it became inactive is enough.
	"lost TCP streaming connection with remote peer":   true,
	"closed TCP streaming connection with remote peer": true,
	"failed to find remote peer in cluster":            true,
	"failed to reach the peer URL":                     true,
	"failed to get version":                            true,
	"failed to get downgrade enabled status":           true,
	"failed to get cluster response":                   true,
	"rejecting promote learner: learner is not ready":  true,
}

// New returns a zap logger whose entries of warning level and above go to
// logger; those that are expected, at debug level. One message is written at
// most twice in ten seconds: etcd repeats some with every heartbeat.
func New(logger *slog.Logger) *zap.Logger {
	sampled := zapcore.NewSamplerWithOptions(&core{logger.Handler()}, period, repeats, 0)
	return zap.New(sampled, zap.AddCaller())
}

// core writes zap entries to a slog handler.
type core struct{ handler slog.Handler }

func (c *core) Enabled(level zapcore.Level) bool {
	return level >= zapcore.WarnLevel && c.handler.Enabled(context.Background(), levelOf(level))
}

func (c *core) With(fields []zapcore.Field) zapcore.Core {
	return &core{c.handler.WithAttrs(attrs(fields))}
}

func (c *core) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if c.Enabled(entry.Level) {
		return checked.AddCore(entry, c)
	}
	return checked
}

func (c *core) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	level := levelOf(entry.Level)
	if expected[entry.Message] || canceledRead(entry, fields) {
		level = slog.LevelDebug
	}
	ctx := context.Background()
	if !c.handler.Enabled(ctx, level) {
		return nil
	}
	record := slog.NewRecord(entry.Time, level, "etcd: "+entry.Message, entry.Caller.PC)
	record.AddAttrs(attrs(fields)...)
	return c.handler.Handle(ctx, record)
}

// canceledRead reports whether an entry says only that a client stopped waiting for a read.
func canceledRead(entry zapcore.Entry, fields []zapcore.Field) bool {
	return entry.Message == "unexpected error during readonly txn" && slices.ContainsFunc(fields, func(f zapcore.Field) bool {
		err, _ := f.Interface.(error)
		return errors.Is(err, context.Canceled)
	})
}

func (c *core) Sync() error { return nil }

func levelOf(level zapcore.Level) slog.Level {
	switch {
	case level >= zapcore.ErrorLevel:
		return slog.LevelError
	case level == zapcore.WarnLevel:
		return slog.LevelWarn
	case level == zapcore.InfoLevel:
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

func attrs(fields []zapcore.Field) []slog.Attr {
	out := make([]slog.Attr, 0, len(fields))
	enc := zapcore.NewMapObjectEncoder()
	for _, f := range fields {
		f.AddTo(enc)
		if v, ok := enc.Fields[f.Key]; ok {
			out = append(out, slog.Any(f.Key, v))
		}
	}
	return out
}
