// Package web makes a server or a proxy answer HTTP and JSON on its RPC port.
//
// Routes, conversions and documentation are all derived from the service tables,
// package rpc/service; there is no code for single engines. Calls go through
// the RPC server, directly or over a connection in memory, so that all that applies to calls
// applies to them: threads, locks, draining, logging and, in a proxy, routing.
//
//	POST /v1/METHOD, /v1/NAME/METHOD    a call; with a proxy the latter
//	POST /v1/TYPE/NAME/METHOD           a call through a gateway, if several types have the name
//	GET  /v1/METHOD?ARGUMENT=VALUE      likewise, if the method only reads
//	GET  /                              what this process is and can do; for browsers, the page
//	GET  /page/FILE                     the page's files, package page
//	GET  /healthz, /readyz              whether it runs, and whether it is ready
//	GET  /metrics                       what it has done, for Prometheus
//	GET  /targets                       the processes of all clusters, for Prometheus
//	GET  /cluster                       all processes of the cluster
//	GET  /evaluation                    how good the answers of the cluster are
//	GET  /history                       the versions of the model, and the evaluation of its challenger
//	GET  /openapi.json                  the methods in OpenAPI 3.1
//	GET  /client/python                 the Python client as a zip file
//	GET  /debug/pprof/NAME              a profile of the process, if the settings enable that
//
// A new route is a line in site.routes. It is closed to the role query unless queryRoutes lists it.
package web

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/catalog"
	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// Settings are the user's HTTP options. The zero value works.
type Settings struct {
	Off     bool     // the port answers RPC only
	Hosts   []string // further names of this machine
	Origins []string // web origins that may make calls, such as https://example.com

	// Profiles lets administrators take profiles of the process with "go tool pprof".
	Profiles bool
}

// Check returns an error if an origin is not valid.
func (s Settings) Check() error {
	_, err := trust(s.Origins)
	return err
}

// Options describe the process that answers.
type Options struct {
	Settings
	Service *service.Service // nil: no methods can be called
	Engines service.EngineRules
	Proxy   bool             // calls have to name a cluster
	Models  *catalog.Catalog // set for a gateway, which is a proxy without a Service
	Name    string           // the name of the server's cluster; may be empty

	Program string
	Version string
	Addr    string // the process's address; may have a host name

	Collectors []prometheus.Collector                                // collect the process's own metrics
	Processes  func(ctx context.Context) ([]activity.Process, error) // lists the scrape targets; nil if unknown
	Overview   *cluster.Reporter                                     // shows the cluster

	Ready func() error // returns why calls should be sent elsewhere; nil: always ready
	Log   *slog.Logger // nil: silent
}

// Limits of requests.
const (
	headerTime = 10 * time.Second
	idleTime   = time.Minute
	maxHeader  = 64 << 10
)

// Attach makes s answer HTTP, unless the settings disable it. It must be called
// before s serves.
func Attach(s *rpc.Server, o Options) {
	if o.Off {
		return
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if certs := s.Certs(); certs != nil {
		o.Hosts = append(slices.Clone(o.Hosts), certs.Cluster())
	}
	closing, stop := context.WithCancel(context.Background())
	w := &site{Options: o, server: s, started: time.Now(), closing: closing}
	w.evaluations.all = make(map[activity.Cluster]*cached)
	w.redacted.all = make(map[activity.Cluster]*cached)
	h := &http.Server{
		Handler:           newGuard(o.Settings, o.Addr, w.trustedByAddress).protect(w.identify(w.routes())),
		ReadHeaderTimeout: headerTime,
		ReadTimeout:       headerTime + rpc.Allowance(0), // calls set their own deadlines
		WriteTimeout:      rpc.Allowance(0),              // calls set their own deadlines
		IdleTimeout:       idleTime,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug),
	}
	h.RegisterOnShutdown(stop)
	s.HandleHTTP(h)
}

// site answers the HTTP requests of one process.
type site struct {
	Options
	server  *rpc.Server
	started time.Time
	closing context.Context // ends when the server stops

	evaluations evaluations
	redacted    evaluations // the cache of evaluations for callers with the query role
	intents     intents
}

