// Package scoring encodes how an anomaly detector is to relate a datum to the earlier ones. That is a surplus argument of add,
// calc_score and explain.
package scoring

import "github.com/jubatus/jubatus-go/rpc/mpack"

// Options are the content of the argument.
type Options struct {
	Alone     bool    // for a query: the datum does not follow the learned ones
	Forwarded bool    // for a query: another server has sent it, so it is not forwarded again
	Since     float64 // for add on a standalone server: data before this time, in Unix seconds, may have been left out
	Threshold float64 // for explain: a score from which the caller needs reasons, or 0
}

const marker = "jubatus:scoring"

// Append appends the argument.
func (o Options) Append(b []byte) []byte {
	b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 5), marker)
	b = mpack.AppendBool(mpack.AppendBool(b, o.Alone), o.Forwarded)
	b = mpack.AppendFloat64(b, o.Since)
	return mpack.AppendFloat64(b, o.Threshold)
}

// Read returns the options in the arguments after a datum. Other surplus arguments have no effect.
func Read(rest mpack.Reader) Options {
	if rest.Len() == 0 {
		return Options{}
	}

	var o Options
	var name string
	d := mpack.Decode(new(rest))
	d.Fields(&name, &o.Alone, &o.Forwarded, &o.Since, &o.Threshold)
	if d.Err() != nil || name != marker {
		return Options{}
	}
	return o
}
