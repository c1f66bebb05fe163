package web

import (
	"encoding/json"
	"net/http"
	"strings"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// queryRoutes has the first elements of the paths that are open to the role query. Their handlers must not
// send it values of rows. All other paths need the role read.
var queryRoutes = map[string]bool{
	"": true, "page": true, "openapi.json": true, "client": true, "metrics": true, "targets": true,
	"v1": true, "cluster": true, "evaluation": true, "history": true,
}

// hasQueryRole reports whether the caller has only the role query.
func hasQueryRole(r *http.Request) bool { return caller(r).Role == role.Query.String() }

// needsRead reports whether a request is refused unless its caller has the role read.
func needsRead(r *http.Request) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	open := unguarded[r.URL.Path] || hasQueryRole(r) && queryRoutes[first]
	return !open
}

// visibleView returns what the caller may see of an encoded view. The role query gets nothing that
// processes have logged, because errors and warnings can quote rows.
func visibleView(r *http.Request, encoded []byte) []byte {
	if !hasQueryRole(r) {
		return encoded
	}

	var view cluster.View
	_ = json.Unmarshal(encoded, &view) // this process has encoded it
	redactView(&view)

	redacted, _ := json.Marshal(view) // it has only text and finite numbers
	return redacted
}

// redactView removes the log, and the details of all errors. These can be the last output of a crashed server.
func redactView(view *cluster.View) {
	view.Log = []cluster.Line{}
	view.Problem = withoutDetails(view.Problem)
	for i, c := range view.Conditions {
		view.Conditions[i].What = withoutDetails(c.What)
	}

	for i, risk := range view.Risks {
		if risk.Cost != activity.CostFault {
			continue // other risks quote no errors
		}
		model := risk.Type + "/" + risk.Name + ": "
		what, named := strings.CutPrefix(risk.What, model)
		view.Risks[i].What = withoutDetails(what)
		if named {
			view.Risks[i].What = model + view.Risks[i].What
		}
	}

	for i, p := range view.Processes {
		if p.Error != "" {
			view.Processes[i].Error = "the reason needs the role read"
		}
		for j := range p.Children {
			p.Children[j].Reason = ""
		}
	}
}

// withoutDetails returns the beginning of a sentence, without the error that follows a colon. It leaves no
// parenthesis open.
func withoutDetails(sentence string) string {
	sentence, _, _ = strings.Cut(sentence, ": ")
	if strings.Count(sentence, "(") > strings.Count(sentence, ")") {
		sentence, _, _ = strings.CutLast(sentence, "(")
	}
	return strings.TrimSpace(sentence)
}
