// Package trial encodes what a proxy and the servers exchange while a model has a challenger.
//
// The proxy adds a Request to the arguments of train, label and predict. The server then wraps the usual result in a
// Report on how well its model has answered the examples before it learned them.
package trial

import (
	"bytes"
	"hash/fnv"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Request is the last argument of a call.
type Request struct {
	// Seed and Limit select examples of train. Two servers with equal values answer the same examples in the same
	// order, although each may stop early.
	Seed  uint64
	Limit uint32
	// ID is set in a call that is copied to the challenger, and is the id of the current model's prediction. A copied
	// predict stores its answer under this id, and a copied train with one example supplies the label for it.
	ID []byte
}

// MaxExamples is the largest useful Limit.
const MaxExamples = 1024

// marker ends a request, so that other calls are recognized without decoding them.
const marker = "trial"

var encodedMarker = mpack.AppendRaw(nil, marker)

// The header of an array with up to 15 elements is one byte.
const shortArray, maxShort = 0x90, 15

// AddTo returns the params of a call with the request, and reuses their memory. Params with too many surplus arguments
// are returned unchanged.
func (r Request) AddTo(params []byte) []byte {
	if len(params) == 0 || params[0] < shortArray || params[0] >= shortArray+maxShort {
		return params
	}
	params[0]++
	params = mpack.AppendUint(mpack.AppendUint(mpack.AppendArrayHeader(params, 4), r.Seed), uint64(r.Limit))
	return append(mpack.AppendRaw(params, r.ID), encodedMarker...)
}

// Cut reverses AddTo, and reports whether there was a request, in which case it modifies params. arguments is the
// number of the method's arguments after the cluster name.
func Cut(params []byte, arguments int) (r Request, rest []byte, found bool) {
	if !bytes.HasSuffix(params, encodedMarker) || params[0] > shortArray+maxShort {
		return r, params, false
	}
	reader := mpack.NewReader(params)
	d := mpack.Decode(&reader)
	n := d.Array()
	for range n - 1 {
		d.Skip()
	}
	end := len(params) - reader.Len()
	d.ArrayOf(4)
	r = Request{Seed: d.Uint64(), Limit: d.Uint32(), ID: d.Raw()}
	if string(d.Raw()) != marker || d.Err() != nil || n <= 1+arguments {
		return Request{}, params, false
	}
	params[0]--
	return r, params[:end], true
}

// Measure is the kind of a model's losses.
type Measure string

// The measures. The log loss is only meaningful for methods whose scores are calibrated.
const (
	ErrorRate     Measure = "error_rate"
	LogLoss       Measure = "log_loss"
	AbsoluteError Measure = "mae"
)

// Score is how well a model has answered one example.
type Score struct {
	None   bool    // whether the model had no answer
	Loss   float64 // the log loss of a classifier, or the absolute error
	Weight float64
	Label  []byte // the example's label, for a classifier
	Right  bool   // whether the model answered with Label
}

// Report is what a server adds to a result.
type Report struct {
	Model   uint64 // identifies the model that was scored; see ModelID
	Measure Measure
	Scores  []Score
	Datum   []byte // the predicted datum, for the method label; otherwise nil
}

// ModelID returns a number that changes when a cluster's model is replaced or gets another configuration.
func ModelID(epoch uint64, config string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(config))
	return h.Sum64() ^ epoch
}

// Begin appends what precedes the usual result: [model, measure, [score…], datum, usual result].
func (r Report) Begin(out []byte) []byte {
	out = mpack.AppendRaw(mpack.AppendUint(mpack.AppendArrayHeader(out, 5), r.Model), string(r.Measure))
	out = mpack.AppendArrayHeader(out, len(r.Scores))
	for _, s := range r.Scores {
		out = mpack.AppendFloat64(mpack.AppendBool(mpack.AppendArrayHeader(out, 5), s.None), s.Loss)
		out = mpack.AppendBool(mpack.AppendRaw(mpack.AppendFloat64(out, s.Weight), s.Label), s.Right)
	}
	return mpack.AppendRaw(out, r.Datum)
}

// Split returns the parts of a result of train or label. The report is zero if the server has made none.
func Split(result []byte) (r Report, usual []byte) {
	reader := mpack.NewReader(result)
	d := mpack.Decode(&reader)
	d.ArrayOf(5)
	r.Model = d.Uint64()
	r.Measure = Measure(d.String())
	r.Scores = mpack.List(d, func(d *mpack.Decoder) Score {
		d.ArrayOf(5)
		return Score{None: d.Bool(), Loss: d.Float64(), Weight: d.Float64(), Label: d.Raw(), Right: d.Bool()}
	})
	if datum := d.Raw(); len(datum) > 0 {
		r.Datum = datum
	}
	if d.Err() != nil {
		return Report{}, result
	}
	return r, reader.Rest()
}
