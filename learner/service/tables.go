package service

// Services returns all services by type. The caller must not modify them.
func Services() []*Service { return services }

// Lookup returns the service with the given type.
func Lookup(typ string) (*Service, bool) {
	for _, s := range services {
		if s.Type == typ {
			return s, true
		}
	}
	return nil, false
}

// Common returns the methods that all services have. The caller must not modify
// them.
func Common() []Method { return common }

// Unnamed returns the methods that do not take a cluster's name and that only
// some processes have: do_mix on servers in a cluster and get_proxy_status on
// proxies. The caller must not modify them.
func Unnamed() []Method { return unnamed }

// Method returns a method by name, including common ones.
func (s *Service) Method(name string) (*Method, bool) {
	for i := range s.Methods {
		if s.Methods[i].Name == name {
			return &s.Methods[i], true
		}
	}
	for i := range common {
		if common[i].Name == name {
			return &common[i], true
		}
	}
	return nil, false
}

// Types for writing the tables: the arguments and the result of a method.
type (
	args   []entry
	result = entry
)

// query returns a method that only reads, on any one server.
func query(name, doc string, a args, r result) Method {
	return Method{Name: name, Doc: doc, Args: fields(a), Result: r.field(), Role: Read, Routing: Random, Lock: Analysis}
}

// learn returns a method that writes, on any one server.
func learn(name, doc string, a args, r result) Method {
	return Method{Name: name, Doc: doc, Args: fields(a), Result: r.field(), Role: Write, Routing: Random,
		Lock: Update, Counts: true}
}

// everywhere returns a method that writes, on all servers.
func everywhere(name, doc string, a args, r result, merge Aggregation) Method {
	m := learn(name, doc, a, r)
	m.Routing, m.Aggregation = Broadcast, merge
	return m
}

// committed is like everywhere for a method whose calls no server may miss.
func committed(name, doc string, a args, r result, merge Aggregation) Method {
	m := everywhere(name, doc, a, r, merge)
	m.Commits = true
	return m
}

// keyed returns a method that reads the data of a key, its first argument, on
// the servers of that key.
func keyed(name string, copies int, doc string, a args, r result) Method {
	m := query(name, doc, a, r)
	m.Routing, m.Copies = Hashed, copies
	return m
}

// keyedLearn is like keyed for a method that writes.
func keyedLearn(name string, copies int, doc string, a args, r result, merge Aggregation) Method {
	m := learn(name, doc, a, r)
	m.Routing, m.Copies, m.Aggregation = Hashed, copies, merge
	return m
}

// collected is like query for a method that calls all servers and merges their
// maps.
func collected(name, doc string, a args, r result) Method {
	m := query(name, doc, a, r)
	m.Routing, m.Aggregation = Broadcast, Merge
	return m
}

// evaluated returns the method get_evaluation, which all servers answer.
func evaluated(doc, typ string) Method {
	m := open(query("get_evaluation", doc, nil, result{"evaluation", typ, "How good the answers were."}))
	m.Routing, m.Aggregation = Broadcast, Evaluate
	return m
}

// issued returns a method that writes, on the server that issued an id, its first
// argument.
func issued(name, doc string, a args, r result) Method {
	m := learn(name, doc, a, r)
	m.Routing = Issuer
	return m
}

// internal returns a method that servers call on each other.
func internal(name, doc string, a args, r result) Method {
	m := learn(name, doc, a, r)
	m.Role, m.Routing = Node, Internal
	return m
}

// asked is like internal for a method that only reads.
func asked(name, doc string, a args, r result) Method {
	m := query(name, doc, a, r)
	m.Role, m.Routing = Node, Internal
	return m
}

// open returns m so that the role query may call it. Its result must have no values of learned rows,
// except for those that package redact removes.
func open(m Method) Method {
	m.Query = true
	return m
}

// admin returns m with the role Admin.
func admin(m Method) Method {
	m.Role = Admin
	return m
}

// unlocked returns m for a handler that locks the model itself, only for the
// local part of its work.
func unlocked(m Method) Method {
	m.Lock = None
	return m
}

// uncounted returns m so that it does not count as an update, as in the
// original for weights and graphs. Mixing by count depends on this.
func uncounted(m Method) Method {
	m.Counts = false
	return m
}

// deleting returns m for a method that only deletes data.
func deleting(m Method) Method {
	m.Deletes = true
	return m
}

// done is the result of methods that either succeed or fail.
var done = result{"done", "bool", "True."}

// clearMethod returns the method clear, which all services have.
func clearMethod(doc string) Method {
	return deleting(admin(everywhere("clear", doc, nil, done, AllAnd)))
}

var common = []Method{
	open(query("get_config", "Returns the configuration.", nil,
		result{"config", "string", "The configuration's JSON text, as it was given."})),
	admin(collected("save", "Saves the model to a file on each server.",
		args{{"id", "string", "A name for the file, of printable ASCII characters without a slash."}},
		result{"paths", "{string: string}", "The path of the file on each server."})),
	// load locks the model itself, after decoding the file.
	admin(unlocked(everywhere("load", "Replaces the model by the one that was last saved with an id.",
		args{{"id", "string", "The name given to save."}}, done, AllAnd))),
	open(collected("get_status", "Returns the state of each server: its version, options, memory and model.", nil,
		result{"status", "{string: {string: string}}", "For each server, its values by name."})),
}

var unnamed = []Method{
	{Name: "do_mix", Doc: "Starts a MIX and waits for its end; only servers in a cluster have this method.",
		Result: done.field(), Role: Admin, Routing: Internal},
	{Name: "get_proxy_status", Doc: "Returns the state of a proxy: its version, options, memory and counts of calls.",
		Result: result{"status", "{string: {string: string}}", "For the proxy, its values by name."}.field(),
		Role:   Read, Query: true, Routing: Internal},
}
