package gateways

import (
	"bytes"
	"context"
	"time"

	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// This file discards the predictions that hedges and retries leave on servers; see package attemptid.

// identified returns the params for an attempt. It adds an id to a call of predict if another gateway may get that call, too.
func (a *attempt) identified() []byte {
	if a.method != attemptid.Predict || !a.client.Several() {
		return a.params
	}

	id := attemptid.New()
	params, added := id.AddTo(bytes.Clone(a.params))
	if added {
		a.id = id
	}
	return params
}

// discard tells the cluster to drop the prediction of the attempt id, whose answer the caller does not get. An id of 0 is
// ignored.
func (c *Client) discard(r request, id attemptid.ID) {
	if id != 0 {
		c.discards.Add(attemptid.Destination{Model: string(modelName(r.params))}, id)
	}
}

// discardLimit is the timeout of a call of attemptid.Discard.
const discardLimit = 10 * time.Second

// sendDiscard makes a call for Client.discards.
func (c *Client) sendDiscard(ctx context.Context, _ string, params []byte) error {
	ctx, cancel := context.WithTimeout(ctx, discardLimit)
	defer cancel()
	_, err := c.call(ctx, request{method: attemptid.Discard.Name, params: params, idempotent: true})
	return err
}
