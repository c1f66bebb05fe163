package wire

import "strings"

// This file encodes the ids of predictions and choices, which name the server that keeps their data.
//
// An id is ADDRESS-KEY or ADDRESS-MEMBER.KEY. The address is all before the last hyphen.

// MethodHandOver makes a server pass the data of its ids to a server of another cluster of its type. Its arguments are
// the names of both clusters.
const MethodHandOver = "hand_over_predictions"

// Issuer identifies the server that issued an id.
type Issuer struct {
	Address string // at the time of issue, such as 10.0.0.1_9199
	Member  string // its id in the roster; empty unless it has a state directory in a cluster
}

// ID returns the id for a key, which has neither hyphens nor dots.
func (s Issuer) ID(key string) string {
	if s.Member == "" {
		return s.Address + "-" + key
	}
	return s.Address + "-" + s.Member + "." + key
}

// IssuerOf returns the server that issued id, or false if id does not name one.
func IssuerOf(id string) (s Issuer, ok bool) {
	i := strings.LastIndexByte(id, '-')
	if i <= 0 {
		return Issuer{}, false
	}
	if member, _, found := strings.Cut(id[i+1:], "."); found {
		s.Member = member
	}
	s.Address = id[:i]
	return s, true
}

// PredictionKeyLength is the length of the keys that servers generate.
const PredictionKeyLength = 32

// PredictionKey returns the key of an id.
func PredictionKey(id string) string { return id[strings.LastIndexAny(id, "-.")+1:] }
