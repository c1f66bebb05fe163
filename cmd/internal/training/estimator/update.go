package estimator

import (
	"strconv"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Update is a call with which a model learns examples.
type Update struct {
	Examples func(b []byte) []byte // appends the examples, each as AppendExample does
	Count    int                   // the number of examples; an anomaly detector takes only one
	OneByOne bool                  // whether train must evaluate and learn them in their order; see optional.OneByOne
	Extra    []byte                // an encoded last argument, or nil
}

// AppendExample appends an example for an Update.
func (m *Model) AppendExample(b []byte, x *examples.Example) []byte {
	switch m.Type {
	case "classifier":
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), x.Label)
	case "regression":
		b = mpack.AppendFloat64(mpack.AppendArrayHeader(b, 2), x.Value)
	case "clustering":
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), strconv.Itoa(x.Row.Line))
	}
	return append(b, x.Datum...)
}

// Encode returns the method and the parameters of an update, in the memory of spare.
func (m *Model) Encode(spare []byte, u Update) (method string, params []byte) {
	method = "train"
	switch m.Type {
	case "anomaly":
		method = "add"
	case "clustering":
		method = "push"
	}
	oneByOne := u.OneByOne && method == "train"
	arguments := 2
	if oneByOne {
		arguments++
	}
	if u.Extra != nil {
		arguments++
	}

	b := mpack.AppendRaw(mpack.AppendArrayHeader(spare[:0], arguments), m.name)
	if method != "add" {
		b = mpack.AppendArrayHeader(b, u.Count)
	}
	b = u.Examples(b)
	if oneByOne {
		b = mpack.AppendBool(b, true)
	}
	return method, append(b, u.Extra...)
}
