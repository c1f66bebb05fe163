package evaluation

import "testing"

// Merge accepts or refuses any bytes, and what it returns can be merged again.
func FuzzMerge(f *testing.F) {
	c := newClock()
	a, v, r := NewAnswers(c.env()), NewValues(c.env()), NewRewards(c.env())
	a.Add([]byte("a"), Answer{Label: "b", Loss: 1})
	a.Add([]byte("b"), Answer{Label: "b", Right: true})
	v.Add(1, Estimate{Value: 2})
	r.Add(Pull{Reward: 3})
	for _, result := range [][]byte{a.Append(nil), v.Append(nil), r.Append(nil), {0xc0}} {
		f.Add(result, result)
	}
	for _, newServer := range serverKinds {
		s := newServer(c.clusterEnv())
		s.learn(1)
		f.Add(s.respond(true), s.respond(true))
	}
	f.Fuzz(func(t *testing.T, a, b []byte) {
		sum, err := Merge(nil, [][]byte{a, b})
		if err != nil {
			return
		}
		if _, err := Merge(nil, [][]byte{sum, a}); err != nil {
			t.Errorf("the sum cannot be merged: %v", err)
		}
	})
}
