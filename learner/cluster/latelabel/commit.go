package latelabel

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// This file makes changes of the waiting predictions as safe as those of the model.

// Commit calls Server.Commit. Meanwhile, it commits the labels that the server has received, on its disk and in its mirror.
func (s *Service) Commit() error {
	var stored, mirrored error
	var others sync.WaitGroup
	if s.store != nil && !s.store.Committed() {
		others.Go(func() { stored = s.store.Commit() })
	}
	if owner := s.owner.Load(); owner != nil && !owner.Committed() {
		others.Go(func() { mirrored = owner.Commit() })
	}
	err := s.server.Commit()
	others.Wait()

	if failure := errors.Join(stored, mirrored); err == nil && failure != nil {
		return fmt.Errorf("%w: %w", outcome.NotLearning, failure)
	}
	return err
}

// syncDelay is how long new predictions are collected for one sync.
const syncDelay = 500 * time.Millisecond

// syncRegularly syncs the changes for which no call waits, until ctx ends.
func (s *Service) syncRegularly(ctx context.Context) {
	for s.store.AwaitUnsynced(ctx) && wait.Sleep(ctx, syncDelay) {
		s.sync()
	}
}

func (s *Service) sync() {
	if err := s.store.Sync(); err != nil {
		s.failures.Do(func() { s.server.Log.Warn(err.Error()) })
	}
}
