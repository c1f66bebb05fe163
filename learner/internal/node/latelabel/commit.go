package latelabel

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
)

// This file makes changes of the waiting predictions as safe as those of the model.

// Commit calls Server.Commit. Meanwhile, it commits the labels that the server has received.
func (s *Service) Commit() error {
	if s.store == nil || s.store.Committed() {
		return s.server.Commit()
	}

	var stored error
	var others sync.WaitGroup
	others.Go(func() { stored = s.store.Commit() })
	err := s.server.Commit()
	others.Wait()

	if err == nil && stored != nil {
		return fmt.Errorf("%w: %w", outcome.NotLearning, stored)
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
