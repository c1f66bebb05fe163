package coordination

import (
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

func TestSilenceNamesTheNextStep(t *testing.T) {
	unused := porttest.Addr(t)
	for _, c := range []struct {
		location   Location
		start, end string
	}{
		{Location{ZooKeeper: unused}, "cannot connect zk in", zooKeeperAdvice},
		{Location{Cluster: unused}, "no majority of", clusterAdvice},
	} {
		_, err := Open(t.Context(), Options{Location: c.location, Dir: t.TempDir(), SessionTimeout: 10 * time.Millisecond})
		if err == nil || !strings.HasPrefix(err.Error(), c.start) || !strings.HasSuffix(err.Error(), c.end) {
			t.Errorf("%+v: %v", c.location, err)
		}
	}
}
