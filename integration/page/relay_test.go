package page

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"sync"
	"testing"
)

// relay is the network between a browser and a server. It can lose and delay the answers to a method.
type relay struct {
	URL   string
	proxy *httputil.ReverseProxy

	mu       sync.Mutex
	target   string
	handlers map[string]http.HandlerFunc // by the last element of a path
}

func startRelay(t *testing.T, target string) *relay {
	r := &relay{target: target, handlers: map[string]http.HandlerFunc{}}
	r.proxy = &httputil.ReverseProxy{
		ErrorLog:  log.New(io.Discard, "", 0),
		Transport: &http.Transport{DisableKeepAlives: true},
		Rewrite: func(p *httputil.ProxyRequest) {
			r.mu.Lock()
			defer r.mu.Unlock()
			p.SetURL(&url.URL{Scheme: "http", Host: r.target})
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}

	server := httptest.NewServer(r)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	r.URL = server.URL + "/"
	return r
}

func (r *relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	handle := r.handlers[path.Base(request.URL.Path)]
	r.mu.Unlock()
	if handle == nil {
		handle = r.proxy.ServeHTTP
	}
	handle(w, request)
}

// leadTo sends further requests to another server.
func (r *relay) leadTo(target string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.target = target
}

// handle replaces the handler of a method. nil restores the usual one.
func (r *relay) handle(method string, h http.HandlerFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handlers[method] = h
}

// loseAnswers lets the server execute the calls of a method, and then closes the browser's connection.
func (r *relay) loseAnswers(method string) {
	r.handle(method, func(_ http.ResponseWriter, request *http.Request) {
		r.proxy.ServeHTTP(httptest.NewRecorder(), request)
		panic(http.ErrAbortHandler)
	})
}

// delay holds the calls of a method back until release is called.
func (r *relay) delay(method string) (release func()) {
	released := make(chan struct{})
	r.handle(method, func(w http.ResponseWriter, request *http.Request) {
		select {
		case <-released:
			r.proxy.ServeHTTP(w, request)
		case <-request.Context().Done():
		}
	})
	return func() { close(released) }
}
