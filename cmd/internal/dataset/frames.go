package dataset

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// member is a member of a JSON object, or an element of an array with its index as its name.
type member struct {
	name  string
	value json.RawMessage
}

// membersOf returns the members of a valid object or array in their order, or nil for other values.
func membersOf(value []byte) (all []member) {
	d := json.NewDecoder(bytes.NewReader(value))
	first, _ := d.Token()
	for i := 0; (first == json.Delim('{') || first == json.Delim('[')) && d.More(); i++ {
		m := member{name: strconv.Itoa(i)}
		if first == json.Delim('{') {
			name, _ := d.Token()
			m.name, _ = name.(string)
		}
		if d.Decode(&m.value) != nil {
			return nil
		}
		all = append(all, m)
	}
	return all
}

// tableRows returns the rows of an object that is a whole table, as pandas and web services write
// them, or nil if it may be a row. If the rows are an array among other members, among is its name.
func tableRows(object []byte, known []string) (rows []json.RawMessage, among string) {
	all := membersOf(object)
	if hasKnownMember(all, known) {
		return nil, ""
	}
	named := func(name string) []member {
		if i := slices.IndexFunc(all, func(m member) bool { return m.name == name }); i >= 0 {
			return membersOf(all[i].value)
		}
		return nil
	}
	if columns, data := named("columns"), named("data"); len(columns) > 0 && len(data) > 0 && data[0].value[0] == '[' {
		return splitRows(columns, data), ""
	}
	var lists [][]member
	for _, m := range all {
		if list := membersOf(m.value); m.value[0] == '[' && len(list) > 0 && list[0].value[0] == '{' {
			lists, among = append(lists, list), m.name
		}
	}
	switch {
	case len(lists) != 1:
		return nestedRows(all), ""
	case len(all) == 1:
		among = ""
	}
	return valuesOf(lists[0]), among
}

// hasKnownMember reports whether members would give a row one of the known columns: as a plain value, or as the
// start of a name such as parts[0]/price.
func hasKnownMember(all []member, known []string) bool {
	plain, nested := map[string]bool{}, map[string]bool{}
	for _, name := range known {
		name = strings.ToLower(name)
		plain[name] = name != ""
		if strings.ContainsAny(name, "[/") {
			nested[name[:strings.IndexAny(name, "[/")]] = true
		}
	}
	return slices.ContainsFunc(all, func(m member) bool {
		if m.value[0] == '{' || m.value[0] == '[' {
			return nested[strings.ToLower(m.name)]
		}
		return plain[strings.ToLower(m.name)]
	})
}

func valuesOf(all []member) (values []json.RawMessage) {
	for _, m := range all {
		values = append(values, m.value)
	}
	return values
}

// splitRows returns rows from the names of their columns and arrays of their values.
func splitRows(columns, data []member) (rows []json.RawMessage) {
	for _, m := range data {
		values := membersOf(m.value)
		if len(values) != len(columns) {
			return nil
		}
		for i := range values {
			if json.Unmarshal(columns[i].value, &values[i].name) != nil {
				values[i].name = string(columns[i].value)
			}
		}
		rows = append(rows, objectOf(values))
	}
	return rows
}

// nestedRows returns the rows of an object with an array or an object for each column, or with an object for each
// row. The names of rows must be integers, or outnumber both the columns and ten. A single row or column must be
// an object whose own name, or whose members' names, are integers.
func nestedRows(outer []member) (rows []json.RawMessage) {
	inner := make([][]member, len(outer))
	for i, m := range outer {
		inner[i] = membersOf(m.value)
		if len(inner[i]) == 0 || !slices.EqualFunc(inner[i], inner[0], func(a, b member) bool { return a.name == b.name }) {
			return nil
		}
	}
	switch {
	case len(outer) == 0:
		return nil
	case !areIntegers(inner[0]) && areIntegers(outer):
		return valuesOf(outer)
	case !areIntegers(inner[0]) && (len(outer) == 1 || len(inner[0]) <= max(len(outer), 10)):
		return nil
	case outer[0].value[0] == '[' && min(len(outer), len(inner[0])) == 1:
		return nil
	}
	for i := range inner[0] {
		row := slices.Clone(outer)
		for column := range row {
			row[column].value = inner[column][i].value
		}
		rows = append(rows, objectOf(row))
	}
	return rows
}

func areIntegers(all []member) bool {
	return !slices.ContainsFunc(all, func(m member) bool {
		_, err := strconv.Atoi(m.name)
		return err != nil
	})
}

func objectOf(all []member) json.RawMessage {
	b := []byte{'{'}
	for i, m := range all {
		if i > 0 {
			b = append(b, ',')
		}
		name, _ := json.Marshal(m.name) // cannot fail for a string
		b = append(append(append(b, name...), ':'), m.value...)
	}
	return append(b, '}')
}
