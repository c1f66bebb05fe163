package learner

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// emptyPredictionExplainer finds out why a model has no answer to a datum.
type emptyPredictionExplainer struct {
	model *sync.RWMutex

	// counter is nil if the model does not count its examples.
	counter engine.Counter

	// hasColumns is set if the model records the columns of its examples. Only then can an explanation name the keys
	// that the model has never seen.
	hasColumns bool
}

// wrapPredictHandler is the layer for predict that reports why the model has no answer, if the caller asks for that.
func (u emptyPredictionExplainer) wrapPredictHandler(m *service.Method, usual rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		start := len(out)
		out, err := usual(ctx, req, out)
		if err != nil || !isEmptyPrediction(out[start:]) || !optional.WantsRemarks(argumentsOf(req), 1) {
			return out, err
		}

		prediction := mpack.Decode(new(mpack.NewReader(bytes.Clone(out[start:]))))
		return optional.AppendWithRemark(out[:start], prediction, m, u.reasonForEmptyPrediction(argumentsOf(req))), nil
	}
}

// isEmptyPrediction reports whether prediction, an encoded result of predict, is [id, NaN], or [id, label, scores]
// without scores.
func isEmptyPrediction(prediction []byte) bool {
	r := mpack.NewReader(prediction)
	d := mpack.Decode(&r)
	fields := d.Array()
	d.Skip()
	if fields == 2 {
		return math.IsNaN(d.Float64())
	}
	d.Skip()
	return d.Array() == 0
}

// reasonForEmptyPrediction explains why the model has no answer to the datum in args, the arguments of predict.
func (u emptyPredictionExplainer) reasonForEmptyPrediction(args mpack.Reader) string {
	const untrained = "the model has learned no examples yet"
	unknown := "the model knows none of the datum's keys (" + quoteFirstDatumKeys(args) + "), or their values are missing; get_columns lists the known keys"

	u.model.RLock()
	defer u.model.RUnlock()
	switch {
	case !u.hasColumns, u.counter != nil && u.counter.Examples() == 0:
		return untrained
	case u.counter != nil:
		return unknown
	}
	return untrained + ", or " + unknown
}

// quoteFirstDatumKeys returns the first keys of encoded, a valid datum, quoted for a message.
func quoteFirstDatumKeys(encoded mpack.Reader) string {
	const most = 3
	var d datum.Datum
	_ = d.Decode(&encoded)

	var keys []string
	for _, x := range d.Strings[:min(len(d.Strings), most)] {
		keys = append(keys, fmt.Sprintf("%.60q", x.Key))
	}
	for _, x := range d.Nums[:min(len(d.Nums), most-len(keys))] {
		keys = append(keys, fmt.Sprintf("%.60q", x.Key))
	}

	switch {
	case len(d.Strings)+len(d.Nums)+len(d.Binaries) > len(keys):
		keys = append(keys, "…")
	case len(keys) == 0:
		return "it has none"
	}
	return strings.Join(keys, ", ")
}
