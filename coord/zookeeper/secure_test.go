package zookeeper_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/zookeeper"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

const password = "open:sesame"

// login returns the configuration of the user "app".
func login(hosts string) zookeeper.Config {
	return zookeeper.Config{Hosts: hosts, User: "app", Password: password, SessionTimeout: time.Minute, Logger: quiet}
}

func openWith(t *testing.T, cfg zookeeper.Config) *zookeeper.Client {
	t.Helper()
	c, err := zookeeper.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// refused checks that a client cannot create a node, and that the error names the cause, but no password.
func refused(t *testing.T, cfg zookeeper.Config, cause string) {
	t.Helper()
	c, err := zookeeper.Open(t.Context(), cfg)
	if err == nil {
		defer c.Close()
		_, err = c.Create(t.Context(), "/refused", nil, coord.Ephemeral)
	}
	if err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), password) {
		t.Errorf("error %v, want %q", err, cause)
	}
}

// diagnosed checks the cause that a client reports for a server that gives it no session.
func diagnosed(t *testing.T, addr string, config *tls.Config, cause string) {
	t.Helper()
	if got := zookeeper.Probe(t.Context(), addr, config); !strings.Contains(got, cause) {
		t.Errorf("diagnosis %q, want %q", got, cause)
	}
}

func TestSecuredServer(t *testing.T) {
	need.CI(t)
	t.Parallel()
	zktest.EachRelease(t, func(t *testing.T, release zktest.Release) {
		authority := certtest.New(t)
		server, secure := release.StartSecured(t, authority)
		admin := rawClient(t, server.Addr())
		for _, user := range []string{"admin", "app"} {
			if err := admin.AddAuth("digest", []byte(user+":"+password)); err != nil {
				t.Fatal(err)
			}
		}
		t.Run("ACL", func(t *testing.T) { inheritsACL(t, server.Addr(), admin) })
		t.Run("login", func(t *testing.T) { keepsLogin(t, server.Addr()) })
		t.Run("new password", func(t *testing.T) { changesPassword(t, server.Addr()) })
		t.Run("TLS", func(t *testing.T) {
			cfg := login(secure)
			cfg.TLS = zktest.ClientTLS(t, authority)
			if _, err := openWith(t, cfg).Create(t.Context(), "/secure", nil, coord.Ephemeral); err != nil {
				t.Error(err)
			}
			diagnosed(t, secure, nil, "requires TLS")
			diagnosed(t, server.Addr(), cfg.TLS, "does not use TLS")
			diagnosed(t, secure, zktest.ClientTLS(t, certtest.New(t)), "unknown authority")
			diagnosed(t, secure, &tls.Config{RootCAs: cfg.TLS.RootCAs}, "client certificate")
		})
	})
}

func inheritsACL(t *testing.T, addr string, admin *zk.Conn) {
	owner := zk.DigestACL(zk.PermAll, "app", password)
	limited := zk.DigestACL(zk.PermAll&^zk.PermAdmin, "app", password)
	other := zk.DigestACL(zk.PermAll, "admin", password)
	local := []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}
	for _, test := range []struct {
		root         string
		parent, want []zk.ACL
		warns        bool
	}{
		{"/open", zk.WorldACL(zk.PermAll), slices.Concat(owner, zk.WorldACL(zk.PermRead)), false},
		{"/local", local, local, false},
		{"/shared", slices.Concat(owner, other), slices.Concat(owner, other), false},
		{"/masked", slices.Concat(limited, other), []zk.ACL{{Perms: limited[0].Perms, Scheme: "digest", ID: "app:x"}}, true},
	} {
		if _, err := admin.Create(test.root, nil, 0, test.parent); err != nil {
			t.Fatal(err)
		}
		log := &recorder{}
		cfg := login(addr + test.root)
		cfg.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		c := openWith(t, cfg)
		if err := coord.CreateDirs(t.Context(), c, "/a", "/a/b"); err != nil {
			t.Fatal(test.root, err)
		}
		c.Close()
		if got, _, err := admin.GetACL(test.root + "/a/b"); !slices.Equal(got, test.want) {
			t.Errorf("%s: ACL %v, %v; want %v", test.root, got, err, test.want)
		}
		if text := log.text.String(); strings.Contains(text, "users=admin") != test.warns || strings.Contains(text, password) {
			t.Errorf("%s: the log is\n%s", test.root, text)
		}
	}

	// An administrator has created a node for the user, who cannot change its parent.
	if _, err := admin.SetACL("/shared", other, -1); err != nil {
		t.Fatal(err)
	}
	if err := coord.CreateDirs(t.Context(), openWith(t, login(addr+"/shared")), "/a", "/a/c"); err != nil {
		t.Error(err)
	}
}

func keepsLogin(t *testing.T, addr string) {
	link := zktest.NewLink(t, addr)
	c := openWith(t, login(link.Addr()))
	if err := coord.CreateDirs(t.Context(), c, "/own"); err != nil {
		t.Fatal(err)
	}
	link.Cut()
	poll.Until(t, "no connection", func() bool { return c.Endpoint() == "" })
	link.Heal()
	if _, err := c.Set(t.Context(), "/own", nil); err != nil {
		t.Errorf("on a new connection: %v", err)
	}
	link.Expire(t)
	poll.Until(t, "a new session", func() bool { return c.Session().Lost > 0 && c.Session().Valid })
	if _, err := c.Set(t.Context(), "/own", nil); err != nil {
		t.Errorf("in a new session: %v", err)
	}
	cfg := login(addr + "/own")
	cfg.Password += "!"
	refused(t, cfg, "password is wrong")
	cfg.User = ""
	refused(t, cfg, "JUBATUS_ZOOKEEPER_USER")
}

func TestRefusingServer(t *testing.T) {
	need.System(t)
	t.Parallel()
	zktest.EachRelease(t, func(t *testing.T, release zktest.Release) {
		const limit = 5
		server := release.Start(t, fmt.Sprint("maxClientCnxns=", limit), "sessionRequireClientSASLAuth=true",
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "nio.sessionlessCnxnTimeout=600000")
		refused(t, login(server.Addr()), "SASL")
		diagnosed(t, server.Addr(), &tls.Config{}, "does not use TLS")
		poll.Until(t, "the limit of connections is reported", func() bool {
			// Above the limit, the server can reset a connection before Dial returns.
			if conn, err := net.Dial("tcp", server.Addr()); err == nil {
				t.Cleanup(func() { conn.Close() })
			}
			return strings.Contains(zookeeper.Probe(t.Context(), server.Addr(), nil), "maxClientCnxns")
		})
	})
}

func TestReadOnlyServer(t *testing.T) {
	need.System(t)
	t.Parallel()
	zktest.EachRelease(t, func(t *testing.T, release zktest.Release) {
		settings := []string{"initLimit=10", "syncLimit=5"}
		for id := 1; id <= 3; id++ {
			port := porttest.Reserve(t, 2)
			settings = append(settings, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", id, port, port+1))
		}
		diagnosed(t, release.Start(t, settings...).Addr(), nil, "read-only")
	})
}

func TestOpenNamesEachCause(t *testing.T) {
	t.Parallel()
	closed := porttest.Addr(t)
	_, err := zookeeper.Open(t.Context(), zookeeper.Config{Hosts: closed + ",no..name", SessionTimeout: time.Millisecond, Logger: quiet})
	for _, want := range []string{closed + ": connect: connection refused", "no..name:2181: cannot resolve"} {
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
