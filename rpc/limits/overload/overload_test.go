package overload

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestMinorityLeaves(t *testing.T) {
	var g Gate
	for i := range 1000 {
		if g.Enter(1) != nil {
			t.Fatalf("query %d has a ticket", i)
		}
		g.End(1, nil, i%5 < 2)
	}
}

func TestMajorityLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		for range threshold + 1 {
			g.End(1, nil, true)
		}
		var tickets []*Ticket
		for range minWindow + 2 {
			tickets = append(tickets, g.Enter(1))
		}
		older, newer := tickets[minWindow], tickets[minWindow+1]

		g.End(1, tickets[0], true)
		if older.running || !newer.running {
			t.Errorf("the older query runs: %t, the newer one: %t", older.running, newer.running)
		}

		time.Sleep(time.Minute)
		for _, ticket := range tickets[1:] {
			<-ticket.Admitted
			g.End(1, ticket, false)
			time.Sleep(time.Second)
		}
		g.End(2, nil, false)
		if g.active.Load() {
			t.Error("the model was not forgotten")
		}
	})
}
