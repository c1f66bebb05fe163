package watchdog

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

func TestSurveyDescribesTheServer(t *testing.T) {
	now := manifest.Manifest{Epoch: manifest.Epoch{Number: 7}, LowWaterMark: changes.VersionVector{1: 2}, Roster: map[string]manifest.Member{"member": {Disk: true}}}
	current := Contents{Model: changes.ModelVersion{Epoch: 7, Changes: changes.VersionVector{1: 5, 2: 3}}, Acknowledged: changes.VersionVector{1: 6}}
	waiting, behind := current, current
	waiting.Predictions = true
	behind.Model.Changes = changes.VersionVector{1: 1}
	withdrawnPeers := health.Reports{
		{Withdrawn: "fault", Acknowledged: &health.Updates{Epoch: 7, Changes: changes.VersionVector{2: 9}}},
		{Withdrawn: "fault"},
	}

	for _, tc := range []struct {
		name     string
		contents Contents
		age      time.Duration
		others   health.Reports
		want     health.Report // its ID and Withdrawn are given
	}{
		{"a member", current, 0, nil, health.Report{ID: "member", Standby: true}},
		{"an outdated survey", current, surveyLife, withdrawnPeers, health.Report{ID: "member"}},
		{"a server outside the roster", current, 0, nil, health.Report{ID: "newcomer"}},
		{"a model below the floor", behind, 0, nil, health.Report{ID: "member"}},
		{"a withdrawn server", current, 0, nil, health.Report{
			ID: "member", Withdrawn: "fault", Standby: true, Acknowledged: &health.Updates{Epoch: 7, Changes: changes.VersionVector{1: 6}},
		}},
		{"a withdrawn server with predictions", waiting, 0, withdrawnPeers, health.Report{ID: "member", Withdrawn: "fault", Standby: true}},
		{"the peer of withdrawn servers", current, 0, withdrawnPeers, health.Report{
			ID: "member", Standby: true, Mixed: &health.Updates{Epoch: 7, Changes: changes.VersionVector{2: 3}},
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := New(Server{Contents: func() Contents {
				time.Sleep(tc.age) // the age counts from the beginning of the survey
				return tc.contents
			}})
			w.takeSurvey()

			got := health.Report{ID: tc.want.ID, Withdrawn: tc.want.Withdrawn}
			w.survey.Load().describe(&got, now, tc.others)
			if !bytes.Equal(got.Text(), tc.want.Text()) {
				t.Errorf("%s:\n got %s\nwant %s", tc.name, got.Text(), tc.want.Text())
			}
		})
	}
}
