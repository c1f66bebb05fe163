package steady

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Empty reports whether the blend has never learned a row.
func (s *State) Empty() bool { return *s == State{} }

// Diff returns the state for a MIX, and marks its targets as sent. It changes nothing that estimates read.
func (b *Blend) Diff() State {
	b.unsent = tally{}
	return b.State
}

// Put takes the result of a MIX. included reports whether it has the last diff, and ahead whether the server has learned
// more since then, and is the only one that has learned anything.
func (b *Blend) Put(result *State, included, ahead bool) {
	if result.Empty() || result.restarts < b.restarts {
		return
	}
	if result.restarts > b.restarts {
		*b = Blend{State: *result}
		return
	}

	b.common = result.common
	if included {
		b.own = b.unsent
	}
	if !ahead {
		b.fit = result.fit
	}
}

// Share makes all targets count as known to all servers.
func (s *State) Share() { s.common, s.own = s.targets(), tally{} }

// DropOwn forgets the targets that only one server knows.
func (s *State) DropOwn() { s.own = tally{} }

// Fold merges the diffs with the most restarts. The zero value has none.
type Fold struct {
	sum  State
	rows float64
}

// Add adds the diff of a server that has learned a number of rows since the last MIX.
func (f *Fold) Add(diff *State, rows float64) {
	if diff.Empty() || rows <= 0 || diff.restarts < f.sum.restarts {
		return
	}
	if diff.restarts > f.sum.restarts {
		*f = Fold{sum: State{restarts: diff.restarts}}
	}

	// Servers have the same common targets, unless one has missed the blend of a MIX.
	if diff.common.rows > f.sum.common.rows {
		f.sum.common = diff.common
	}
	f.sum.own = f.sum.own.plus(diff.own)

	f.rows += rows
	theirs := diff.fit.numbers()
	for i, x := range f.sum.fit.numbers() {
		approach(x, *theirs[i], rows/f.rows)
	}
}

// Result returns the merged diff.
func (f *Fold) Result() State {
	result := f.sum
	result.Share()
	return result
}

func (t *tally) numbers() []*float64 { return []*float64{&t.rows, &t.weight, &t.mean, &t.square} }

func (f *fit) numbers() []*float64 {
	all := []*float64{&f.rows, &f.errors.noise, &f.errors.harm, &f.latest.mean, &f.latest.variance}
	for k := range Experts {
		all = append(all, &f.means[k], &f.squares.shares[k], &f.squares.pull[k])
		for j := range Experts {
			all = append(all, &f.squares.curvature[k][j])
		}
	}
	return all
}

func (s *State) numbers() []*float64 {
	return slices.Concat(s.common.numbers(), s.own.numbers(), s.fit.numbers())
}

// Append appends [restarts, numbers].
func (s *State) Append(b []byte) []byte {
	return flat.AppendFields(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), s.restarts), s.numbers())
}

// Read reads what Append wrote.
func Read(d *mpack.Decoder) (s State) {
	const largest = 1e280
	d.ArrayOf(2)
	s.restarts = d.Uint64()
	flat.ReadFields(d, s.numbers(), largest)

	flat.Require(d, min(s.rows, s.errors.noise, s.errors.harm) >= 0)
	for _, t := range []tally{s.common, s.own} {
		flat.Require(d, min(t.rows, t.weight, t.mean) >= 0 && t.mean <= largestTarget)
	}
	for k, share := range s.squares.shares {
		flat.Require(d, min(share, s.means[k], s.squares.curvature[k][k]) >= 0)
		flat.Require(d, share <= 2*largestShare && s.means[k] <= 2*LargestAnswer) // averages may be rounded up
	}
	return s
}
