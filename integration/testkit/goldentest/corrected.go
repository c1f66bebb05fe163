package goldentest

// Comparable returns the calls of a recording up to a wrong result of the original
// that affects all others, as docs/differences.md describes. Only engines for a
// cluster with servers of the original, as Env describes it, repeat most of these.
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
	// Some values are ignored.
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
