package mix

import (
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/node/member"
	"github.com/jubatus/jubatus-go/learner/internal/node/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Payloads between nodes of this implementation begin with nil and a description. Those of others
// are arrays.

// diffOrigin is what a node learns about a mixed diff besides its content: the nodes whose diffs are
// in it, and the description of the result. Other implementations send neither, and earlier
// versions only the nodes.
type diffOrigin struct {
	includesOwn bool            // whether this node's diff is in it
	result      *changes.Result // nil if it is not known
	calls       []engine.Change // that a commit carries; they follow the description

	positions positions.Map // of the nodes in topics; they follow the calls
}

// appendOrigin appends the nodes and the description, which is nil if it is not known.
func appendOrigin(b []byte, from []coord.Identity, r *changes.Result) []byte {
	b = mpack.AppendArrayHeader(b, len(from))
	for _, id := range from {
		b = mpack.AppendRaw(b, id.String())
	}
	if r == nil {
		return mpack.AppendNil(b)
	}
	return r.Append(b)
}

// readOrigin reads what appendOrigin has written for a node, if anything.
func readOrigin(args *mpack.Reader, node coord.Identity) (from diffOrigin) {
	reached, _ := positions.ReadTrailer(args.Rest()) // every MIX carries all of them
	d, self := mpack.Decode(args), node.String()
	for range d.Array() {
		from.includesOwn = string(d.Raw()) == self || from.includesOwn
	}
	if d.Err() != nil {
		return diffOrigin{includesOwn: true}
	}
	r := new(changes.Result)
	r.Read(d)
	if d.Err() == nil {
		from.result = r
	}
	if from.result != nil && args.Len() > 0 {
		from.calls = replica.ReadCalls(d)
		from.positions = reached
	}
	return from
}

// chooseBaseModel returns the newest model that can be used, the nodes whose diffs belong to it, and those
// without a description. It also returns nodes that have missed a MIX and keep no changes, because
// they could not make them again: a part of their diffs may fit all the same.
func chooseBaseModel(described map[coord.Identity]changes.Diff, from []coord.Identity, f modelFilter) (model changes.Model, current []coord.Identity) {
	model.Foreign = true      // which every other is newer than
	nodes := map[uint64]int{} // by the name of their model
	for _, id := range from {
		nodes[described[id].Of.Name]++
	}
	for _, id := range from {
		d, ok := described[id]
		if !ok || f.Check(d.Of) != nil {
			continue
		}
		newer := d.Of.Newer(model)
		if n, m := nodes[d.Of.Name], nodes[model.Name]; n != m && d.Of.Rivals(model) {
			newer = n > m // only a few nodes received the result of a MIX whose master failed
		}
		if newer {
			model = d.Of
		}
	}
	if f.Strict() && !slices.ContainsFunc(descriptionsOf(from, described), func(d changes.Diff) bool { return f.Check(d.Of) == nil }) {
		return model, nil
	}
	for _, id := range from {
		d, ok := described[id]
		forgets := len(d.Own) == 0 && d.Of.Clears == model.Clears
		if !ok || forgets || d.Of.Same(model) && f.Check(d.Of) == nil {
			current = append(current, id)
		}
	}
	return model, current
}

// descriptionsOf returns the descriptions of these nodes' diffs, of those that have one.
func descriptionsOf(from []coord.Identity, described map[coord.Identity]changes.Diff) (diffs []changes.Diff) {
	for _, id := range from {
		if d, ok := described[id]; ok {
			diffs = append(diffs, d)
		}
	}
	return diffs
}

// describeResult returns the description of the result of adding these diffs to a model, or nil if there
// are none. The model contains the floor, even if its description is not reliable.
func describeResult(model changes.Model, diffs []changes.Diff, floor changes.Floor) *changes.Result {
	if len(diffs) == 0 {
		return nil
	}
	r := changes.Mix(model, diffs, member.NewName())
	if r.Base.Foreign {
		r.Clears, r.Changes = max(r.Clears, floor.Clears), r.Changes.Union(floor.Changes)
	}
	return &r
}

// readDiff splits a diff from its description, which is nil if it has none.
func readDiff(b []byte) (described *changes.Diff, diff []byte, err error) {
	return splitDescription(b, (*changes.Diff).Read)
}

// readModel splits a model from its description, which is nil if it has none.
func readModel(b []byte) (described *changes.Model, model []byte, err error) {
	return splitDescription(b, (*changes.Model).Read)
}

// splitDescription splits a payload from its description.
func splitDescription[T any](b []byte, read func(*T, *mpack.Decoder)) (described *T, payload []byte, err error) {
	r := mpack.NewReader(b)
	if !r.SkipNil() {
		return nil, b, nil
	}
	described = new(T)
	d := mpack.Decode(&r)
	read(described, d)
	return described, r.Rest(), d.Err()
}
