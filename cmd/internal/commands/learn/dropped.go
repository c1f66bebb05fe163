package learn

import (
	"context"
	"fmt"
	"strconv"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// serverStatus is the result of get_status: for each server, its values by name.
type serverStatus = map[string]map[string]string

// statusOf returns nil if the status cannot be read, because learning must not fail for the sake of a warning.
func statusOf(ctx context.Context, model client.Recommender) serverStatus {
	status, err := model.GetStatus(ctx)
	if err != nil {
		return nil
	}
	return status
}

// droppedUsers returns a warning if a recommender has evicted users between two statuses. All its servers evict the same users.
func droppedUsers(before, after serverStatus) (warnings []string) {
	const key = "dropped_users"
	most := 0
	for server := range after {
		first, errFirst := strconv.Atoi(before[server][key])
		last, errLast := strconv.Atoi(after[server][key])
		if errFirst == nil && errLast == nil {
			most = max(most, last-first)
		}
	}

	if most == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the model is at its memory limit, and has dropped %s of its least recently active users. "+
		"To keep more, raise the server's --max_model and --memory", display.Count(most))}
}

// droppedPoints returns a warning if an anomaly detector could not track all series.
func droppedPoints(ctx context.Context, model *estimator.Model) (warnings []string) {
	status, err := model.DetectorStatus(ctx)
	if err != nil || status.DroppedPoints == 0 {
		return nil
	}
	return []string{fmt.Sprintf("so far, about %s numbers were compared with other rows, but not with their own series: these are rare, "+
		"or exceed the memory. If a column has ids or irrelevant strings, use --ignore", display.Count(status.DroppedPoints))}
}
