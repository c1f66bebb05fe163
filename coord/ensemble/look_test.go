package ensemble

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"syscall"
	"testing"
)

// flaky is a slot whose first requests fail.
type flaky struct {
	answer   Answer
	failures []error
}

func (f *flaky) RoundTrip(*http.Request) (*http.Response, error) {
	if len(f.failures) > 0 {
		err := f.failures[0]
		f.failures = f.failures[1:]
		return nil, err
	}

	response := httptest.NewRecorder()
	err := json.NewEncoder(response).Encode(f.answer)
	return response.Result(), err
}

func TestSilentSlotsAreAskedAgain(t *testing.T) {
	const slot = "10.0.0.1:2379"
	for want, failures := range map[string][]error{
		slot + " waits: for others":                          {os.ErrDeadlineExceeded},
		"no slot answers: " + slot + " (timeout)":            {os.ErrDeadlineExceeded, os.ErrDeadlineExceeded},
		"no slot answers: " + slot + " (connection refused)": {syscall.ECONNREFUSED},
	} {
		client := &http.Client{Transport: &flaky{Answer{Address: slot, Waits: "for others"}, failures}}
		got := surveySlots(t.Context(), client, []string{slot}).Check()
		if len(got) != 1 || got[0].What != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
