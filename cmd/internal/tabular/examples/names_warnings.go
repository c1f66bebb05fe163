package examples

import (
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/internal/colname"
	"github.com/jubatus/jubatus-go/learner/config"
)

// misreadNames returns warnings about the columns whose names the model misreads.
func (s *schema) misreadNames(k *Knowledge) (all []string) {
	model, ok := s.nameReader(k)
	if !ok {
		return nil
	}

	for i := 0; i < len(s.Columns) && len(all) < display.MaxWarnings; i++ {
		c := &s.Columns[i]
		name, kind := c.Name, kindOf(c, &s.stats[i])
		if array := name[:cell.Base(name)]; array != name && kind == cell.Number {
			if name[len(array):] != "[0]" {
				continue
			}
			name, kind = array, cell.Vector
		}
		if part := model.Misread([]byte(name), kind); part != "" {
			all = append(all, colname.Warning(name, part))
		}
	}
	return all
}

// nameReader returns the family of the model's method, if that reads the names of the converter auto's features.
func (s *schema) nameReader(k *Knowledge) (_ colname.Model, ok bool) {
	switch s.Type {
	case "clustering":
		return colname.Clusters, k.hasAutoWith("adaptive")
	case NearestNeighbor:
		return colname.Neighbors, k.hasAutoWith("euclid", "cosine")
	}
	return 0, false
}

// hasAutoWith reports whether the model has the converter auto and one of some methods, which must include the recommended one.
func (k *Knowledge) hasAutoWith(methods ...string) bool {
	if k.Config == nil { // a new model of the recommended method
		return true
	}
	cfg, err := config.Parse(k.Config)
	if err != nil || !k.Kinds {
		return false
	}

	method, named := cfg.Member("method")
	hasMethod := named && slices.Contains(methods, method.Str)

	converter, own := cfg.Member("converter")
	isAuto := !own || converter.Str == "auto" // auto is the default
	return hasMethod && isAuto
}
