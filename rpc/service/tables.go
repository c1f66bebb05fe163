package service

// Services returns all services, sorted by their Type. The caller must not modify them.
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
func Common() []Method { return commonMethods }

// Unnamed returns the methods whose arguments do not begin with a cluster's name: do_mix on servers in a cluster, and
// get_proxy_status on proxies. The caller must not modify them.
func Unnamed() []Method { return unnamedMethods }

// Method returns the method with the given name. It searches s.Methods and the methods of Common.
func (s *Service) Method(name string) (*Method, bool) {
	for i := range s.Methods {
		if s.Methods[i].Name == name {
			return &s.Methods[i], true
		}
	}
	for i := range commonMethods {
		if commonMethods[i].Name == name {
			return &commonMethods[i], true
		}
	}
	return nil, false
}

// Types for writing the tables: the arguments and the result of a method.
type (
	argSpecs   []fieldSpec
	resultSpec = fieldSpec
)

// anyServerRead returns a method that only reads, and that proxies send to any one server.
func anyServerRead(name, doc string, a argSpecs, r resultSpec) Method {
	return Method{Name: name, Doc: doc, Args: toFields(a), Result: r.field(), Role: Read, Routing: Random, Lock: Analysis}
}

// anyServerWrite returns a method that updates the model, and that proxies send to any one server.
func anyServerWrite(name, doc string, a argSpecs, r resultSpec) Method {
	return Method{Name: name, Doc: doc, Args: toFields(a), Result: r.field(), Role: Write, Routing: Random,
		Lock: Update, Counts: true}
}

// broadcastWrite returns a method that updates the model on all servers. merge combines their results.
func broadcastWrite(name, doc string, a argSpecs, r resultSpec, merge Aggregation) Method {
	m := anyServerWrite(name, doc, a, r)
	m.Routing, m.Aggregation = Broadcast, merge
	return m
}

// reliableBroadcastWrite returns a method that updates the model on all servers, and whose calls no server may miss;
// see Method.Commits.
func reliableBroadcastWrite(name, doc string, a argSpecs, r resultSpec, merge Aggregation) Method {
	m := broadcastWrite(name, doc, a, r, merge)
	m.Commits = true
	return m
}

// readRoutedByKey returns a method that reads the data of the key in its first argument. Proxies send it to the key's
// owners on the ring. copies is the number of owners.
func readRoutedByKey(name string, copies int, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerRead(name, doc, a, r)
	m.Routing, m.Copies = Hashed, copies
	return m
}

// writeRoutedByKey returns a method that updates the data of the key in its first argument. Proxies send it to the
// key's owners on the ring, and combine their results with merge. copies is the number of owners.
func writeRoutedByKey(name string, copies int, doc string, a argSpecs, r resultSpec, merge Aggregation) Method {
	m := anyServerWrite(name, doc, a, r)
	m.Routing, m.Copies, m.Aggregation = Hashed, copies, merge
	return m
}

// markAsDoubling returns methods, of which those that are routed by a key are marked; see Method.Doubles.
func markAsDoubling(methods []Method) []Method {
	for i := range methods {
		methods[i].Doubles = methods[i].Routing == Hashed
	}
	return methods
}

// broadcastRead returns a method that only reads, and that proxies send to all servers. The proxy merges the maps that
// the servers return.
func broadcastRead(name, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerRead(name, doc, a, r)
	m.Routing, m.Aggregation = Broadcast, Merge
	return m
}

// newGetEvaluationMethod returns the method get_evaluation, which all servers answer. typ names the type of its result.
func newGetEvaluationMethod(doc, typ string) Method {
	m := allowQueryRole(anyServerRead("get_evaluation", doc, nil, resultSpec{"evaluation", typ, "How good the answers were."}))
	m.Routing, m.Aggregation = Broadcast, Evaluate
	return m
}

// pooledRead returns a method that only reads, and that proxies send to all servers. The proxy pools the thresholds that
// the servers return.
func pooledRead(name, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerRead(name, doc, a, r)
	m.Routing, m.Aggregation = Broadcast, Pool
	return m
}

// writeRoutedByID returns a method that updates the model on the server that issued the id in its first argument.
func writeRoutedByID(name, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerWrite(name, doc, a, r)
	m.Routing = Issuer
	return m
}

// internalWriteMethod returns a method that updates the model, and that only servers call on each other.
func internalWriteMethod(name, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerWrite(name, doc, a, r)
	m.Role, m.Routing = Node, Internal
	return m
}

// onlyForProxies returns m, marked so that clients lack it. Proxies call it in place of another method.
func onlyForProxies(m Method) Method {
	m.Role = Node
	return m
}

// internalReadMethod returns a method that only reads the model, and that only servers call on each other.
func internalReadMethod(name, doc string, a argSpecs, r resultSpec) Method {
	m := anyServerRead(name, doc, a, r)
	m.Role, m.Routing = Node, Internal
	return m
}

// allowQueryRole returns m, marked so that callers with the restricted role query may call it. Such callers
// must not see learned data, so the result of m must contain no values of learned rows, except for values that package
// redact removes.
func allowQueryRole(m Method) Method {
	m.Query = true
	return m
}

// requireAdminRole returns m with the role Admin.
func requireAdminRole(m Method) Method {
	m.Role = Admin
	return m
}

// markHandlerLocksModel returns m, marked so that its handler locks the model itself, only for the local part of its
// work.
func markHandlerLocksModel(m Method) Method {
	m.Lock = None
	return m
}

// notCountedAsUpdate returns m, marked so that its calls do not count as updates. That matters when the number of
// updates triggers a MIX. The original Jubatus does not count the calls of some methods of the weight and graph
// services either.
func notCountedAsUpdate(m Method) Method {
	m.Counts = false
	return m
}

// markAsOnlyDeletingData returns m, marked as a method that only deletes data.
func markAsOnlyDeletingData(m Method) Method {
	m.Deletes = true
	return m
}

// doneResult is the result of methods that either succeed or fail.
var doneResult = resultSpec{"done", "bool", "True."}

// newClearMethod returns the method clear, which all services have.
func newClearMethod(doc string) Method {
	return markAsOnlyDeletingData(requireAdminRole(broadcastWrite("clear", doc, nil, doneResult, AllAnd)))
}

var commonMethods = []Method{
	allowQueryRole(anyServerRead("get_config", "Returns the configuration.", nil,
		resultSpec{"config", "string", "The configuration's JSON text, as it was given."})),
	requireAdminRole(broadcastRead("save", "Saves the model to a file on each server.",
		argSpecs{{"id", "string", "A name for the file, of printable ASCII characters without a slash."}},
		resultSpec{"paths", "{string: string}", "The path of the file on each server."})),
	// load locks the model itself, after decoding the file.
	requireAdminRole(markHandlerLocksModel(broadcastWrite("load", "Replaces the model by the one that was last saved with an id.",
		argSpecs{{"id", "string", "The name given to save."}}, doneResult, AllAnd))),
	allowQueryRole(broadcastRead("get_status", "Returns the state of each server: its version, options, memory and model.", nil,
		resultSpec{"status", "{string: {string: string}}", "For each server, its values by name."})),
}

var unnamedMethods = []Method{
	{Name: "do_mix", Doc: "Starts a MIX and waits for its end; only servers in a cluster have this method.",
		Result: doneResult.field(), Role: Admin, Routing: Internal},
	{Name: "get_proxy_status", Doc: "Returns the state of a proxy: its version, options, memory and counts of calls.",
		Result: resultSpec{"status", "{string: {string: string}}", "For the proxy, its values by name."}.field(),
		Role:   Read, Query: true, Routing: Internal},
}
