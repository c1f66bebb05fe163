package learner

import (
	"errors"
	"testing"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// A gateway that has not noticed that a port belongs to another model must not train that one.
func TestMisrouted(t *testing.T) {
	const relayed = 1 << 31
	node, stamp := cert.Caller{Name: "m1", Role: cert.Node}, manifest.Stamp{Epoch: 1}
	for _, test := range []struct {
		name   string
		id     uint32
		caller cert.Caller
		want   bool
	}{
		{"mail", relayed, node, false},
		{"classifier/mail", relayed, node, false},
		{string(stamp.Append([]byte("mail"))), relayed, node, false},
		{"shop", relayed, node, true},
		{"regression/mail", relayed, node, true},
		{string(stamp.Append([]byte("shop"))), relayed, node, true},
		{"shop", 1, node, false},
		{"shop", relayed, cert.Caller{Role: cert.Node}, false}, // a client of an open cluster with random ids
		{"shop", relayed, cert.Caller{Name: "billing", Role: "write"}, false},
	} {
		params, _ := rpc.AppendArgs(nil, test.name)
		mail := &misroutedCallDetector{cluster: activity.Cluster{Type: "classifier", Name: "mail"}}
		err := mail.rejectCallForOtherModel(&rpc.Request{ID: test.id, Caller: test.caller, Params: params}, lifecycle.Update)
		if got := errors.Is(err, lifecycle.ErrMisrouted); got != test.want {
			t.Errorf("%q with the id %d from %v: %t", test.name, test.id, test.caller, got)
		}
	}
}
