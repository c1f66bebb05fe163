package calls

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file reads and checks the elements of a list of examples.

// example reads a [head, datum], in which either may be missing.
func (h *Handlers[H, S]) example(from *mpack.Reader, data func() error) (head H, err error) {
	n, err := from.ArrayHeader()
	for i := 0; i < n && err == nil; i++ {
		switch i {
		case 0:
			head, err = h.Head(from)
		case 1:
			err = data()
		default:
			err = from.Skip()
		}
	}
	return head, err
}

func (h *Handlers[H, S]) readExample(call *engine.Call, b *batch[H, S], from *mpack.Reader, row *rows.Row) (H, error) {
	row.Reset()
	head, err := h.example(from, func() error { return b.read(call, from, row) })
	if err != nil {
		return head, err
	}
	return head, row.BadWeight
}

// check fails if any of n examples is malformed or, if none is, for the first one with a wrong number.
func (h *Handlers[H, S]) check(call *engine.Call, b *batch[H, S], list mpack.Reader, n int) (wrong error) {
	for range n {
		start, ordinary := list, true
		if _, err := h.example(&list, func() (err error) { ordinary, err = rows.Scan(&list); return err }); err != nil {
			return err
		}
		if err := call.Steps(1 + (start.Len()-list.Len())/16); err != nil {
			return err
		}
		if !ordinary && wrong == nil {
			_, err := h.readExample(call, b, &start, &b.spare)
			if e, ok := errors.AsType[*finite.Error](err); ok {
				wrong = e
			}
		}
	}
	return wrong
}
