package wire

import "github.com/jubatus/jubatus-go/rpc/mpack"

// This file encodes how an anomaly detector is to relate a datum to the earlier ones. That is a surplus argument of add,
// calc_score and explain.

// Scoring is the content of the argument.
type Scoring struct {
	Alone     bool    // for a query: score the datum alone, not as the successor of the learned data
	Forwarded bool    // for a query: another server has sent it, so it is not forwarded again
	Since     float64 // for add on a standalone server: data before this time, in Unix seconds, may have been left out
	Threshold float64 // for explain: a score from which the caller needs reasons, or 0
}

const scoringMarker = "jubatus:scoring"

// Append appends the argument.
func (o Scoring) Append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 5), scoringMarker)
	b = mpack.AppendBool(mpack.AppendBool(b, o.Alone), o.Forwarded)
	b = mpack.AppendFloat64(b, o.Since)
	return mpack.AppendFloat64(b, o.Threshold)
}

// ReadScoring returns the options in the arguments after a datum. Other surplus arguments have no effect.
func ReadScoring(rest mpack.Reader) Scoring {
	if rest.Len() == 0 {
		return Scoring{}
	}

	var o Scoring
	var name string
	d := mpack.Decode(new(rest))
	d.Fields(&name, &o.Alone, &o.Forwarded, &o.Since, &o.Threshold)
	if d.Err() != nil || name != scoringMarker {
		return Scoring{}
	}
	return o
}
