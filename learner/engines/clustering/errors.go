package clustering

import (
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// failure returns the error for a request that the method cannot answer, in the words of the edition.
func (m *model) failure(original error) error {
	if m.plainErrors {
		return m.explain(original)
	}
	return original
}

// explain says what is missing for a request that has failed with an error of the original.
func (m *model) explain(original error) error {
	_, byDensity := m.method.(*density)
	switch {
	case !errors.Is(original, errNotPerformed):
		return fmt.Errorf("%w; get_core_members lists their points", outcome.NoCenters)
	case m.revision == 0:
		return fmt.Errorf("%w yet: they are found after every %d points (bucket_size), and the model has %d", outcome.NoClusters,
			m.storage.bucketSize, len(m.points()))
	case byDensity:
		return fmt.Errorf("%w: no point had min_core_point neighbors within eps when they were last clustered", outcome.NoClusters)
	}
	return fmt.Errorf("%w: the last clustering had fewer than k points, or failed as the log says", outcome.NoClusters)
}
