package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/page"
)

// unguarded has the paths that all callers may read: monitors that only need to know whether
// the process runs have neither a certificate nor a token.
var unguarded = map[string]bool{"/healthz": true, "/readyz": true}

// callerKey is the key of the caller in the context of a request.
type callerKey struct{}

// caller returns the caller that made the request.
func caller(r *http.Request) cert.Caller { return r.Context().Value(callerKey{}).(cert.Caller) }

// identify is middleware that identifies the caller, and refuses the request if the caller may not read its path.
func (s *site) identify(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := s.server.Caller(r.Context(), secret(r))
		if err == nil && c.Name == "" && s.forwarded(r) && !unguarded[r.URL.Path] {
			c, err = s.forwardedCaller(w, r)
		}
		r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
		s.noticeProxy(r)

		if err == nil && needsRead(r) {
			err = s.permit(w, r, r.URL.Path, leastRole(r.URL.Path))
		}
		if errors.Is(err, rpc.ErrToken) {
			err = unauthorized(w, err)
		}
		if err == nil && c.Models != "" && wantsPage(r) {
			err = unauthorized(w, rpc.ErrToken) // otherwise, the browser would never ask for another token
		}
		if err != nil {
			refuse(w, r, explain(err, ""))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// pageHeader marks the requests that the script of the web page makes.
const pageHeader = "X-Jubatus-Page"

// refuse answers a caller who may not make a request. A browser that lacks a token gets a page that explains how to enter one.
func refuse(w http.ResponseWriter, r *http.Request, e *callError) {
	lacksToken := e.status == http.StatusUnauthorized
	if lacksToken && wantsPage(r) {
		limitWriting(w, 0)
		page.AskForToken(w)
		return
	}

	// The browser's dialog for a password would hold this answer back, and the page would keep showing rows meanwhile.
	if lacksToken && r.Header.Get(pageHeader) != "" && secret(r) != "" {
		w.Header().Set("WWW-Authenticate", bearerChallenge)
	}
	fail(w, e)
}

// leastRole returns the role that a path needs, apart from the exceptions for the role query.
func leastRole(path string) role.Role {
	if strings.HasPrefix(path, profilesPath) {
		return role.Admin
	}
	return role.Read
}

// secret returns the token in a request. Browsers ask for it as a password.
func secret(r *http.Request) string {
	if _, password, ok := r.BasicAuth(); ok {
		return password
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// permit returns an error unless the caller has the role that a page or method needs.
func (s *site) permit(w http.ResponseWriter, r *http.Request, what string, need role.Role) error {
	err := s.server.Permit(r.Context(), caller(r), what, need)
	var denied *access.Denied
	switch {
	case !errors.As(err, &denied):
		return err
	case denied.Anonymous:
		return unauthorized(w, err)
	default:
		return &callError{status: http.StatusForbidden, Code: "forbidden", Message: err.Error()}
	}
}

// permitCall is like permit for a method.
func (s *site) permitCall(w http.ResponseWriter, r *http.Request, m *service.Method) error {
	if m.Query && hasQueryRole(r) {
		return nil
	}
	return s.permit(w, r, m.Name, m.Role)
}

// The challenges of the status 401. Browsers answer the second one with a dialog.
const (
	bearerChallenge = `Bearer realm="jubatus"`
	basicChallenge  = `Basic realm="jubatus: a token as the password"`
)

// unauthorized returns the error for a caller who should present a valid token.
func unauthorized(w http.ResponseWriter, err error) error {
	w.Header().Add("WWW-Authenticate", bearerChallenge)
	w.Header().Add("WWW-Authenticate", basicChallenge)
	return &callError{status: http.StatusUnauthorized, Code: "unauthorized", Message: err.Error()}
}

// inPath and inQuery return the model that a request names.
func inPath(r *http.Request) (typ, name string)  { return r.PathValue("type"), r.PathValue("name") }
func inQuery(r *http.Request) (typ, name string) { return r.FormValue("type"), r.FormValue("name") }

// forModel is middleware that refuses requests for models that the caller's token does not cover, whether or not they
// exist. named is nil for a route that reveals nothing about any model.
func (s *site) forModel(next http.HandlerFunc, named func(*http.Request) (typ, name string)) http.HandlerFunc {
	if named == nil {
		return next
	}
	return func(w http.ResponseWriter, r *http.Request) {
		var model activity.Cluster
		switch typ, name := named(r); {
		case s.Models != nil && typ != "":
			model = activity.Cluster{Type: typ, Name: name}
		case s.Models != nil:
			model = s.Models.Resolve(name)
		case s.Proxy:
			model = activity.Cluster{Type: s.Service.Type, Name: name}
		default: // a server ignores the name
			model = activity.Cluster{Type: s.Service.Type, Name: s.modelName(r.Context())}
		}
		if caller(r).Models.Has(model.Type, model.Name) {
			next(w, r)
		} else {
			s.notForModels(w, r)
		}
	}
}

// modelName returns the name by which users know the model of a server. After a promotion, it is not that of its cluster.
func (s *site) modelName(ctx context.Context) string {
	if s.Name == "" || s.Overview == nil {
		return s.Name
	}
	own, _ := s.Overview.Choose(ctx, "", "") // a server always knows its own cluster
	return cmp.Or(own.Name, s.Name)
}

// notForModels refuses a request whose token is limited to certain models.
func (s *site) notForModels(w http.ResponseWriter, r *http.Request) {
	fail(w, explain(s.permit(w, r, r.URL.Path, role.Node), ""))
}
