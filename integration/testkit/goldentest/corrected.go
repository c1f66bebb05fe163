package goldentest

// Comparable returns the calls of a recording that precede the original's first wrong result that affects all later
// ones; see docs/differences.md. Most of these errors are reproduced only by engines for a cluster that includes
// servers of the original (see Env).
func (x *Transcript) Comparable() []Call {
	if n, ok := corrected[x.Name]; ok {
		return x.Calls[:n]
	}
	return x.Calls
}

// corrected is the number of calls before a wrong result, by recording.
var corrected = map[string]int{
	// After loading a model, distances are not measured by cosine.
	"clustering-small-dbscan-cosine": 53,
	// The original ignores some values.
	"clustering-gmm":                   14,
	"clustering-small-gmm":             23,
	"clustering-small-gmm-compressive": 23,
	"clustering-small-gmm-sparse":      23,
	// Equal targets have no deviation.
	"regression-pa-nan-stddev": 11,
	// A feature that occurs twice in a datum counts as two documents.
	"classifier-default": 17,
	"regression-default": 14,
	"weight-default":     13,
	"weight-space-tfidf": 13,
}
