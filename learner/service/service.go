// Package service declares the eleven services as data: for each method its
// name, arguments, result and role, how a proxy routes it and combines several
// results, and how it locks the model. Learners register their handlers
// according to these tables. The proxy, HTTP, clients and documentation are
// derived from them, too.
//
// To read the tables, range over Services, the Methods of each and Common,
// which every service has, too. A Type describes a value on the wire, and
// Structs lists the types with names:
//
//	for _, s := range service.Services() {
//		for _, m := range slices.Concat(s.Methods, service.Common()) {
//			fmt.Printf("%s.%s: %s\n", s.Type, m.Name, m.Doc)
//			for _, a := range m.Args {
//				fmt.Printf("  %s %s: %s\n", a.Name, a.Type, a.Doc)
//			}
//			fmt.Printf("  returns %s %s: %s\n", m.Result.Name, m.Result.Type, m.Result.Doc)
//		}
//	}
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package service

import (
	"github.com/jubatus/jubatus-go/internal/role"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
)

// Role is the purpose of a method, and the role that a caller needs.
type Role = role.Role

// The roles.
const (
	Read  = role.Read  // changes nothing
	Write = role.Write // changes the model with new data
	Admin = role.Admin // saves, replaces or deletes a whole model
	Node  = role.Node  // servers call it on each other
)

// Routing is how a proxy chooses the servers for a call.
type Routing uint8

// The routings.
const (
	Random    Routing = iota // any one active server
	Broadcast                // all active servers
	Hashed                   // the servers that the ring names for the first argument
	Issuer                   // the server that issued the id in the first argument
	Internal                 // none: servers call it on each other
)

// Lock is how a method locks the model.
type Lock uint8

// The locks. None means that the handler locks the model itself.
const (
	None Lock = iota
	Update
	Analysis
)

// Aggregation is how a proxy combines the results of several servers.
type Aggregation uint8

// The aggregations.
const (
	Pass     Aggregation = iota // the first answer to arrive
	AllAnd                      // logical and
	AllOr                       // logical or
	Merge                       // union of maps, later answers override
	Evaluate                    // sum of evaluations, see package evaluation
)

// Field is an argument, a result or a member of a struct.
type Field struct {
	Name string // as in the protocol's original definition
	Type *Type
	Doc  string // one sentence
}

// Method is one method of a service.
type Method struct {
	Name        string
	Doc         string  // one sentence
	Args        []Field // after the cluster's name, which every method takes first
	Result      Field
	Role        Role
	Routing     Routing
	Copies      int // how many servers a hashed method goes to
	Lock        Lock
	Counts      bool // whether a call counts as an update
	Deletes     bool // whether it only deletes data
	Aggregation Aggregation
	// Commits is set for a Broadcast method whose calls a cluster with a manifest executes in a commit.
	// Proxies then send them to one server.
	Commits bool
	// Query is set for a method with the role Read that callers with the lower role query may call, too.
	Query bool
}

// Leaving is the error of a server that is leaving its cluster and no longer
// learns. The call was not executed, and can be sent to another server.
const Leaving = outcome.LeavingText

// Restoring and NotLearning begin the errors of a server with a state directory: it is not
// ready yet, or it cannot record changes, and answers only queries.
const (
	Restoring   = outcome.RestoringText
	NotLearning = outcome.NotLearningText
)

// NotReady begins the error of a server that cannot answer correctly at present, for example
// because it lacks its cluster's model. The reason follows. The call was not executed.
const NotReady = outcome.NotReadyText

// NotExecuted ends an error that begins with NotLearning if the call has had no effect.
const NotExecuted = outcome.NotExecuted

// NotEvaluated is the error of get_evaluation if the server does not evaluate
// its answers.
const NotEvaluated = outcome.NotEvaluatedText

// Service is one engine's interface.
type Service struct {
	Type    string // as in juba<type> and in the coordination tree
	Doc     string // one sentence
	Usage   string // what its server does, for lists of commands
	Ring    bool   // whether servers register on the hash ring
	IDs     bool   // whether servers generate ids that are unique in their cluster
	Divided bool   // whether each server of a cluster has data that the others lack, also after a MIX
	Methods []Method
}

// RoleOf returns the role that a method requires, also if it is in no table: nodes call
// such methods on each other.
func (s *Service) RoleOf(method string) Role {
	if m, ok := s.Method(method); ok {
		return m.Role
	}
	for _, m := range unnamedMethods {
		if m.Name == method {
			return m.Role
		}
	}
	switch method {
	case "get_activity", "get_manifest", "get_trial", "get_positions": // for HTTP's overview, proxies, "jubatus model compare" and consumers
		return Read
	case "check_health", "probe_link": // from "jubatus cluster check", and from servers that may have withdrawn
		return Read
	case "discard_predictions": // from callers of predict
		return Read
	case "missed_updates", "set_positions": // from proxies and consumers
		return Write
	case "list_versions", "read_version", "keep_version", "restore_version", "copy_model", "upload_model": // from "jubatus model"
		return Admin
	case "mix_before_save": // from proxies and jubactl
		return Admin
	}
	return Node
}

// Grows reports whether calls of the method can make the model larger.
func (m *Method) Grows() bool {
	return (m.Role == Write || m.Role == Node) && m.Lock != Analysis && !m.Deletes
}

// Public reports whether clients call a method of this name.
func (s *Service) Public(method string) bool {
	m, ok := s.Method(method)
	return ok && m.Role != Node
}
