package stacked

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Models and diffs begin with a mark for each option that they use. It makes a release that lacks the option refuse them
// instead of misreading them.
const ngramsMark, historyMark = "ngrams", "history"

// marks are the options that a model or a diff is marked with.
type marks struct {
	ngrams  bool
	history bool // the subjects and the history are two further elements at the end
}

// marks returns the marks of the model's packed form and its diffs.
func (m *Model) marks() marks {
	return marks{ngrams: m.hadNGrams || m.options.Declarations.Load().HasNGrams(), history: !m.past.Empty()}
}

// appendHeader begins an array of n elements and those that the marks add.
func (k marks) appendHeader(b []byte, n int) []byte {
	if k.ngrams {
		n++
	}
	if k.history {
		n += 3
	}

	b = mpack.AppendArrayHeader(b, n)
	if k.ngrams {
		b = mpack.AppendRaw(b, ngramsMark)
	}
	if k.history {
		b = mpack.AppendRaw(b, historyMark)
	}
	return b
}

// readHeader reads what appendHeader wrote.
func readHeader(d *mpack.Decoder, n int) (k marks) {
	further := d.Array() - n
	k.ngrams = further == 1 || further == 4
	k.history = further == 3 || further == 4
	flat.Require(d, further == 0 || k.ngrams || k.history)
	if k.ngrams {
		flat.Require(d, d.String() == ngramsMark)
	}
	if k.history {
		flat.Require(d, d.String() == historyMark)
	}
	return k
}
