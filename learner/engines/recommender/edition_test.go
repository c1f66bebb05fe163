package recommender

import (
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
)

// In edition 2, rows are compared in standard deviations, but keep their values.
func TestStandardizedRows(t *testing.T) {
	call := goldentest.InProcess(goldentest.Build(t, New, `{"edition":2,"method":"euclid"}`, goldentest.Env(false)))
	parse := func(text string) goldentest.Value {
		v, err := goldentest.ParseJSON([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	for _, c := range []struct{ method, params, want string }{
		{"calc_similarity", `[[[["t","a b"]],[],[]], [[["t","b a"]],[],[]]]`, `1.0`},
		{"update_row", `["a", [[],[["height",1.5],["income",20000.0]],[]]]`, `true`},
		{"update_row", `["b", [[],[["height",2.0],["income",9.0]],[]]]`, `true`},
		{"update_row", `["b", [[],[["income",0.0]],[]]]`, `true`},
		{"decode_row", `["b"]`, `[[],[["height",2.0],["income",0.0]],[]]`},
		{"similar_row_from_datum", `[[[],[["height",1.5],["income",7500.0]],[]], 2]`, `[["a",-1.25],["b",-2.1360009363293826]]`},
		{"similar_row_from_datum", `[[[],[["height",2.0],["income",0.0]],[]], 1]`, `[["b",-0.0]]`},
		// The coordinates are -1 and 1, or 1 and -1, and those of presence have the length 1.
		{"calc_l2norm", `[[[],[["height",2.0],["income",0.0]],[]]]`, `1.7320508075688772`},
		{"calc_similarity", `[[[],[["height",1.5],["income",20000.0]],[]], [[],[["height",2.0],["income",0.0]],[]]]`, `-0.3333333333333333`},
		// A missing income is not 0.
		{"update_row", `["c", [[],[["height",1.75]],[]]]`, `true`},
		{"complete_row_from_id", `["c"]`, `[[],[["height",1.75],["income",10000.0]],[]]`},
	} {
		out, err := call(c.method, goldentest.Append(nil, parse(c.params)))
		if err != nil {
			t.Fatal(c.method, err)
		}
		got, err := goldentest.Decode(out)
		if err == nil {
			err = goldentest.Compare(parse(c.want), got, goldentest.AsIs, 1e-12)
		}
		if err != nil {
			t.Errorf("%s %s: %v", c.method, c.params, err)
		}
	}
}
