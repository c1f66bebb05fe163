package logging

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
	"gopkg.in/natefinch/lumberjack.v2"

	"github.com/jubatus/jubatus-go/internal/errno"
	"github.com/jubatus/jubatus-go/internal/files"
)

// When log files are rotated, and how long old ones are kept.
const (
	maxMegabytes = 100
	maxOldFiles  = 9
	maxDays      = 90
)

// OpenFile returns a Log that appends lines of level INFO and above to a file.
// New files have the given mode. When the file is large, it is renamed and a new
// one begins. This is not done with devices and pipes, or if the process may not
// create files in the directory.
func OpenFile(path string, mode os.FileMode) (*Log, error) {
	if err := create(path, mode); err != nil {
		return nil, err
	}
	// If path is a link, its target is renamed.
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, errors.New(errno.Text(err))
	}
	l := &Log{load: func() ([]output, slog.Level, error) {
		f, err := appendTo(path, mode)
		if err != nil {
			return nil, 0, err
		}
		return []output{{Writer: f, threshold: slog.LevelInfo, close: f.Close}}, slog.LevelInfo, nil
	}}
	if info, err := os.Stat(target); err == nil && info.Mode().IsRegular() && unix.Access(filepath.Dir(target), unix.W_OK) == nil {
		file := &lumberjack.Logger{Filename: target, MaxSize: maxMegabytes, MaxBackups: maxOldFiles, MaxAge: maxDays, LocalTime: true}
		// The file is opened by the first write after it was closed.
		l.load = func() ([]output, slog.Level, error) {
			return []output{{Writer: file, threshold: slog.LevelInfo, close: file.Close}}, slog.LevelInfo, create(target, mode)
		}
	}
	if err := l.Reload(); err != nil {
		return nil, err
	}
	return l, nil
}

// create creates a file unless it exists, and reports whether it can be written.
func create(path string, mode os.FileMode) error {
	f, err := appendTo(path, mode)
	if err != nil {
		return err
	}
	return f.Close()
}

// appendTo opens a file. Errors are worded as in the C library.
func appendTo(path string, mode os.FileMode) (*os.File, error) {
	f, err := files.Append(path, mode)
	if err != nil {
		return nil, errors.New(errno.Text(err))
	}
	return f, nil
}
