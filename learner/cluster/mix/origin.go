package mix

import (
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/cluster/member"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// Between servers of this implementation, each diff and each model is preceded by nil and its version information. The
// nil distinguishes it from the payloads of the original Jubatus, which are plain arrays.

// diffOrigin is the metadata that a server receives with a mixed diff: whose diffs are in it, and the model version that
// results from it. A master that runs the original Jubatus sends neither, and a master that runs the first release of
// this implementation sends no version.
type diffOrigin struct {
	// includesOwn is set if this server's diff is in the mixed diff.
	includesOwn bool

	// result describes the model after the MIX. It is nil if the master has not sent that.
	result *changes.Result

	// calls are the broadcast updates that the master distributes with the result, for every server to apply.
	calls []engine.Change

	// positions are the furthest read positions in message topics that the servers have reported.
	positions positions.Map
}

// appendDiffOrigin appends the origin of a mixed diff to b: the list of servers whose diffs were mixed, and r, the
// version information of the result, which may be nil.
func appendDiffOrigin(b []byte, from []coord.Identity, r *changes.Result) []byte {
	b = mpack.AppendArrayHeader(b, len(from))
	for _, id := range from {
		b = mpack.AppendRaw(b, id.String())
	}
	if r == nil {
		return mpack.AppendNil(b)
	}
	return r.Append(b)
}

// readDiffOrigin reads from args the origin of a mixed diff, as appendDiffOrigin has written it. node is the receiving server. If
// args has no origin, the master runs the original Jubatus, and the diff of node is assumed to be included.
func readDiffOrigin(args *mpack.Reader, node coord.Identity) (from diffOrigin) {
	// If the positions in Kafka topics cannot be read, continue without them. Every MIX carries all positions, not only
	// the changed ones, so the next one supplies them.
	reached, _ := positions.ReadTrailer(args.Rest())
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

// chooseBaseModel chooses the model version on which a round builds: the newest in described that f allows.
//
// It also returns the servers in from whose diffs may be added to that model. These are the servers that have the chosen
// version, or report no version. Servers without a journal are included even if they have missed a MIX, because they
// could not replay their changes later, and a part of their diffs may still fit.
func chooseBaseModel(described map[coord.Identity]changes.Diff, from []coord.Identity, f modelVersionFilter) (model changes.ModelVersion, current []coord.Identity) {
	// Start with a model of unknown version, because every other model counts as newer.
	model.Unknown = true

	// Count the servers that have each model version, which its Name identifies.
	nodes := map[uint64]int{}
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
			// Prefer the model that more servers have. Rival models arise if a master fails after only a few servers have
			// received its result.
			newer = n > m
		}
		if newer {
			model = d.Of
		}
	}
	if f.Strict() && !slices.ContainsFunc(diffVersionsOf(from, described), func(d changes.Diff) bool { return f.Check(d.Of) == nil }) {
		return model, nil
	}
	for _, id := range from {
		d, ok := described[id]
		forgets := len(d.Own) == 0 && d.Of.Epoch == model.Epoch
		if !ok || forgets || d.Of.Same(model) && f.Check(d.Of) == nil {
			current = append(current, id)
		}
	}
	return model, current
}

// diffVersionsOf returns the version information of the diffs of the given servers. It skips the servers that have no entry
// in described.
func diffVersionsOf(from []coord.Identity, described map[coord.Identity]changes.Diff) (diffs []changes.Diff) {
	for _, id := range from {
		if d, ok := described[id]; ok {
			diffs = append(diffs, d)
		}
	}
	return diffs
}

// newMixResultVersion returns the version information for the result of adding diffs to model, or nil if there are no diffs. If
// the version of model is unknown, the result is assumed to contain mark, the changes that the cluster requires of every model.
func newMixResultVersion(model changes.ModelVersion, diffs []changes.Diff, mark changes.LowWaterMark) *changes.Result {
	if len(diffs) == 0 {
		return nil
	}
	r := changes.Mix(model, diffs, member.NewName())
	if r.Base.Unknown {
		r.Epoch, r.Changes = max(r.Epoch, mark.Epoch), r.Changes.Union(mark.Changes)
	}
	return &r
}

// readDiff splits the payload b into a diff and its version information, which is nil if b has none.
func readDiff(b []byte) (described *changes.Diff, diff []byte, err error) {
	return splitVersionInfo(b, (*changes.Diff).Read)
}

// readModel splits the payload b into a packed model and its version, which is nil if b has none.
func readModel(b []byte) (described *changes.ModelVersion, model []byte, err error) {
	return splitVersionInfo(b, (*changes.ModelVersion).Read)
}

// splitVersionInfo splits the payload b into its version information, which the function read decodes, and the rest.
func splitVersionInfo[T any](b []byte, read func(*T, *mpack.Decoder)) (described *T, payload []byte, err error) {
	r := mpack.NewReader(b)
	if !r.SkipNil() {
		return nil, b, nil
	}
	described = new(T)
	d := mpack.Decode(&r)
	read(described, d)
	return described, r.Rest(), d.Err()
}
