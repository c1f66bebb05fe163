package table

import (
	"context"
	"errors"
	"io"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
)

// OpenAccepted is like OpenAll, but also fails if accept returns an error for the table. If the input is refused
// and o.Fallback has found texts in it, it is read again as texts, and accept may be called a second time.
func OpenAccepted(ctx context.Context, names []string, stdin io.Reader, o dataset.Options, first Ahead, progress Progress, accept func(*Table) error) (*Table, error) {
	t := newTable(ctx, names)
	err := t.open(names, stdin, o, first, progress)
	format := o.Fallback.Format()

	// A malformed line in a pipe counts as a refusal: the rows before it would be used, but the command would then fail.
	malformed := t.Stopped != nil && !errors.Is(t.Stopped, ErrInterrupted)
	if err == nil && malformed && format == dataset.Lines {
		err = t.Stopped
	}
	if err == nil {
		err = o.Fallback.CheckWhole(t.Reader)
	}
	if err == nil {
		err = accept(t)
	}

	switch {
	case err == nil:
		o.Fallback.Accept(t.Reader)
		return t, nil
	case format == "" || ctx.Err() != nil:
		t.Close()
		return nil, o.Fallback.Explain(err)
	}

	o.Format = format
	texts, err := t.reopen(names, o, first, progress)
	if err != nil {
		texts.Close()
		return nil, err
	}
	return texts.Checked(accept)
}

// Checked returns the table, or closes it if accept returns an error.
func (t *Table) Checked(accept func(*Table) error) (*Table, error) {
	if err := accept(t); err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

// reopen returns a table that reads the input of t from its start, and has to be closed instead of t, even after an error.
func (t *Table) reopen(names []string, o dataset.Options, first Ahead, progress Progress) (*Table, error) {
	again := newTable(t.ctx, names)
	o.NoFields = !first.Fields
	reader, recorded, err := o.Fallback.Replay(o)
	if recorded {
		again.Reader, again.Closer = reader, t.Closer
		return again, again.readFirst(err, first, progress)
	}

	t.Close()
	if err := again.open(names, nil, o, first, progress); err != nil {
		return again, err
	}
	if o.Format == dataset.Folders {
		again.AddNotes([]string{"each file is read as a text, with the name of its folder as the label. --input-format folders confirms that"})
	}
	return again, nil
}