// routes returns the handler of all paths. A token that is limited to certain models opens only the routes in limited.
func (s *site) routes() http.Handler {
	mux, limited := http.NewServeMux(), http.NewServeMux()
	both := func(pattern string, h http.HandlerFunc, model func(*http.Request) (typ, name string)) {
		mux.HandleFunc(pattern, h)
		limited.HandleFunc(pattern, s.forModel(h, model))
	}
	if s.Models != nil {
		both("/v1/{type}/{name}/{method}", s.call, inPath)
	}
	if s.Service != nil || s.Models != nil {
		both("/v1/{method}", s.call, inPath)
		both("/v1/{name}/{method}", s.call, inPath)
		both("GET /openapi.json", s.openAPI, inQuery)
		both("GET /client/python", s.python, nil)
	}
	both("GET /healthz", s.health, nil)
	both("GET /readyz", s.readiness, nil)
	limited.HandleFunc("/", s.notForModels)

	mux.HandleFunc("GET /{$}", s.home)
	mux.HandleFunc("GET /page/{file}", s.pageFile)
	mux.HandleFunc("POST /page/dropped", s.dropped)
	mux.HandleFunc("POST /page/target", s.targetNumber)
	if s.Overview != nil {
		mux.HandleFunc("GET /cluster", s.cluster)
		mux.HandleFunc("GET /evaluation", s.evaluation)
		mux.HandleFunc("GET /history", s.history)
	}
	mux.Handle("GET /metrics", s.metrics())
	mux.HandleFunc("GET "+profilesPath+"{name}", s.profile)
	if s.Processes != nil {
		mux.HandleFunc("GET /targets", s.targets)
	}
	mux.HandleFunc("/", s.notFound)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.Proxy && s.Ready != nil && s.Ready() != nil {
			// The client's next request goes through its load balancer again, and cannot meet a closing connection.
			w.Header().Set("Connection", "close")
		}
		if caller(r).Models != "" {
			limited.ServeHTTP(w, r)
		} else {
			mux.ServeHTTP(w, r)
		}
	})
}

func (s *site) notFound(w http.ResponseWriter, r *http.Request) {
	hint := ""
	if s.Service != nil || s.Models != nil {
		hint = "; calls are POST " + s.path("METHOD")
	}
	fail(w, &callError{status: http.StatusNotFound, Code: "not_found", Message: "there is no page " + r.URL.Path + hint})
}

// service returns the service of this process, or that of a gateway's model. typ may be empty. cluster is
// the name to call.
func (s *site) service(typ, name string) (_ *service.Service, cluster string, _ *callError) {
	if s.Models == nil {
		return s.Service, name, nil
	}
	if typ != "" {
		name = typ + "/" + name
	}
	m, err := s.Models.Find([]byte(name))
	if err != nil {
		return nil, "", explain(err, "")
	}
	return m.Service, m.Key, nil
}

// path returns the path of a method.
func (s *site) path(method string) string {
	if s.Proxy {
		return "/v1/NAME/" + method
	}
	return "/v1/" + method
}

func (s *site) health(w http.ResponseWriter, _ *http.Request) {
	reply(w, http.StatusOK, []byte(`{"status":"ok"}`))
}

func (s *site) readiness(w http.ResponseWriter, _ *http.Request) {
	if err := s.ready(); err != nil {
		fail(w, &callError{status: http.StatusServiceUnavailable, Code: "not_ready", Message: err.Error()})
		return
	}
	reply(w, http.StatusOK, []byte(`{"status":"ready"}`))
}

func (s *site) ready() error {
	if s.Ready == nil {
		return nil
	}
	return s.Ready()
}

// peer is the address of an HTTP client, as RPC handlers see it.
type peer string

// Network implements net.Addr.
func (p peer) Network() string { return "tcp" }

// String implements net.Addr.
func (p peer) String() string { return string(p) }

var _ net.Addr = peer("")
