package trend

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of stored numbers, with which no estimate overflows.
const (
	largestMean       = 1e110
	largestSlope      = 1e150
	largestCovariance = 1e230
)

// Merge mixes other into the fit, so that other's rows have the given share.
func (f *Fit) Merge(other *Fit, share float64) {
	if !other.Ready() {
		return
	}
	if len(f.means) == 0 {
		f.addMoments(other.Mean())
		share = 1
	}
	theirs, ours := []int{0}, []int{0} // the indexes of the moments that both fits have
	for i, column := range other.columns {
		if own := f.enter(Value{column, other.means[1+i]}); own > 0 {
			theirs, ours = append(theirs, 1+i), append(ours, own)
		}
	}
	offsets := make([]float64, len(f.means))
	for i := range ours {
		offsets[ours[i]] = other.means[theirs[i]] - f.means[ours[i]]
	}
	f.approach(offsets, share)
	for i := range ours {
		for j := range i + 1 {
			f.covariances[at(ours[i], ours[j])] += share * other.covariances[at(theirs[i], theirs[j])]
		}
	}
	f.weight = (1-share)*f.weight + share*other.weight
	f.rows = max(f.rows, other.rows)
	f.solve()
}

// Append appends [rows, weight, columns, slopes, means, covariances]. The fit must be ready.
func (f *Fit) Append(b []byte) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 6), f.rows)
	b = flat.Append(mpack.AppendFloat64(b, f.weight), f.columns)
	return flat.Append(flat.Append(flat.Append(b, f.slopes), f.means), f.covariances)
}

// Read reads what Append wrote.
func Read(d *mpack.Decoder) Fit {
	d.ArrayOf(6)
	f := Fit{
		rows:        d.Uint64(),
		weight:      d.Float64(),
		columns:     flat.Read[uint64](d),
		slopes:      flat.Within[float64](d, largestSlope),
		means:       flat.Within[float64](d, largestMean),
		covariances: flat.Within[float64](d, largestCovariance),
	}
	n := len(f.columns)
	flat.Require(d, f.weight > 0 && f.weight <= 1e9)
	if !flat.Require(d, n <= maxColumns && len(f.slopes) == n && len(f.means) == 1+n && len(f.covariances) == at(1+n, 0)) {
		return Fit{}
	}
	for i, column := range f.columns {
		*f.slot(column) = uint8(1 + i)
	}
	return f
}
