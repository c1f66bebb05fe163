// Package calltest makes random but valid calls of all services, for tests that
// compare what two servers have learned. The same seed gives the same calls.
package calltest

import (
	"math"
	"math/rand/v2"
	"strconv"

	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Call is a call of a method. Params is the MessagePack array of its arguments with
// the name of a cluster.
type Call struct {
	Method *service.Method
	Params []byte
}

// Args returns the MessagePack array of the arguments without the cluster's name.
func (c *Call) Args() []byte {
	r := mpack.NewReader(c.Params)
	if _, err := r.ArrayHeader(); err != nil {
		panic(err)
	}
	if err := r.Skip(); err != nil {
		panic(err)
	}
	return append(mpack.AppendArrayHeader(nil, len(c.Method.Args)), r.Rest()...)
}

// Key returns the first argument of a call whose method is hashed.
func (c *Call) Key() string {
	r := mpack.NewReader(c.Args())
	if _, err := r.ArrayHeader(); err != nil {
		panic(err)
	}
	key, err := r.String()
	if err != nil {
		panic(err)
	}
	return key
}

// Ids is the number of distinct ids of rows, nodes and keys. The ids count from 0.
const Ids = 12

// Source makes calls of one service.
type Source struct {
	random  *rand.Rand
	service *service.Service
	updates []*service.Method
	reads   []*service.Method
	pos     float64 // position of the last document in the stream
}

// New returns a source of calls of the service with a type.
func New(typ string, seed uint64) *Source {
	s, ok := service.Lookup(typ)
	if !ok {
		panic("calltest: there is no service " + typ)
	}
	x := &Source{random: rand.New(rand.NewPCG(seed, 1)), service: s}
	for i := range s.Methods {
		switch m := &s.Methods[i]; {
		case m.Name == "get_evaluation" || m.Name == "get_anomalies" || m.Name == "predict" || m.Result.Name == "choice" ||
			m.Routing == service.Issuer || m.Role == service.Node:
			// Evaluations, the latest anomalies, predictions and open choices are not part of the model.
		case m.Role == service.Read:
			x.reads = append(x.reads, m)
		default:
			x.updates = append(x.updates, m)
		}
	}
	return x
}

// Update returns a call that may change the model. Few of them delete anything.
func (x *Source) Update() Call {
	for {
		m := x.updates[x.random.IntN(len(x.updates))]
		if m.Name == "clear" && x.random.IntN(20) > 0 || m.Deletes && x.random.IntN(4) > 0 {
			continue
		}
		return x.call(m)
	}
}

// Reads returns a call of each method that reads.
func (x *Source) Reads() []Call {
	calls := make([]Call, len(x.reads))
	for i, m := range x.reads {
		calls[i] = x.call(m)
	}
	return calls
}

func (x *Source) call(m *service.Method) Call {
	b := mpack.AppendArrayHeader(nil, 1+len(m.Args))
	b = mpack.AppendRaw(b, "")
	for i := range m.Args {
		b = x.value(b, m.Args[i].Name, m.Args[i].Type)
	}
	return Call{m, b}
}

// value appends a random value for an argument or member. There are few different ids,
// so that many calls concern the same ones.
func (x *Source) value(b []byte, name string, t *service.Type) []byte {
	switch t.Kind {
	case service.String:
		return mpack.AppendRaw(b, x.text(name))
	case service.Bool:
		return mpack.AppendBool(b, x.random.IntN(2) == 0)
	case service.Int32, service.Uint32, service.Uint64:
		if name == "centrality_type" {
			return mpack.AppendInt(b, 0)
		}
		return mpack.AppendInt(b, int64(x.random.IntN(20)))
	case service.Float, service.Double:
		return mpack.AppendFloat64(b, x.number(name))
	case service.Datum:
		d := x.datum()
		return d.Append(b)
	case service.List:
		n := x.random.IntN(4)
		switch {
		case name == "edge_query" || name == "node_query":
			n = x.random.IntN(2)
		case x.random.IntN(8) == 0:
			n = 20 + x.random.IntN(60) // servers learn long lists in parts
		}
		b = mpack.AppendArrayHeader(b, n)
		for range n {
			b = x.value(b, name, t.Elem)
		}
		return b
	case service.Map:
		n := x.random.IntN(3)
		b = mpack.AppendMapHeader(b, n)
		for i := range n {
			b = mpack.AppendRaw(b, "key"+strconv.Itoa(i))
			b = x.value(b, name, t.Elem)
		}
		return b
	default:
		b = mpack.AppendArrayHeader(b, len(t.Fields()))
		for _, f := range t.Fields() {
			b = x.value(b, f.Name, f.Type)
		}
		return b
	}
}

func (x *Source) text(name string) string {
	n := x.random.IntN(Ids)
	switch name {
	case "label", "new_label", "target_label", "arm_id", "player_id":
		return name[:1] + strconv.Itoa(n%4)
	case "keyword":
		return words[n%4]
	case "text":
		return x.words()
	case "from_id":
		return "key0"
	case "to_id", "property":
		return "v" + strconv.Itoa(n%2)
	}
	return strconv.Itoa(n) // ids of rows, nodes and keys
}

func (x *Source) number(name string) float64 {
	switch name {
	case "reward":
		return float64(x.random.IntN(2))
	case "scaling_param", "gamma":
		return 1.1 + x.random.Float64()
	case "pos":
		x.pos += 3 * x.random.Float64()
		return x.pos
	case "rate":
		return 0.5
	}
	return math.Round(x.random.NormFloat64()*100) / 16
}

var words = []string{"red", "green", "blue", "black", "white", "apple", "pear", "plum", "cherry", "fig"}

func (x *Source) words() string {
	text := ""
	for range 1 + x.random.IntN(6) {
		text += words[x.random.IntN(len(words))] + " "
	}
	return text
}

func (x *Source) datum() *datum.Datum {
	d := &datum.Datum{}
	if x.random.IntN(4) > 0 {
		d.Strings = append(d.Strings, datum.Pair{Key: []byte("text"), Value: []byte(x.words())})
	}
	for i := range x.random.IntN(4) {
		d.Nums = append(d.Nums, datum.Num{Key: []byte("n" + strconv.Itoa(i)), Value: x.number("")})
	}
	return d
}
