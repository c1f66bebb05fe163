package consumers

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// This file keeps a challenger from learning a record twice.

// Repeats reports whether the model has already learned any example of the call with the request r, which may be nil.
func (s *Service) Repeats(r *positions.Request) bool { return s.lackingExamples(r) != nil }

// lackingExamples reports for each example of a call whether the model has yet to learn it. It returns nil if the model
// lacks all examples. Only the copies for a challenger can repeat examples, because their requests are not checked.
func (s *Service) lackingExamples(r *positions.Request) []bool {
	if r == nil || r.Epoch != 0 {
		return nil
	}

	s.server.Model.RLock()
	defer s.server.Model.RUnlock()
	lacking := s.copies.Lacking(*r, s.server.Stored.Positions, s.epoch())
	if !slices.Contains(lacking, false) {
		return nil
	}
	return lacking
}

// selectExamples returns a call's arguments and steps with only the selected examples, which are in its first argument.
func selectExamples(args []byte, steps []positions.Step, selected []bool) ([]byte, []positions.Step, error) {
	r := mpack.NewReader(args)
	d := mpack.Decode(&r)
	d.ArrayOf(len(selected))

	var examples []byte
	var kept []positions.Step
	for i := range selected {
		example := mpack.Read(d, (*mpack.Reader).Object)
		if selected[i] {
			examples = append(examples, example...)
			kept = append(kept, steps[i])
		}
	}
	return slices.Concat(mpack.AppendArrayHeader(nil, len(kept)), examples, r.Rest()), kept, d.Err()
}
