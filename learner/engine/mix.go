package engine

import "github.com/jubatus/jubatus-go/rpc/mpack"

// These functions mix models within one process, with their supplements. Package mix does that between servers.

// FoldDiff adds the diff of a mixable to a fold.
func FoldDiff(f Fold, m Mixable) error {
	diff := mpack.NewReader(m.Diff(nil))
	if s, ok := m.(Supplemented); ok {
		return f.(SupplementedFold).AddSupplemented(&diff, new(mpack.NewReader(s.AppendSupplement(nil))))
	}
	return f.Add(&diff)
}

// AppendResult appends the result of a fold, followed by its supplement if it has one.
func AppendResult(b []byte, f Fold) []byte {
	b = f.Append(b)
	if s, ok := f.(SupplementedFold); ok {
		b = s.AppendSupplement(b)
	}
	return b
}

// PutResult reads what AppendResult wrote, and applies it to a mixable.
func PutResult(m Mixable, r *mpack.Reader) (ok bool, err error) {
	encoded, err := r.Object()
	if err != nil {
		return false, err
	}
	diff := mpack.NewReader(encoded)
	s, supplemented := m.(Supplemented)
	if !supplemented {
		return m.Put(&diff)
	}

	supplement, err := r.Object()
	if err != nil {
		return false, err
	}
	return s.PutSupplemented(&diff, new(mpack.NewReader(supplement)))
}
