package web

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// challengerLimit is how long a challenger may delay the list of versions.
const challengerLimit = 2 * time.Second

// history sends the versions and the replacements of a model and, from a proxy, the evaluation of its challenger if that answers.
func (s *site) history(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	err := endReading(w)
	var of activity.Cluster
	if err == nil {
		of, err = s.Overview.Choose(r.Context(), query.Get("type"), query.Get("name"))
	}
	if err != nil {
		fail(w, explainCluster(err))
		return
	}
	result := struct {
		Versions     []activity.Version     `json:"versions"`
		Replacements []activity.Replacement `json:"replacements"`
		Challenger   json.RawMessage        `json:"challenger"`
	}{Versions: []activity.Version{}, Replacements: []activity.Replacement{}}
	if list := s.Overview.Versions; list != nil {
		kept, lineage := list(r.Context(), of)
		result.Versions = append(result.Versions, kept...)
		result.Replacements = append(result.Replacements, lineage...)
	}
	if s.Proxy {
		ctx, cancel := context.WithTimeout(r.Context(), challengerLimit)
		defer cancel()
		other := activity.Cluster{Type: of.Type, Name: of.Name + activity.ChallengerSuffix}
		if text, err := s.latestEvaluation(ctx, other, hasQueryRole(r)); err == nil {
			result.Challenger = text
		}
	}
	text, err := json.Marshal(result)
	if err != nil {
		fail(w, &callError{status: http.StatusInternalServerError, Code: "internal", Message: err.Error()})
		return
	}
	reply(w, http.StatusOK, text)
}
