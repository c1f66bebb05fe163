package web

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
)

// challengerLimit is how long a challenger may delay the list of versions.
const challengerLimit = 2 * time.Second

// history sends the versions of a model and, from a proxy, the evaluation of its challenger if that answers.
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
		Versions   []versions.Version `json:"versions"`
		Challenger json.RawMessage    `json:"challenger"`
	}{Versions: []versions.Version{}}
	if list := s.Overview.Versions; list != nil {
		result.Versions = append(result.Versions, list(r.Context(), of)...)
	}
	if s.Proxy {
		ctx, cancel := context.WithTimeout(r.Context(), challengerLimit)
		defer cancel()
		other := activity.Cluster{Type: of.Type, Name: of.Name + wanted.ChallengerSuffix}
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
