package web

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// guard rejects requests that web pages of other sites make through a user's
// browser. They could otherwise do all that the user can.
type guard struct {
	hosts   []string
	origins []string
	cross   *http.CrossOriginProtection
	exposed func(*http.Request) bool // whether the host name of a request matters
}

// newGuard returns a guard. Invalid origins match no request.
func newGuard(s Settings, addr string, exposed func(*http.Request) bool) *guard {
	cross, _ := trust(s.Origins)
	g := &guard{origins: s.Origins, cross: cross, exposed: exposed}
	names := append([]string{"localhost", addr}, s.Hosts...)
	if own, err := os.Hostname(); err == nil {
		short, _, _ := strings.Cut(own, ".")
		names = append(names, own, short)
	}
	for _, name := range names {
		g.hosts = append(g.hosts, strings.ToLower(name))
	}
	return g
}

// trust returns a protection that accepts the given origins, and an error for any invalid ones.
func trust(origins []string) (*http.CrossOriginProtection, error) {
	p := http.NewCrossOriginProtection()
	var failures []error
	for _, origin := range origins {
		if err := p.AddTrustedOrigin(origin); err != nil {
			failures = append(failures, fmt.Errorf("HTTP origin %q: %w", origin, err))
		}
	}
	return p, errors.Join(failures...)
}

// anyHost has the paths that are answered under any host name. They show only totals, and monitors
// often use names that this machine does not know, such as those of containers and services.
var anyHost = map[string]bool{"/metrics": true, "/healthz": true, "/readyz": true}

// protect is middleware that rejects cross-site requests.
func (g *guard) protect(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()["X-Content-Type-Options"] = noSniff
		if host := hostName(r.Host); !g.known(host) && !anyHost[r.URL.Path] && g.exposed(r) {
			fail(w, &callError{status: http.StatusForbidden, Code: "forbidden",
				Message: fmt.Sprintf("%q is not known as a name of this machine; option --http_hosts can list it", host)})
			return
		}
		if g.share(w, r) {
			return
		}
		// An image or a script of another page could make a GET, too.
		check := *r
		if strings.HasPrefix(r.URL.Path, "/v1/") {
			check.Method = http.MethodPost
		}
		if err := g.cross.Check(&check); err != nil {
			fail(w, &callError{status: http.StatusForbidden, Code: "forbidden",
				Message: "a web page of another origin may not make calls; option --http_origins can list it"})
			return
		}
		next.ServeHTTP(w, r)
	})
}

// known reports whether the host is a name of this machine. Another site's name
// can resolve to its address (DNS rebinding).
func (g *guard) known(host string) bool {
	if host == "" || slices.Contains(g.hosts, host) {
		return true
	}
	_, err := netip.ParseAddr(host)
	return err == nil
}

// hostName returns a Host header without port, brackets and final dot.
func hostName(header string) string {
	host, _, err := net.SplitHostPort(header)
	if err != nil {
		host = strings.Trim(header, "[]")
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// share allows pages of listed origins to read responses. It reports whether the
// request was only a preflight for that.
func (g *guard) share(w http.ResponseWriter, r *http.Request) (done bool) {
	origin := r.Header.Get("Origin")
	if len(g.origins) == 0 || origin == "" {
		return false
	}
	h := w.Header()
	h.Add("Vary", "Origin")
	if !slices.Contains(g.origins, origin) {
		return false
	}
	h.Set("Access-Control-Allow-Origin", origin)
	if r.Method != http.MethodOptions {
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, POST")
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Content-Encoding")
	h.Set("Access-Control-Allow-Private-Network", "true")
	h.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return true
}
