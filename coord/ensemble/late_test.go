package ensemble

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// reachesLateVoter demands that a change finds the only voter that permits it, which has missed the survey.
func reachesLateVoter(t *testing.T, s *Survey) {
	t.Helper()
	own := s.Ensemble.voters()[0].Address
	delete(s.Answers, own)
	only := func(address string) func(context.Context, *ensembleClient) error {
		return func(_ context.Context, c *ensembleClient) error {
			if strings.HasSuffix(c.Endpoints()[0], address) {
				return nil
			}
			return status.Error(codes.PermissionDenied, "another machine")
		}
	}
	if err := s.writeThroughVoter(t.Context(), only(own)); err != nil {
		t.Errorf("on the machine of a voter: %v", err)
	}
	if err := s.writeThroughVoter(t.Context(), only("elsewhere")); err == nil || !strings.Contains(err.Error(), own) {
		t.Errorf("on another machine: %v", err)
	}
}
