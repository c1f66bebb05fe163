package learner

import (
	"fmt"
	"strings"

	"github.com/jubatus/jubatus-go/learner/engine/finite"
)

// maxDroppedNames limits how many of the values that were dropped from a model are named in the log.
const maxDroppedNames = 100

// dropNonFiniteModelValues removes NaNs and infinities from the model that was just loaded from path, and logs them.
// The parameter found describes the first such number in the file. The caller must hold the model's lock, unless
// nothing else uses the model yet.
func (s *servedModel) dropNonFiniteModelValues(path string, found error) {
	var dropped []string
	if e := s.capabilities.Dropper; e != nil {
		dropped = e.DropUnusable()
	}
	if more := len(dropped) - maxDroppedNames; more > 0 {
		dropped = append(dropped[:maxDroppedNames], fmt.Sprintf("and %d more", more))
	}
	if len(dropped) > 0 {
		s.log.Warn("values in " + path + " that are not finite or too large are left out: " + strings.Join(dropped, ", "))
	}
	switch rest := finite.Scan(s.opts.Type, s.engine.Pack(nil)); {
	case rest != nil:
		s.log.Warn("numbers in " + path + " that are not finite cannot be left out, and may affect answers and MIX: " + rest.Error())
	// Linear algorithms skip non-finite weights while they load the model, so DropUnusable has found none. Report the
	// first one in the file instead.
	case len(dropped) == 0:
		s.log.Warn("weights in " + path + " that are not finite are left out: " + found.Error())
	}
}
