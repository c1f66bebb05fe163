package harness

import "testing"

func TestTheReasonForAFailureComesFirst(t *testing.T) {
	const out = `=== RUN   TestSite
=== RUN   TestSite/grow
    a_test.go:1: 3 slots vote
=== NAME  TestSite
    a_test.go:2: classify: timeout
=== NAME  TestSite/grow
    a_test.go:3: 839 ids
--- FAIL: TestSite (2.00s)
    --- PASS: TestSite/grow (1.00s)
`
	const want = `    a_test.go:2: classify: timeout
--- FAIL: TestSite (2.00s)
    --- PASS: TestSite/grow (1.00s)
`
	if got := withoutPassedTests(out); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
