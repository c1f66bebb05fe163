package clustering

import (
	"errors"
	"fmt"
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
		return errors.New("the clusters of dbscan have no centers; get_core_members lists their points")
	case m.revision == 0:
		return fmt.Errorf("there are no clusters yet: they are found after every %d points (bucket_size), and the model has %d",
			m.storage.bucketSize, len(m.points()))
	case byDensity:
		return errors.New("there are no clusters: no point had min_core_point neighbors within eps when they were last clustered")
	}
	return errors.New("there are no clusters: the last clustering had fewer than k points, or failed as the log says")
}
