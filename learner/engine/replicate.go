package engine

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// This file helps engines that store an update on several servers themselves.

var (
	// ErrNoSecondMachine refuses an update before it is executed.
	ErrNoSecondMachine = outcome.ReadOnly.With(outcome.NoSecondMachine)

	// ErrUnconfirmed is the error of an update that too few machines have.
	ErrUnconfirmed = fmt.Errorf("%w, which may or may not take effect", outcome.Unconfirmed)
)

// CheckSecondMachine returns ErrNoSecondMachine if an update of a key needs one, and none of its servers runs.
func CheckSecondMachine(ctx context.Context, peers Peers, key []byte) error {
	running, err := peers.Owners(ctx, key, math.MaxInt)
	if err == nil && !peers.Replicated(running...) {
		err = ErrNoSecondMachine
	}
	return err
}

// standInLimit is how long a stand-in may take to store an update, before the next one is tried.
const standInLimit = 3 * time.Second

// CopyToStandIn gives an update of a key to one more server. holder has the update already, and failed, unless it is zero, is an
// owner that could not store it. send stores it on a server. The result is nil if the update may be acknowledged.
func CopyToStandIn(ctx context.Context, peers Peers, key []byte, holder, failed Peer, send func(context.Context, Peer) error) error {
	if !peers.Recorded() {
		return nil
	}
	all, failure := peers.Owners(ctx, key, math.MaxInt)

	// The failed owner's whole machine may be down, and a server beside the holder is no second machine.
	rank := func(p Peer) int {
		switch peers.Machine(p) {
		case peers.Machine(holder):
			return 2
		case peers.Machine(failed):
			return 1
		}
		return 0
	}
	slices.SortStableFunc(all, func(a, b Peer) int { return cmp.Compare(rank(a), rank(b)) })

	holders := []Peer{holder}
	for _, standIn := range all {
		isHolder := standIn == holder || standIn.Self && holder.Self
		if isHolder || standIn == failed {
			continue
		}

		limited, cancel := context.WithTimeout(ctx, standInLimit)
		failure = send(limited, standIn)
		cancel()
		if failure == nil {
			holders = append(holders, standIn)
			break
		}
	}

	switch {
	case peers.Replicated(holders...):
		return nil
	case failure == nil:
		return ErrUnconfirmed
	}
	// The cause is not wrapped, because it may say that the call had no effect.
	return fmt.Errorf("%w: %v", ErrUnconfirmed, failure)
}
