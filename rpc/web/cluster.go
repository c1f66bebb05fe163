package web

import (
	"errors"
	"net/http"
	"strings"
	"time"

	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// eventPause is how long a client may stall the stream of views before it is disconnected.
const eventPause = 10 * time.Second

// cluster sends a view of the whole cluster: as an event every second if the client
// accepts that, and otherwise once.
func (s *site) cluster(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	if err := endReading(w); err != nil {
		fail(w, explain(err, ""))
		return
	}
	l, err := s.Overview.Listen(r.Context(), query.Get("type"), query.Get("name"))
	if err != nil {
		fail(w, explainCluster(err))
		return
	}
	defer l.Close()
	if !strings.Contains(r.Header.Get("Accept"), "text/event-stream") {
		reply(w, http.StatusOK, visibleView(r, <-l.Views))
		return
	}
	s.sendEvents(w, r, l.Views)
}

// explainCluster returns why a cluster cannot be shown.
func explainCluster(err error) *callError {
	switch {
	case errors.Is(err, cluster.ErrNoCluster):
		return &callError{status: http.StatusNotFound, Code: "no_cluster", Message: err.Error()}
	case errors.Is(err, cluster.ErrBusy):
		return &callError{status: http.StatusTooManyRequests, Code: "busy", Message: err.Error()}
	default:
		return &callError{status: http.StatusServiceUnavailable, Code: "unavailable", Message: err.Error()}
	}
}

// sendEvents sends each view as an event, until the client disconnects, is too slow,
// or the request's lifetime ends.
func (s *site) sendEvents(w http.ResponseWriter, r *http.Request, views <-chan []byte) {
	lifetime, release := s.lifetime(r)
	defer release()

	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no")
	ctrl := http.NewResponseController(w)
	event := []byte("retry: 1000\n") // milliseconds until browsers connect again
	for {
		select {
		case <-r.Context().Done():
			return
		case <-lifetime.Done():
			return
		case view, ok := <-views:
			if !ok {
				return
			}
			event = append(append(append(event, "data: "...), visibleView(r, view)...), "\n\n"...)
			ctrl.SetWriteDeadline(time.Now().Add(eventPause)) //nolint:errcheck // if that fails, so does writing
			if _, err := w.Write(event); err != nil || ctrl.Flush() != nil {
				return
			}
			event = event[:0]
		}
	}
}
