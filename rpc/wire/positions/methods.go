package positions

import (
	"errors"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// The methods for consumers. They are in no service's table, so HTTP and the generated clients lack them.
var (
	// Get returns {server: state}.
	Get = service.Method{Name: "get_positions", Role: service.Read, Routing: service.Broadcast, Lock: service.Analysis, Aggregation: service.Merge}
	// Set only carries a Request. In a journal, its argument is the Map of the positions that a call has changed.
	Set = service.Method{Name: "set_positions", Role: service.Write, Routing: service.Random, Lock: service.Update}
)

// Methods returns Get and Set if topics can train the models of a service, and otherwise none.
func Methods(s *service.Service) []service.Method {
	switch s.Type {
	case "classifier", "regression", "anomaly", "clustering", "recommender":
		return []service.Method{Get, Set}
	}
	return nil
}

// Named reports whether a method is Get or Set.
func Named(method string) bool { return method == Get.Name || method == Set.Name }

// State is what a model reports to its consumers.
type State struct {
	// Model distinguishes the model from others of its name. It stays the same through rollbacks and promotions.
	Model string
	// Epoch changes when the model is replaced or cleared, and when a standalone server restarts. It is 0 if the model
	// stores no positions.
	Epoch     uint64
	Shared    bool // whether the model belongs to a cluster, in which one server may not know what another has learned
	Positions Map
}

// Append appends the result of Get for one server.
func (s State) Append(b []byte, server string) []byte {
	b = mpack.AppendRaw(mpack.AppendMapHeader(b, 1), server)
	b = mpack.AppendUint(mpack.AppendRaw(mpack.AppendArrayHeader(b, 4), s.Model), s.Epoch)
	return s.Positions.Append(mpack.AppendBool(b, s.Shared))
}

// ErrDisagree is the error for servers that are in different epochs, as during a rollback.
var ErrDisagree = errors.New("the servers do not have the same model yet")

// ReadState combines the states in a result of Get.
func ReadState(result []byte) (State, error) {
	all := State{Positions: Map{}}
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	for i := range d.Map() {
		var s State
		d.Skip()
		d.Fields(&s.Model, &s.Epoch, &s.Shared, s.Positions.Read)
		if err := d.Err(); err != nil {
			return all, err
		}
		if i > 0 && (s.Epoch != all.Epoch || s.Model != all.Model) {
			return all, ErrDisagree
		}
		all.Positions.Merge(s.Positions)
		s.Positions = all.Positions
		all = s
	}
	return all, d.Err()
}
