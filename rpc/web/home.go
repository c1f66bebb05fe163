package web

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/web/page"
)

// overview describes a process, its state and its methods.
type overview struct {
	Program     string       `json:"program"`
	Version     string       `json:"version"`
	Kind        string       `json:"kind"` // server, proxy, agent, or gateway if no model is chosen
	Service     string       `json:"service,omitempty"`
	Description string       `json:"description,omitempty"`
	Cluster     string       `json:"cluster,omitempty"`
	Ready       bool         `json:"ready"`
	Reason      string       `json:"reason,omitempty"`
	Uptime      int64        `json:"uptime_seconds"`
	Connections int64        `json:"connections"`
	Calls       uint64       `json:"calls"`
	Failed      uint64       `json:"failed_calls"`
	Methods     []methodInfo `json:"methods"`

	// Structs has the members of the structs in arguments and results.
	Structs map[string][]fieldInfo `json:"structs"`
	See     []string               `json:"see"`

	Models []activity.Cluster `json:"models,omitzero"` // the models that a gateway serves

	// Redacted is set for a caller with the role query, which gets no values of rows.
	Redacted bool `json:"redacted,omitempty"`
	// Role is that of the caller, and Credential what it has shown for it: a token, a certificate, or nothing.
	Role       string `json:"role"`
	Credential string `json:"credential,omitempty"`
	// Forwarded is set if a reverse proxy has marked the request, so the caller does not see this process's certificate.
	Forwarded bool `json:"forwarded,omitempty"`
}

type methodInfo struct {
	Name        string      `json:"name"`
	Description string      `json:"description"`
	Role        string      `json:"role"`            // read, write or admin
	Query       bool        `json:"query,omitempty"` // the role query may call it, too
	Path        string      `json:"path"`
	Arguments   []fieldInfo `json:"arguments"`
	Result      fieldInfo   `json:"result"`
	Example     string      `json:"example_body,omitempty"`
}

type fieldInfo struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	Description string `json:"description"`
}

func info(f service.Field) fieldInfo { return fieldInfo{f.Name, f.Type.String(), f.Doc} }

// overview describes the process with a service, which may be nil.
func (s *site) overview(table *service.Service) *overview {
	stats := s.server.Stats()
	o := &overview{
		Program: s.Program, Version: s.Version, Kind: "server", Cluster: s.modelName(context.Background()),
		Ready: true, Uptime: int64(time.Since(s.started) / time.Second),
		Connections: stats.Connections, Calls: stats.Requests, Failed: stats.Failed,
		See: []string{"/healthz", "/readyz"}, Methods: []methodInfo{}, Structs: make(map[string][]fieldInfo),
	}
	if s.Proxy {
		o.Kind = "proxy"
	}
	if err := s.ready(); err != nil {
		o.Ready, o.Reason = false, err.Error()
	}
	if s.Models != nil {
		all, _ := s.Models.List() // Reason has the error
		o.Models = append([]activity.Cluster{}, all...)
	}
	if table == nil {
		o.Kind = "agent"
		if s.Models != nil {
			o.Kind = activity.Gateway
		}
		return o
	}
	o.Service, o.Description = table.Type, table.Doc
	o.See = append(o.See, "/openapi.json", "/client/python")
	for _, m := range slices.Concat(table.Methods, service.Common()) {
		if m.Role == service.Node {
			continue
		}
		entry := methodInfo{
			Name: m.Name, Description: m.Doc, Role: m.Role.String(), Path: s.path(m.Name), Arguments: []fieldInfo{},
			Result: info(m.Result), Example: jsonwire.ExampleBody(&m), Query: m.Query,
		}
		o.addStructs(m.Result.Type)
		for _, a := range m.Args {
			entry.Arguments = append(entry.Arguments, info(a))
			o.addStructs(a.Type)
		}
		o.Methods = append(o.Methods, entry)
	}
	return o
}

// addStructs adds the structs in a type.
func (o *overview) addStructs(t *service.Type) {
	for t.Elem != nil {
		t = t.Elem
	}
	if t.Kind != service.Struct || o.Structs[t.Name] != nil {
		return
	}
	for _, f := range t.Fields() {
		o.Structs[t.Name] = append(o.Structs[t.Name], info(f))
		o.addStructs(f.Type)
	}
}

// home sends the page to browsers, and the overview to others.
func (s *site) home(w http.ResponseWriter, r *http.Request) {
	if wantsPage(r) {
		limitWriting(w, 0)
		page.Serve(w, r, "index.html")
		return
	}
	table := s.Service
	if name := r.FormValue("name"); name != "" {
		table, _, _ = s.service(r.FormValue("type"), name) // a gateway without this model lists the others
	}
	about := s.overview(table)
	about.Redacted = hasQueryRole(r)
	about.Role, about.Credential = caller(r).Role, s.credential(r)
	about.Forwarded = marked(r)

	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	enc.Encode(about) //nolint:errcheck // it has only strings and numbers
	w.Header().Set("Vary", "Accept")
	reply(w, http.StatusOK, bytes.TrimSpace(b.Bytes()))
}

// wantsPage reports whether a browser asks for the web page.
func wantsPage(r *http.Request) bool {
	return r.URL.Path == "/" && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// credential returns what has given the caller its role.
func (s *site) credential(r *http.Request) string {
	switch {
	case s.hasToken(r):
		return "token"
	case caller(r).Name != "":
		return "certificate"
	}
	return ""
}

// pageFile sends a file of the page.
func (s *site) pageFile(w http.ResponseWriter, r *http.Request) {
	limitWriting(w, 0)
	if !page.Serve(w, r, r.PathValue("file")) {
		s.notFound(w, r)
	}
}
