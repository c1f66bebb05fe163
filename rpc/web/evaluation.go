package web

import (
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
	"github.com/jubatus/jubatus-go/rpc/wire/redact"
)

const (
	// fresh is how long a cluster's evaluation is cached.
	fresh = time.Second
	// evaluationLimit is how long the servers have to answer.
	evaluationLimit = 5 * time.Second
)

// evaluations has the latest evaluation of each cluster as JSON.
type evaluations struct {
	mu  sync.Mutex
	all map[activity.Cluster]*cached
}

type cached struct {
	mu   sync.Mutex // held while the servers are asked
	at   time.Time
	text []byte
}

// evaluation sends how good the answers of a whole cluster are.
func (s *site) evaluation(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	err := endReading(w)
	var of activity.Cluster
	if err == nil {
		of, err = s.Overview.Choose(r.Context(), query.Get("type"), query.Get("name"))
	}
	var text []byte
	if err == nil {
		text, err = s.latestEvaluation(r.Context(), of, hasQueryRole(r))
	}
	if err != nil {
		fail(w, explainCluster(err))
		return
	}
	tag := fmt.Sprintf(`"%08x"`, crc32.ChecksumIEEE(text))
	w.Header().Set("ETag", tag)
	if r.Header.Get("If-None-Match") == tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	reply(w, http.StatusOK, text)
}

// latestEvaluation returns the whole or the redacted evaluation of a cluster. Each kind has its own cache.
func (s *site) latestEvaluation(ctx context.Context, of activity.Cluster, redacted bool) ([]byte, error) {
	cache := &s.evaluations
	if redacted {
		cache = &s.redacted
	}
	return cache.get(of, func() ([]byte, error) { return s.evaluate(ctx, of, redacted) })
}

// get returns the cached evaluation of a cluster, or calls evaluate if the cached one is stale.
func (e *evaluations) get(of activity.Cluster, evaluate func() ([]byte, error)) ([]byte, error) {
	e.mu.Lock()
	one := e.all[of]
	if one == nil {
		one = &cached{}
		e.all[of] = one
	}
	e.mu.Unlock()
	one.mu.Lock()
	defer one.mu.Unlock()
	if time.Since(one.at) < fresh {
		return one.text, nil
	}
	text, err := evaluate()
	if err == nil {
		one.at, one.text = time.Now(), text[:len(text):len(text)]
	}
	return text, err
}

// evaluate calls get_evaluation on all servers of a cluster.
func (s *site) evaluate(ctx context.Context, of activity.Cluster, redacted bool) ([]byte, error) {
	services, _ := service.Lookup(of.Type)
	if services == nil {
		return []byte("null"), nil
	}
	m, ok := services.Method("get_evaluation")
	if !ok {
		return []byte("null"), nil
	}
	ctx, cancel := context.WithTimeout(ctx, evaluationLimit)
	defer cancel()
	t := target{Method: m, cluster: of.Name, named: true}
	params := optional.AskForLatest(t.appendTail(t.appendHead(nil)))
	results, err := s.Overview.CallServers(ctx, of, m.Name, params)
	if outcome.Has(err, outcome.NotEvaluated) {
		return []byte("null"), nil
	}
	if err != nil {
		return nil, err
	}
	sum, err := s.Engines.MergeEvaluations(nil, results)
	if err == nil && redacted {
		sum, err = redact.Result(services, m.Name, sum)
	}
	if err != nil {
		return nil, err
	}
	return jsonwire.AppendResult(nil, m.Result.Type, sum)
}
