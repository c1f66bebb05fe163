package estimator

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/client"
)

func TestBackdatedTimesKeepTheirLocalHour(t *testing.T) {
	zone, _ := cell.ZoneNamed("America/New_York")
	m := Model{times: map[string]*time.Location{"local": zone, "plain": time.UTC}}
	got := m.backdated(client.Datum{"local": "2024-07-01T21:00:00+09:00", "plain": "2024-07-01T21:00:00+09:00"})
	if got["local"] != "1624-07-01 08:00:00" || got["plain"] != "1624-07-01 12:00:00" {
		t.Errorf("got %v", got)
	}
}
