package childenv

import (
	"slices"
	"testing"
)

func TestFilter(t *testing.T) {
	kept := []string{
		"PATH=/bin", "HOME=/root", "XDG_STATE_HOME=/s", "LC_ALL=C", "TZ=UTC", "GOMAXPROCS=2", "SSL_CERT_FILE=/ca",
		"JUBATUS_ETCD_USER=u", "JUBATUS_ETCD_PASSWORD=p=q", "JUBATUS_ZOOKEEPER_USER=u:p", "JUBATUS_ZOOKEEPER_CA=/ca",
	}
	dropped := []string{
		"LD_PRELOAD=/evil.so", "ZK=elsewhere:2181", "JUBATUS_CLUSTER=elsewhere:1", "JUBATUS_PID=1",
		"AWS_SECRET_ACCESS_KEY=x", "PATHX=1", "XHOME=1", "=odd", "nothing",
		"http_proxy=p", "https_proxy=p", "HTTP_PROXY=p", "HTTPS_PROXY=p", "ALL_PROXY=p", "ETCD_VERIFY=all", "ETCD_NAME=n",
	}
	if got := Filter(slices.Concat(dropped, kept)); !slices.Equal(got, kept) {
		t.Errorf("got %q, want %q", got, kept)
	}
	if Filter(dropped) == nil {
		t.Error("got nil, with which a child inherits everything")
	}
}
