package optional

import (
	"github.com/jubatus/jubatus-go/internal/version"
	"github.com/jubatus/jubatus-go/learner/service"
)

// closedReleases are those whose OpenAPI documents do not allow unknown fields. Release 1.3.0 calls itself 1.2.0.
var closedReleases = map[string]bool{"1.2.0": true, "1.3.0": true, "1.4.0": true, "1.5.0": true}

// earlyFields has the results whose optional fields one of these releases has added, with that release. All other fields, and
// all remarks, are from later ones.
var earlyFields = map[string]string{
	"label_prediction":      "1.4.0",
	"column":                "1.4.0",
	"classifier_evaluation": "1.5.0",
	"regression_evaluation": "1.5.0",
}

// FlagsFor is like Flags, but asks only for the fields that the OpenAPI document of a release allows. A release that is empty
// or unknown allows all.
func FlagsFor(m *service.Method, release string) int {
	if !closedReleases[release] {
		return Flags(m)
	}

	since, isEarly := earlyFields[structOf(m).Name]
	if !isEarly || version.Before(release, since) {
		return 0
	}
	return 1
}
