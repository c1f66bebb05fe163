package modelfile

import (
	"errors"
	"io"
	"os"

	"github.com/jubatus/jubatus-go/internal/files"
)

// Write writes a file with a packed model and a mode atomically: after a crash, the path
// has either its old content or the complete new file. The error is a *Error.
func Write(path string, mode os.FileMode, s System, model []byte) error {
	return replace(path, mode, func(w io.Writer) error {
		_, err := w.Write(Head(s, model))
		if err == nil {
			_, err = w.Write(model)
		}
		return err
	})
}

func replace(path string, mode os.FileMode, write func(io.Writer) error) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return &Error{"cannot open output file", errors.New("not a regular file")}
	}
	f, err := files.Create(path, mode)
	if err != nil {
		return &Error{"cannot open output file", err}
	}
	defer f.Discard()
	if err := write(f); err != nil {
		return &Error{"cannot write output file", err}
	}
	if err := f.Commit(); err != nil {
		return &Error{"cannot write output file", err}
	}
	return nil
}
