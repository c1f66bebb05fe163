// Package workload defines how a server reports its load to proxies.
//
// A recommended model learns best if one server gets all examples in their order. Proxies therefore spread its calls
// only while they are too many for one server. No proxy sees the calls of the others, so the servers measure them.
package workload

import (
	"bytes"
	"crypto/sha256"
	"time"

	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// Method takes no arguments, and returns an encoded Report.
const Method = "__workload__"

// Class says how the calls of a method relate to the model's learning server.
type Class uint8

// The classes of calls.
const (
	Other      Class = iota // no server is better for these calls than another
	Query                   // the calls should reflect the latest updates
	Prediction              // the server that answers later learns the label
	Choice                  // like Prediction, but changes the model, so it cannot be hedged
	Update                  // the server learns from the calls
	Classes                 // the number of classes
)

// ClassOf returns the class of a method of the service s.
func ClassOf(s *service.Service, m *service.Method) Class {
	// The other updates of anomaly go to the owner of their series or row.
	if s.Type == "anomaly" && m.Name == "add_bulk" {
		return Update
	}

	if s.Type == "burst" {
		return burstClasses[m.Name]
	}

	supervised := s.Type == "classifier" || s.Type == "regression"
	benefits := supervised || s.Type == "bandit"
	oneServer := m.Routing == service.Random || m.Routing == service.Issuer
	switch {
	case !benefits || !oneServer || m.Name == "get_config":
		return Other
	case m.Name == attemptid.Predict:
		return Prediction
	case m.Name == "choose" || m.Name == "choose_among":
		return Choice
	case m.Role == service.Write:
		return Update
	case supervised:
		return Query
	}
	return Other
}

// burstClasses has the methods of burst whose class is not Other.
var burstClasses = map[string]Class{
	"count_documents": Update,
	"get_result":      Query, "get_result_at": Query,
	"get_all_bursted_results": Query, "get_all_bursted_results_at": Query,
}

// Writes reports whether the calls of the class change the model.
func (c Class) Writes() bool { return c == Choice || c == Update }

// Waits reports whether the calls of the class leave a datum on their server, which waits for its label or reward.
func (c Class) Waits() bool { return c == Prediction || c == Choice }

// LearnsBestOnOneServer reports whether models learn better on one server than on several, given the member "method" of their
// configuration. The original's methods are spread as the original spreads them.
func LearnsBestOnOneServer(method string) bool { return method == "adaptive" || method == "tails" }

// CompareServers compares the addresses of two servers of a cluster in the order of preference for its learning server.
// The order differs between clusters, and that of two servers does not depend on the others (rendezvous hashing).
func CompareServers(cluster, a, b string) int {
	rankA := sha256.Sum256([]byte(cluster + "\x00" + a))
	rankB := sha256.Sum256([]byte(cluster + "\x00" + b))
	return bytes.Compare(rankA[:], rankB[:])
}

// Report describes the load of one server.
type Report struct {
	// AlwaysSpread is set if the model's calls go to all servers at any load.
	AlwaysSpread bool
	// Crowded is set if the server is near its limit of predictions that wait for labels.
	Crowded bool
	// Learning is the total processor time that the server has needed for calls that write, and Querying that for
	// predictions and queries. Both start again at 0 after twelve days.
	Learning, Querying time.Duration
	// SeveralSources is set if the recent updates have come from several connections at the same time.
	SeveralSources bool
}

// An encoded Report is one number. From its lowest bit up, it has two flags, the two times in milliseconds, and two more
// flags. processorTimeBit is always set, because proxies of release 1.10.0 do not trust the times without it.
const (
	alwaysSpreadBit   = 1
	crowdedBit        = 2
	timeBits          = 30
	timeMask          = 1<<timeBits - 1
	learningShift     = 2
	queryingShift     = learningShift + timeBits
	processorTimeBit  = 1 << (queryingShift + timeBits)
	severalSourcesBit = processorTimeBit << 1
)

// Encode returns the result of Method.
func (r Report) Encode() uint64 {
	n := uint64(processorTimeBit)
	if r.AlwaysSpread {
		n |= alwaysSpreadBit
	}
	if r.Crowded {
		n |= crowdedBit
	}
	if r.SeveralSources {
		n |= severalSourcesBit
	}
	n |= uint64(r.Learning.Milliseconds()) & timeMask << learningShift
	n |= uint64(r.Querying.Milliseconds()) & timeMask << queryingShift
	return n
}

// Decode returns the report in a result of Method.
func Decode(n uint64) Report {
	return Report{
		AlwaysSpread:   n&alwaysSpreadBit != 0,
		Crowded:        n&crowdedBit != 0,
		SeveralSources: n&severalSourcesBit != 0,
		Learning:       time.Duration(n>>learningShift&timeMask) * time.Millisecond,
		Querying:       time.Duration(n>>queryingShift&timeMask) * time.Millisecond,
	}
}
