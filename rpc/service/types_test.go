package service_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var identifier = regexp.MustCompile(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`)

// checkFields checks that fields have names, types and documentation.
func checkFields(t *testing.T, where string, fields []service.Field) {
	t.Helper()
	names := map[string]bool{}
	for _, f := range fields {
		if !identifier.MatchString(f.Name) || names[f.Name] {
			t.Errorf("%s: %q is no name, or there are two", where, f.Name)
		}
		names[f.Name] = true
		checkSentence(t, where+" "+f.Name, f.Doc)
		if f.Type == nil {
			t.Errorf("%s: %s has no type", where, f.Name)
			continue
		}
		elem := f.Type
		for elem.Elem != nil {
			elem = elem.Elem
		}
		if elem.Kind == service.Struct && elem.Fields() == nil {
			t.Errorf("%s: there is no struct %s", where, elem)
		}
	}
}

func checkSentence(t *testing.T, where, doc string) {
	t.Helper()
	if len(doc) < 5 || strings.ToUpper(doc[:1]) != doc[:1] || !strings.HasSuffix(doc, ".") || strings.Contains(doc, ". ") {
		t.Errorf("%s: %q is not one sentence", where, doc)
	}
}

func TestDescriptions(t *testing.T) {
	for _, s := range service.Services() {
		checkSentence(t, s.Type, s.Doc)
		for _, m := range slices.Concat(s.Methods, service.Common(), service.Unnamed()) {
			where := s.Type + "." + m.Name
			if !identifier.MatchString(m.Name) {
				t.Errorf("%s is no name", where)
			}
			checkSentence(t, where, m.Doc)
			checkFields(t, where, m.Args)
			checkFields(t, where, []service.Field{m.Result})
			if m.Routing == service.Hashed && m.Args[0].Type.Kind != service.String {
				t.Errorf("%s: the key has the type %s", where, m.Args[0].Type)
			}
			if (m.Role == service.Read) && m.Counts || m.Role == service.Write && m.Lock == service.Analysis {
				t.Errorf("%s: the role %d does not fit", where, m.Role)
			}
		}
	}
	names := map[string]bool{}
	for _, s := range service.Structs() {
		if !identifier.MatchString(s.Name) || names[s.Name] || len(s.Fields) == 0 {
			t.Errorf("struct %q: no name, two of them, or no members", s.Name)
		}
		names[s.Name] = true
		checkSentence(t, s.Name, s.Doc)
		checkFields(t, s.Name, s.Fields)
	}
}

// fits returns an error with the position of a recorded value that does not
// have a type.
func fits(t *service.Type, v goldentest.Value, path string) error {
	ok := false
	switch t.Kind {
	case service.String:
		_, ok = v.(string)
	case service.Bool:
		_, ok = v.(bool)
	case service.Int32, service.Uint32, service.Uint64:
		_, ok = v.(int64)
	case service.Float, service.Double:
		switch v := v.(type) {
		case float64, int64:
			ok = true
		case string:
			ok = v == "Infinity" || v == "-Infinity" || v == "NaN"
		}
	case service.Datum:
		var list goldentest.List
		list, ok = v.(goldentest.List)
		ok = ok && len(list) <= 3
	case service.List:
		list, isList := v.(goldentest.List)
		for i, e := range list {
			if err := fits(t.Elem, e, fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return err
			}
		}
		ok = isList
	case service.Map:
		entries, isMap := v.(goldentest.Map)
		for _, e := range entries {
			if err := fits(t.Elem, e.Value, fmt.Sprintf("%s[%v]", path, e.Key)); err != nil {
				return err
			}
		}
		ok = isMap
	case service.Struct:
		list, isList := v.(goldentest.List)
		members := t.Fields()
		for i, e := range list[:min(len(list), len(members))] {
			if err := fits(members[i].Type, e, path+"."+members[i].Name); err != nil {
				return err
			}
		}
		ok = isList && len(list) <= len(members)
	}
	if !ok {
		return fmt.Errorf("%s: %s is no %s", path, goldentest.Show(v), t)
	}
	return nil
}

// The types are those of recorded calls and their results.
func TestTypesFitRecordings(t *testing.T) {
	seen := map[string]bool{}
	for _, path := range goldentest.Glob(t, "../../learner/testdata/golden/*-*.json") {
		if strings.HasPrefix(filepath.Base(path), "vectors-") {
			continue // they are no conversation
		}
		recorded := goldentest.Read(t, path)
		s, ok := service.Lookup(recorded.Engine)
		if !ok {
			t.Fatalf("%s: no service %s", path, recorded.Engine)
		}
		for _, call := range recorded.Calls {
			m, ok := s.Method(call.Method)
			if !ok || call.HasError {
				continue // recordings have wrong calls, too
			}
			seen[s.Type+"."+m.Name] = true
			for i, a := range m.Args {
				if err := fits(a.Type, call.Params[i], a.Name); err != nil {
					t.Errorf("%s: %s: %v", recorded.Name, m.Name, err)
				}
			}
			if err := fits(m.Result.Type, call.Result, m.Result.Name); err != nil && !call.AnyAnswer {
				t.Errorf("%s: %s: %v", recorded.Name, m.Name, err)
			}
		}
	}
	if len(seen) < 80 {
		t.Errorf("the recordings have %d methods", len(seen))
	}
}
