package model

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/rpc"
)

// positionsLimit is how long a rollback waits for the positions of a model that may be broken.
const positionsLimit = 2 * time.Second

// warnOfConsumers says that a rollback brings back the records of topics, if the model of a server has learned any. It
// closes the client.
func (r *run) warnOfConsumers(c *rpc.Client) {
	defer c.Close()
	ctx, cancel := context.WithTimeout(r.ctx, positionsLimit)
	defer cancel()
	result, err := c.CallArgs(ctx, positions.Get.Name, "")
	if err != nil { // the model has another type or release, or needs the rollback to start
		return
	}
	state, _ := positions.ReadState(result) // likewise
	topics := map[string]bool{}
	for source := range state.Positions {
		topics[positions.TopicOf(source)] = true
	}
	if len(topics) > 0 {
		r.warn("the consumers of " + display.Some(slices.Sorted(maps.Keys(topics))) + " will send the model all records that the earlier one lacks. " +
			"To leave out bad ones, restart the consumers with --exclude FROM..TO before the rollback")
	}
}
