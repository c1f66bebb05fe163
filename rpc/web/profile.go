package web

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/role"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file does not use net/http/pprof: importing that would add its routes to http.DefaultServeMux
// of every program that imports this package.

// cpuProfile is the name under which "go tool pprof" asks for a profile of CPU time.
const cpuProfile = "profile"

// The duration of a CPU profile, in seconds.
const (
	defaultProfileSeconds = 30
	maxProfileSeconds     = 600
)

// profileNames are the profiles that the runtime records without a cost for calls.
var profileNames = []string{cpuProfile, "heap", "allocs", "goroutine"}

// profile answers with a profile of this process, for "go tool pprof".
func (s *site) profile(w http.ResponseWriter, r *http.Request) {
	if err := s.permit(w, r, r.URL.Path, role.Admin); err != nil {
		fail(w, explain(err, ""))
		return
	}

	encoded, err := s.takeProfile(w, r)
	if err != nil {
		fail(w, explain(err, ""))
		return
	}

	w.Header().Set("Content-Type", "application/octet-stream")
	limitWriting(w, len(encoded))
	w.Write(encoded) //nolint:errcheck // the client has disconnected
}

// takeProfile returns the profile that a request asks for.
func (s *site) takeProfile(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	name := r.PathValue("name")
	switch {
	case !s.Profiles:
		return nil, &callError{status: http.StatusNotFound, Code: "not_found", Message: "profiles are off; option --pprof enables them"}
	case !slices.Contains(profileNames, name):
		return nil, &callError{status: http.StatusNotFound, Code: "not_found",
			Message: fmt.Sprintf("there is no profile %q; there are %s", name, strings.Join(profileNames, ", "))}
	case name == cpuProfile:
		return s.sampleCPU(w, r)
	}

	var encoded bytes.Buffer
	err := pprof.Lookup(name).WriteTo(&encoded, 0)
	return encoded.Bytes(), err
}

// sampleCPU records a profile of CPU time. It ends early if the client disconnects or the server stops.
func (s *site) sampleCPU(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	duration, err := profileDuration(r.FormValue("seconds"))
	if err != nil {
		return nil, err
	}
	if err := endReading(w); err != nil {
		return nil, err
	}
	// The deadline of the response would pass meanwhile, and could then not be extended.
	if err := http.NewResponseController(w).SetWriteDeadline(time.Time{}); err != nil {
		return nil, fmt.Errorf("keep the connection: %w", err)
	}

	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.closing, cancel)()

	var encoded bytes.Buffer
	if pprof.StartCPUProfile(&encoded) != nil {
		return nil, &callError{status: http.StatusTooManyRequests, Code: "busy", Message: "another CPU profile is being taken"}
	}
	wait.Sleep(ctx, duration)
	pprof.StopCPUProfile()
	return encoded.Bytes(), nil
}

// profileDuration parses the parameter seconds, which may be empty.
func profileDuration(text string) (time.Duration, error) {
	if text == "" {
		return defaultProfileSeconds * time.Second, nil
	}
	seconds, err := strconv.Atoi(text)
	if err != nil || seconds < 1 || seconds > maxProfileSeconds {
		return 0, &callError{status: http.StatusBadRequest, Code: "bad_argument", Argument: "seconds",
			Message: fmt.Sprintf("seconds must be a whole number from 1 to %d", maxProfileSeconds)}
	}
	return time.Duration(seconds) * time.Second, nil
}
