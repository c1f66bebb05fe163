package compat

// This file decides which differences between twins break a program.

import (
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"testing"
)

// correction permits a difference from a release, because the release's result was wrong. A note in the changelog is no reason
// for an entry.
type correction struct {
	release, workload, difference string
	file, test                    string // which proves the result wrong
}

var corrections = []correction{
	// A query without values got the rows with the shortest vectors.
	{
		"1.5.0", "nearest articles", "scale: neighbor_row_from_datum of an empty datum.score",
		"learner/nearestneighbor/query_test.go", "TestQueryMustShareAColumn",
	},
	{
		"1.5.0", "nearest articles", "scale: similar_row_from_datum of an empty datum.score",
		"learner/nearestneighbor/query_test.go", "TestQueryMustShareAColumn",
	},
}

// differences has the details of each difference between twins, by its kind and subject.
type differences map[string]string

func (d differences) add(kind, subject, format string, args ...any) {
	d[kind+": "+subject] = fmt.Sprintf(format, args...)
}

// expectNoBreaks fails for each difference that is no correction, and for each correction that is not needed or has no proof.
func expectNoBreaks(t *testing.T, r release, workload string, found differences) {
	t.Helper()
	for _, c := range corrections {
		if c.release != r.number || c.workload != workload {
			continue
		}
		if !strings.Contains(string(readFile(t, root, c.file)), "\nfunc "+c.test+"(t *testing.T)") {
			t.Errorf("%s lacks the test %s for the correction %q", c.file, c.test, c.difference)
		}
		if found[c.difference] == "" {
			t.Errorf("the correction %q is not needed", c.difference)
		}
		delete(found, c.difference)
	}

	for _, name := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("BREAK %s: %s", name, found[name])
	}
}

// compareScales adds a difference if a threshold for the release's scores would not suit the present ones.
func (d differences) compareScales(subject string, want, got []float64) {
	const tolerated = 1.5
	was, is := magnitude(want), magnitude(got)
	if max(was, is) > tolerated*min(was, is) {
		d.add("scale", subject, "the mean magnitude was %.3g, and is %.3g", was, is)
	}
}

func magnitude(scores []float64) (mean float64) {
	for _, x := range scores {
		mean += math.Abs(x) / float64(len(scores))
	}
	return mean
}

// openAPI is the description of a release's methods.
type openAPI struct {
	Info  struct{ Version string }
	Paths map[string]struct {
		Post struct {
			Responses map[string]struct {
				Content map[string]struct{ Schema object }
			}
		}
	}
	Components struct{ Schemas map[string]object }
}

// differences compares the answers of the present program with those of the release to the same calls.
func (api *openAPI) differences(want, got []answer) differences {
	found := differences{}
	was, is := newSurvey(api), newSurvey(api)
	for i, a := range got {
		switch {
		case want[i].failure() != nil && a.unlike == "":
			found.add("untested", a.subject(), "the release answers %v", want[i].failure())
		case want[i].failure() != nil:
		case a.failure() != nil:
			found.add("error", a.subject(), "%v", a.failure())
		default:
			was.add(want[i])
			is.add(a)
		}
	}

	for field := range is.refused {
		found.add("field", field, "the release's generated clients refuse it")
	}
	for subject, names := range was.names {
		all := len(names)
		maps.DeleteFunc(names, func(name string, _ bool) bool { return is.names[subject][name] })
		if len(names) > 0 {
			found.add("lost", subject, "%d of %d, such as %q", len(names), all, slices.Min(slices.Collect(maps.Keys(names))))
		}
	}
	for subject, scores := range was.scores {
		found.compareScales(subject, scores, is.scores[subject])
	}
	return found
}

// survey collects what programs rely on in results. Its keys are subjects of calls, followed by the names of fields.
type survey struct {
	api     *openAPI
	refused map[string]bool            // the fields that the description neither lists nor allows
	names   map[string]map[string]bool // of what the model has, according to the last call of each of the inventories
	scores  map[string][]float64
}

// inventories are the methods that list what a model has.
var inventories = []string{"get_all_rows", "get_labels", "get_arms", "get_all_keywords"}

func newSurvey(api *openAPI) *survey {
	return &survey{api, map[string]bool{}, map[string]map[string]bool{}, map[string][]float64{}}
}

func (s *survey) add(a answer) {
	if slices.Contains(inventories, a.method) {
		s.names[a.method] = namesIn(a.value)
	}
	s.walk(a.subject(), a.value, s.api.Paths["/v1/"+a.method].Post.Responses["200"].Content["application/json"].Schema)
}

// namesIn returns the elements of a list, or the keys of an object.
func namesIn(value any) map[string]bool {
	names := map[string]bool{}
	list, _ := value.([]any)
	for _, element := range list {
		names[fmt.Sprint(element)] = true
	}
	members, _ := value.(object)
	for key := range members {
		names[key] = true
	}
	return names
}

// walk adds a part of a result. Its schema is nil within a datum.
func (s *survey) walk(subject string, value any, schema object) {
	if reference, ok := schema["$ref"].(string); ok {
		schema = s.api.Components.Schemas[path.Base(reference)]
	}

	switch value := value.(type) {
	case float64:
		if !strings.HasPrefix(subject, "get_evaluation") { // whose errors may shrink, and whose curve depends on the clock
			s.scores[subject] = append(s.scores[subject], value)
		}
	case []any:
		items, _ := schema["items"].(object)
		for _, element := range value {
			s.walk(subject, element, items)
		}
	case object:
		s.walkMembers(subject, value, schema)
	}
}

func (s *survey) walkMembers(subject string, members, schema object) {
	fields, isStruct := schema["properties"].(object)
	for key, value := range members {
		field, isKnown := fields[key].(object)
		switch {
		case isKnown:
			s.walk(subject+"."+key, value, field)
		case !isStruct:
			values, _ := schema["additionalProperties"].(object)
			s.walk(subject, value, values)
		case schema["additionalProperties"] == nil:
			s.refused[subject+"."+key] = true
		}
	}
}
