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

	"github.com/google/pprof/profile"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// The parameters of profiles are those of net/http/pprof. This file does not use that package: importing it would
// publish profiles, without any access rules, on http.DefaultServeMux of every program that imports this one.

// profilesPath is the prefix of the paths of profiles, which need the role admin.
const profilesPath = "/debug/pprof/"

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
	encoded, err := s.takeProfile(w, r)
	if err != nil {
		fail(w, explain(err, ""))
		return
	}

	contentType := "application/octet-stream"
	if debugLevel(r) > 0 {
		contentType = "text/plain; charset=utf-8"
	}
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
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

	seconds, err := strconv.ParseInt(r.FormValue("seconds"), 10, 32)
	coversPeriod := err == nil && seconds > 0 && debugLevel(r) == 0
	if coversPeriod {
		return s.samplePeriod(w, r, pprof.Lookup(name), time.Duration(seconds)*time.Second)
	}

	var encoded bytes.Buffer
	err = pprof.Lookup(name).WriteTo(&encoded, debugLevel(r))
	return encoded.Bytes(), err
}

// debugLevel returns the parameter debug. Above 0, it asks for text, which a profile of CPU time does not have.
func debugLevel(r *http.Request) int {
	level, err := strconv.Atoi(r.FormValue("debug"))
	if err != nil || r.PathValue("name") == cpuProfile {
		return 0
	}
	return max(level, 0)
}

// sampleCPU records a profile of CPU time.
func (s *site) sampleCPU(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	duration, err := profileDuration(r.FormValue("seconds"))
	if err != nil {
		return nil, err
	}

	var encoded bytes.Buffer
	if pprof.StartCPUProfile(&encoded) != nil {
		return nil, &callError{status: http.StatusTooManyRequests, Code: "busy", Message: "another CPU profile is being taken"}
	}
	err = s.awaitSamples(w, r, duration)
	pprof.StopCPUProfile()
	return encoded.Bytes(), err
}

// samplePeriod returns how a profile changes in the coming period.
func (s *site) samplePeriod(w http.ResponseWriter, r *http.Request, source *pprof.Profile, period time.Duration) ([]byte, error) {
	before, err := snapshot(source)
	if err != nil {
		return nil, err
	}
	if err := s.awaitSamples(w, r, period); err != nil {
		return nil, err
	}
	after, err := snapshot(source)
	if err != nil {
		return nil, err
	}

	before.Scale(-1)
	change, err := profile.Merge([]*profile.Profile{before, after})
	if err != nil {
		return nil, fmt.Errorf("subtract profiles: %w", err)
	}
	change.TimeNanos = after.TimeNanos
	change.DurationNanos = after.TimeNanos - before.TimeNanos

	var encoded bytes.Buffer
	err = change.Write(&encoded)
	return encoded.Bytes(), err
}

// snapshot returns the present samples of a profile.
func snapshot(source *pprof.Profile) (*profile.Profile, error) {
	var encoded bytes.Buffer
	if err := source.WriteTo(&encoded, 0); err != nil {
		return nil, err
	}
	return profile.Parse(&encoded)
}

// awaitSamples waits for a period. It ends early if the client disconnects or the server stops,
// and fails if the request's token ends.
func (s *site) awaitSamples(w http.ResponseWriter, r *http.Request, period time.Duration) error {
	if err := endReading(w); err != nil {
		return err
	}
	// The deadline of the response would pass meanwhile, and could then not be extended.
	if err := http.NewResponseController(w).SetWriteDeadline(time.Time{}); err != nil {
		return fmt.Errorf("keep the connection: %w", err)
	}

	lifetime, release := s.lifetime(r)
	defer release()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(lifetime, cancel)()

	wait.Sleep(ctx, period)
	if lostAccess(lifetime) {
		return unauthorized(w, rpc.ErrToken)
	}
	return nil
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
