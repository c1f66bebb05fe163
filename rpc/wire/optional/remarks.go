package optional

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// A remark is a text that says what is wrong with a struct. It follows the struct's optional field, which is
// nil if it has no value. A call asks for remarks with a second true.

var text = &service.Type{Kind: service.String, Name: "string"}

var (
	reason = []service.Field{{Name: "reason", Type: text, Doc: "Why there is no answer."}}

	remarks = map[string][]service.Field{
		"column":           {{Name: "skew", Type: text, Doc: "How the latest queries differ from the examples; only while they do."}},
		"label_prediction": reason,
		"value_prediction": reason,
	}
)

// All returns the optional fields of a struct, which follow its others, and end with its remark.
func All(name string) []service.Field { return slices.Concat(fields[name], remarks[name]) }

// Flags returns how often a call of a method must have true as a surplus argument to get all fields of the result.
func Flags(m *service.Method) int {
	switch name := structOf(m).Name; {
	case remarks[name] != nil, name == "classifier_evaluation":
		return 2
	case fields[name] != nil:
		return 1
	}
	return 0
}

// WantsAveragePrecision reports whether the arguments of get_evaluation ask for that field. It takes a second true, because
// clients that send only the first one refuse the field.
func WantsAveragePrecision(args mpack.Reader) bool { return WantsRemarks(args, 0) }

// WantsRemarks reports whether the arguments of a method that takes n ask for remarks.
func WantsRemarks(args mpack.Reader, n int) bool { return Wanted(args, n) && Wanted(args, n+1) }

// remarkIndex returns the position of the remark in the structs of a method's result.
func remarkIndex(m *service.Method) int {
	t := structOf(m)
	return len(t.Fields()) + len(fields[t.Name])
}

// AppendWithRemark reads a struct of a method's result, and appends it with a remark.
func AppendWithRemark(b []byte, d *mpack.Decoder, m *service.Method, remark string) []byte {
	n, index := d.Array(), remarkIndex(m)
	b = mpack.AppendArrayHeader(b, index+1)
	for i := 0; i < n && d.Err() == nil; i++ {
		field := mpack.Read(d, (*mpack.Reader).Object)
		if i < index {
			b = append(b, field...)
		}
	}

	for range index - n {
		b = mpack.AppendNil(b)
	}
	return mpack.AppendRaw(b, remark)
}
