package watchdog

import (
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// This file reports which data a server has, so that other servers know whether they can do without it.

// Contents are the data of a server.
type Contents struct {
	Model        changes.ModelVersion  // the version of the server's model
	Acknowledged changes.VersionVector // the updates that the server has acknowledged
	Predictions  bool                  // whether any predictions wait for labels
}

// survey is the result of Server.Contents. A separate goroutine computes it, because the driver must not block.
type survey struct {
	Contents
	began time.Time
}

// surveyLife is how long a survey is valid. It covers several steps of the driver.
const surveyLife = 2 * time.Second

func (w *Watchdog) takeSurvey() {
	began := time.Now()
	w.survey.Store(&survey{w.Contents(), began})
}

// describe adds the contents to a server's report, unless they are outdated. others are the reports of its peers.
func (s *survey) describe(r *health.Report, now manifest.Manifest, others health.Reports) {
	if time.Since(s.began) >= surveyLife {
		return
	}

	// A server outside the roster has to wait for the members that have a disk.
	independent := now.Has(r.ID) || !now.OnDisk()
	r.Standby = independent && now.Admits(s.Model)

	switch withdrawn := others.Withdrawn(); {
	case r.Withdrawn != "" && !s.Predictions:
		r.Acknowledged = &health.Updates{Epoch: s.Model.Epoch, Changes: s.Acknowledged}
	case r.Withdrawn == "" && len(withdrawn) > 0:
		r.Mixed = s.mixed(withdrawn)
	}
}

// mixed returns those updates of the given servers that the model contains. It leaves out all other changes, so that the report
// does not change with every MIX.
func (s *survey) mixed(servers health.Reports) *health.Updates {
	has := changes.VersionVector{}
	for _, r := range servers {
		if r.Acknowledged != nil {
			has = has.Union(r.Acknowledged.Changes.Intersection(s.Model.Changes))
		}
	}
	return &health.Updates{Epoch: s.Model.Epoch, Changes: has}
}
