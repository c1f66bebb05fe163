package service

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Role is an access level. Each method has one, which a caller needs in order to call it.
type Role = role.Role

// The roles that a method can require of its callers.
const (
	Read  = role.Read  // changes nothing
	Write = role.Write // changes the model with new data
	Admin = role.Admin // saves, replaces or deletes a whole model
	Node  = role.Node  // servers call it on each other
)

// Routing is how a proxy chooses the servers for a call.
type Routing uint8

// The ways in which a proxy chooses the servers for a call.
const (
	// Random sends a call to any one active server.
	Random Routing = iota
	// Broadcast sends a call to all active servers.
	Broadcast
	// Hashed sends a call to the servers that own the key in its first argument, according to the hash ring.
	Hashed
	// Issuer sends a call to the server that generated the id in its first argument.
	Issuer
	// Internal methods are not forwarded by proxies. Only servers call them, on each other.
	Internal
)

// Lock is how a method locks the model.
type Lock uint8

// The modes in which a method locks the model. Update is for methods that change the model, and Analysis for those that
// only read it. None means that the handler locks the model itself.
const (
	None Lock = iota
	Update
	Analysis
)

// Aggregation is how a proxy combines the results of several servers.
type Aggregation uint8

// The ways in which a proxy combines the results of several servers.
const (
	Pass     Aggregation = iota // the first answer to arrive
	AllAnd                      // logical and
	AllOr                       // logical or
	Merge                       // union of maps, later answers override
	Evaluate                    // sum of evaluations; see EngineRules
	Pool                        // thresholds for the answers of all servers; see EngineRules
)

// Field is an argument, a result or a member of a struct.
type Field struct {
	// Name is the name in the protocol's original definition.
	Name string
	Type *Type

	// Doc describes the field in one sentence.
	Doc string
}

// Method is one method of a service.
type Method struct {
	Name string

	// Doc describes the method in one sentence.
	Doc string

	// Args lists the arguments after the cluster's name, which every method takes first, except for those that Unnamed
	// returns.
	Args    []Field
	Result  Field
	Role    Role
	Routing Routing

	// Copies is the number of servers to which a Hashed method is sent.
	Copies int

	// Doubles is set if the method is instead sent to two servers in a cluster whose manifest gives each key two owners.
	// An update then gets a tag; see package updateid.
	Doubles bool
	Lock    Lock

	// Counts is set if a call counts as an update of the model. A server can be configured to start a MIX after a
	// certain number of updates.
	Counts bool

	// Deletes is set if the method only deletes data.
	Deletes     bool
	Aggregation Aggregation
	// Commits is set for a Broadcast method whose calls no server may miss. In a cluster with a manifest (see package
	// manifest), proxies send such a call to only one server. That server distributes the call to all others, together
	// with the result of a MIX.
	Commits bool
	// Query is set if callers with the restricted role query may call the method, too. The method must have the role
	// Read.
	Query bool
}

// Leaving is the error of a server that is leaving its cluster and no longer
// learns. The call was not executed, and can be sent to another server.
const Leaving = outcome.LeavingText

// Restoring and NotLearning are prefixes of error messages from a server with a state directory. Restoring means that
// it is not ready yet. NotLearning means that it cannot record changes, and answers only queries.
const (
	Restoring   = outcome.RestoringText
	NotLearning = outcome.NotLearningText
)

// NotReady is the prefix of the error message from a server that cannot answer correctly at present, for example
// because it lacks its cluster's model. The reason follows. The call was not executed.
const NotReady = outcome.NotReadyText

// NotExecuted is the suffix of a NotLearning error message if the call has had no effect, so that it can be retried.
const NotExecuted = outcome.NotExecuted

// NotEvaluated is the error of get_evaluation if the server does not measure how good its answers are.
const NotEvaluated = outcome.NotEvaluatedText

// Service declares the RPC methods of one type of engine, such as the classifier.
type Service struct {
	// Type names the service, as in the program name juba<type> and in the paths in the coordination service.
	Type string

	// Doc describes the service in one sentence.
	Doc string

	// Usage says what the service's server program does, for lists of commands.
	Usage string

	// Ring is set if the service's servers register on the consistent hash ring, which assigns keys to servers.
	Ring bool

	// IDs is set if the service's servers generate ids that are unique in their cluster.
	IDs bool

	// Divided is set if each server of a cluster has data that the others lack, even after a MIX.
	Divided bool
	Methods []Method
}

// RoleOf returns the role that a caller of method needs. Besides the methods of s, RoleOf knows the methods that tools
// and proxies call on every server. Any other name requires the role Node.
func (s *Service) RoleOf(method string) Role {
	if m, ok := s.Method(method); ok {
		if m.Role == Node && m.Routing != Internal { // a proxy needs no higher role than for the client's call
			return Write
		}
		return m.Role
	}
	for _, m := range unnamedMethods {
		if m.Name == method {
			return m.Role
		}
	}
	switch method {
	// The HTTP overview, proxies, "jubatus model compare" and consumers of topics call these.
	case "get_activity", "get_manifest", "get_trial", "get_positions":
		return Read
	// "jubatus cluster check" calls these. So do servers, even while they have withdrawn from their cluster because of
	// a fault.
	case "check_health", "probe_link":
		return Read
	// Clients that call predict also call this method, so it needs the same role.
	case "discard_predictions":
		return Read
	// Proxies and consumers of topics call these.
	case "missed_updates", "set_positions":
		return Write
	// "jubatus model" calls these.
	case "list_versions", "read_version", "keep_version", "restore_version", "copy_model", "upload_model":
		return Admin
	// Proxies and jubactl call this.
	case "mix_before_save":
		return Admin
	}
	return Node
}

// Grows reports whether calls of the method can make the model larger.
func (m *Method) Grows() bool {
	return (m.Role == Write || m.Role == Node) && m.Lock != Analysis && !m.Deletes
}

// Public reports whether method is one of s.Methods or of Common, and is meant for clients rather than for other nodes.
func (s *Service) Public(method string) bool {
	m, ok := s.Method(method)
	return ok && m.Role != Node
}

// Doubles reports whether the service's keys have one owner in some clusters and two in others; see Method.Doubles.
func (s *Service) Doubles() bool {
	return slices.ContainsFunc(s.Methods, func(m Method) bool { return m.Doubles })
}
