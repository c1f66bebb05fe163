package diagnosis

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// An agent at its limit of open files accepts no connection on which it could be asked. Its connection to the
// coordination service still works, so it publishes its vitals there.

// filesPath has an ephemeral node for each agent that is short of file descriptors.
const filesPath = coord.Root + "/open_files"

const filesPeriod = 3 * time.Second

// WatchFiles publishes the vitals of an agent while it is short of file descriptors, until ctx is done. It makes
// no requests otherwise.
func WatchFiles(ctx context.Context, c coord.Coordinator, agent coord.Identity, measure func() activity.Vitals) {
	path := filesPath + "/" + agent.String()
	published := false
	for wait.Sleep(ctx, filesPeriod) {
		limited, cancel := context.WithTimeout(ctx, recordLimit)
		if vitals := measure(); vitals.LacksFiles() {
			published = true
			_ = publishVitals(limited, c, path, vitals) // the node exists already, or the next period tries again
		} else if published {
			err := c.Delete(limited, path)
			published = err != nil
		}
		cancel()
	}
}

func publishVitals(ctx context.Context, c coord.Coordinator, path string, vitals activity.Vitals) error {
	text, err := json.Marshal(vitals)
	if err != nil {
		return err
	}
	if err := coord.CreateDirs(ctx, c, filesPath); err != nil {
		return err
	}

	_, err = c.Create(ctx, path, text, coord.Ephemeral)
	return err
}

// filesFaults returns a warning for each agent that has published its vitals.
func filesFaults(ctx context.Context, c coord.Coordinator) (faults []activity.Risk, err error) {
	nodes, err := c.List(ctx, filesPath, nil)
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", filesPath, err)
	}

	for _, node := range nodes {
		agent, err := coord.ParseIdentity(node.Name)
		if err != nil {
			continue
		}
		reading := activity.Reading{Process: activity.Process{Addr: agent.Addr(), Kind: activity.Agent}}
		if json.Unmarshal(node.Data, &reading.Vitals) == nil {
			faults = append(faults, reading.FilesFault())
		}
	}
	return faults, nil
}
