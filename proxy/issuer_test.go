package proxy

import (
	"errors"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// issuedKey has the length of the keys that servers make.
var issuedKey = strings.Repeat("0", wire.PredictionKeyLength)

// An id leads only to an active server that has issued it. Its datum counts as gone only if the roster says that the issuer has left.
func TestFindIssuer(t *testing.T) {
	at := func(port int) coord.Identity { return coord.Identity{Host: "10.0.0.1", Port: port} }
	actives := []*backend{{id: at(1)}, {id: at(2)}}
	members := manifest.Manifest{}.
		Admit(manifest.Server{Identity: at(1), ID: "A", Disk: true}, nil).
		Admit(manifest.Server{Identity: at(3), ID: "C", Disk: true}, nil)
	roster := members.Placement()
	legacy := manifest.Manifest{Legacy: true}.Placement()

	for name, test := range map[string]struct {
		roster *manifest.Placement
		port   int // at the time of issue
		member string

		want       *backend
		left, away bool
	}{
		"a member":                       {roster: roster, port: 1, member: "A", want: actives[0]},
		"it has moved":                   {roster: roster, port: 2, member: "A", want: actives[0]},
		"it is away":                     {roster: roster, port: 3, member: "C", away: true},
		"it has left":                    {roster: roster, port: 4, member: "D", left: true},
		"another member has its address": {roster: roster, port: 1, member: "D", left: true},
		"a server without a disk":        {roster: roster, port: 2, want: actives[1]},
		"one that is away":               {roster: roster, port: 3, away: true},
		"one that has left":              {roster: roster, port: 4, left: true},
		"the roster is not known":        {port: 2, member: "B", want: actives[1]},
		"a cluster without a manifest":   {roster: legacy, port: 2, member: "B", want: actives[1]},
		"an unknown address":             {roster: legacy, port: 4, away: true},
		"it is away, like the roster":    {port: 3, member: "C", away: true},
	} {
		id := wire.Issuer{Address: at(test.port).String(), Member: test.member}.ID(issuedKey)
		got, err := findServerByPredictionID("c", actives, test.roster, []byte(id))
		if got != test.want || (err == nil) != (test.want != nil) {
			t.Errorf("%s: got %v, %v", name, got, err)
			continue
		}

		away := err != nil && outcome.Has(outcome.OfText(err.Error()), outcome.NotReady)
		if errors.Is(err, errIssuerLeft) != test.left || away != test.away {
			t.Errorf("%s: got %v", name, err)
		}
	}

	if _, err := findServerByPredictionID("c", nil, roster, []byte("10.0.0.1_4-D.0")); !outcome.Has(err, outcome.NoServer) {
		t.Errorf("without active servers: got %v", err)
	}
}

// A label is executed at most once, by the server that has its datum. The datum is reported as gone only if no server may have it.
func TestLabelFindsItsDatum(t *testing.T) {
	lacks := func(x *testRing, events ...string) {
		for _, event := range events {
			x.fail(event, always, outcome.NoPrediction)
		}
	}
	leaves := func(x *testRing) {
		x.publish(x.first.Forget(x.member(0)), 0, 1, 2)
		x.activate(1, 2)
	}

	for name, test := range map[string]struct {
		arrange func(*testRing)
		want    *outcome.Kind // nil for success
		events  string
	}{
		"the issuer has it":      {func(*testRing) {}, nil, "label0"},
		"it has handed it over":  {func(x *testRing) { lacks(x, "label0", "label1") }, nil, "label2"},
		"no server has it":       {func(x *testRing) { lacks(x, "label0", "label1", "label2") }, outcome.NoPrediction, ""},
		"the issuer is starting": {func(x *testRing) { x.fail("label0", 1, outcome.Restoring) }, outcome.Restoring, ""},
		"it is about to leave":   {func(x *testRing) { x.activate(1, 2) }, nil, "label0"},
		"it has left":            {leaves, nil, "label1"},
		"it is handing it over": {func(x *testRing) {
			x.fail("label0", 3, outcome.Leaving)
			lacks(x, "label0")
		}, nil, "label1"},
		"it is away": {func(x *testRing) {
			x.activate(1, 2)
			x.kill(0)
			lacks(x, "label1", "label2")
		}, outcome.NotReady, ""},
		"its heir is away": {func(x *testRing) {
			leaves(x)
			x.activate(1)
			lacks(x, "label1")
		}, outcome.NotReady, ""},
		"its heir has withdrawn": {func(x *testRing) {
			lacks(x, "label0", "label2")
			x.backend(1).withdrawn.Store(true)
		}, outcome.NotReady, ""},
		"its heir is starting": {func(x *testRing) {
			lacks(x, "label0", "label2")
			x.fail("label1", 1, outcome.Restoring)
		}, outcome.Restoring, ""},
		"another server is starting": {func(x *testRing) {
			lacks(x, "label0")
			x.fail("label1", 1, outcome.Restoring)
		}, nil, "label2"},
		"its heir loads a model": {func(x *testRing) {
			lacks(x, "label0", "label2")
			x.fail("label1", 3, outcome.Replacing)
		}, nil, "label1"},
		"its heir never becomes ready": {func(x *testRing) {
			lacks(x, "label0", "label2")
			x.fail("label1", always, outcome.Replacing)
		}, outcome.NotReady, ""},
	} {
		onRing(t, name, "classifier", 0, func(x *testRing) {
			x.activate(0, 1, 2)
			test.arrange(x)

			if err := x.label(issuedKey); !hasKind(err, test.want) {
				x.Errorf("got %v, want %v", err, test.want)
			}
			x.expect(test.events)
		})
	}
}

// hasKind reports whether the error of a call has a kind. A nil kind stands for success.
func hasKind(err error, kind *outcome.Kind) bool {
	if kind == nil {
		return err == nil
	}
	return outcome.Has(err, kind)
}

// label labels a prediction of server 0.
func (x *testRing) label(key string) error {
	id := wire.Issuer{Address: x.servers[0].id.String(), Member: x.member(0)}.ID(key)
	_, err := x.client.CallArgs(x.Context(), "label", "c", id, "spam")
	return err
}

// The search for a datum ends at a server that may have executed the label, and does not begin for a key that no server has made.
func TestSearchForADatumEnds(t *testing.T) {
	for name, test := range map[string]struct {
		key          string
		issuer, heir error
		want, events string
	}{
		"the issuer's connection is lost": {issuedKey, errLost, nil, isUnsure, "label0"},
		"an heir's connection is lost":    {issuedKey, outcome.NoPrediction, errLost, isUnsure, "label1"},
		"the key is made up":              {"7f", outcome.NoPrediction, nil, isRefused, ""},
	} {
		onRing(t, name, "classifier", 0, func(x *testRing) {
			x.activate(0, 1, 2)
			x.fail("label0", 1, test.issuer)
			x.fail("label1", 1, test.heir)

			if err := x.label(test.key); outcomeOf(err) != test.want {
				x.Errorf("got %v, want %s", err, test.want)
			}
			x.expect(test.events)
		})
	}
}
