// Package role has the roles of callers, which determine what they may call.
package role

// Role is what a caller may do, or what a method requires. Compare roles with Includes, not by their numbers.
type Role uint8

// The roles. Package rpc/service exports their numbers, so these cannot change.
const (
	None  Role = iota // no methods
	Read              // methods that change nothing
	Write             // methods that change the model with new data
	Admin             // methods that save, replace or delete a whole model, and start or stop servers
	Node              // methods that servers call on each other
	Query             // less than Read: a model's answers, but not the rows that it has learned
)

// OfClients lists the roles for which ForClients is true, for messages.
const OfClients = "query, read, write or admin"

var (
	names = [...]string{None: "none", Query: "query", Read: "read", Write: "write", Admin: "admin", Node: "node"}
	ranks = [...]int{None: 0, Query: 1, Read: 2, Write: 3, Admin: 4, Node: 5}
)

// String returns the role's name, as in certificates and options.
func (r Role) String() string { return names[r] }

// Includes reports whether r may do everything that another role may.
func (r Role) Includes(other Role) bool { return ranks[r] >= ranks[other] }

// ForClients reports whether a token or a client's certificate can have the role.
func (r Role) ForClients() bool { return r != None && r != Node }

// Parse returns the role with a name, or None.
func Parse(name string) Role {
	for r := range names {
		if names[r] == name {
			return Role(r)
		}
	}
	return None
}
