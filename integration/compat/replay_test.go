package compat

// This file replays what format 9 has added to the journals of clusters' servers. Earlier releases skip these additions,
// so a program that lost them would replay the journals without an error.

import "testing"

// Without the ring of their time, the updates of rows that have other owners lose the rows' other values.
func TestRecordsOfTheRing(t *testing.T) { eachFormat(t, "rings", expectReplays) }

// Without the corrections, values with times from the future win against later ones.
func TestCorrectionsOfTimes(t *testing.T) { eachFormat(t, "corrections", expectReplays) }

// Without their marks, events count as copies of those that seem to have arrived in the future.
func TestMarksOfEvents(t *testing.T) { eachFormat(t, "fresh", expectReplays) }

func expectReplays(t *testing.T, dir string) {
	p := current(t)
	eachCase(t, dir, func(t *testing.T, engine, dir string) { p.expectReplay(t, engine, dir) })
}

// expectReplay checks that the journal in dir gives the answers of the server that has written it.
func (p program) expectReplay(t testing.TB, engine, dir string) {
	t.Helper()
	expectAnswers(t, openModel(t, engine, p.replay(t, dir)), dir)
}
